/** The height of a popup with a message of three lines and its buttons, in pixels. */
const usualPopupHeight = 110;
/** The width of a popup in pixels, unless the table is narrower. */
const popupWidth = 320;

/** Tells table.css where the popup of a cell has room: the table would clip a popup that reaches over its edge. */
export function placeCellPopup(cell: HTMLElement): void {
  const scroller = cell.closest('.scroll');
  if (scroller === null) return;
  const cellBox = cell.getBoundingClientRect();
  const tableBox = scroller.getBoundingClientRect();

  const roomBelow = tableBox.bottom - cellBox.bottom;
  const headerHeight = scroller.querySelector('thead')?.offsetHeight ?? 0;
  const roomAbove = cellBox.top - tableBox.top - headerHeight;
  cell.toggleAttribute('data-popup-above', roomBelow < usualPopupHeight && roomAbove > roomBelow);

  const width = Math.min(popupWidth, scroller.clientWidth);
  const rightmostStart = tableBox.left + scroller.clientWidth - width;
  const start = Math.max(tableBox.left, Math.min(cellBox.left, rightmostStart));
  cell.style.setProperty('--popup-width', `${width}px`);
  cell.style.setProperty('--popup-left', `${start - cellBox.left}px`);
}
