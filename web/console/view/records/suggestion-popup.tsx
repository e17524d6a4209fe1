import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import '../../style/suggestions.css';

interface Props {
  /** The input that the popup belongs to; null if it is not mounted. */
  readonly anchor: HTMLElement | null;
  readonly children: ComponentChildren;
}

const minWidthPx = 320;
const maxHeightPx = 360;
/** With this much room below the input, the popup opens downward even if there is more room above. */
const sufficientRoomPx = 240;
const gapToAnchorPx = 4;
const gapToWindowPx = 8;

/** The popup of a combobox. It is a popover in the browser's top layer, so that no dialog or table clips it. */
export function SuggestionPopup({ anchor, children }: Props) {
  const element = useRef<HTMLDivElement>(null);

  useLayoutEffect(() => {
    const popup = element.current;
    if (popup === null || anchor === null) return undefined;

    const updatePosition = () => positionPopup(popup, anchor);
    const controller = new AbortController();
    // Scroll events of a dialog or a table do not bubble, but can be captured.
    const listenerOptions = { capture: true, signal: controller.signal };
    addEventListener('scroll', updatePosition, listenerOptions);
    addEventListener('resize', updatePosition, listenerOptions);

    updatePosition();
    popup.showPopover();
    return () => controller.abort();
  }, []);

  return (
    // Canceling `mousedown` keeps the focus in the input when the user clicks a suggestion.
    <div
      ref={element}
      class="suggestions"
      popover="manual"
      tabIndex={-1}
      onMouseDown={(event) => event.preventDefault()}
    >
      {children}
    </div>
  );
}

/** Places the popup inside the window: below the input and its error message, or above the input if room is short. */
function positionPopup(popup: HTMLElement, anchor: HTMLElement): void {
  const { clientWidth: windowWidth, clientHeight: windowHeight } = document.documentElement;
  const anchorBox = anchor.getBoundingClientRect();
  const errorMessage = anchor.parentElement?.querySelector('.field-problem');
  const fieldBottom = (errorMessage ?? anchor).getBoundingClientRect().bottom;

  const preferredWidth = Math.max(anchorBox.width, minWidthPx);
  const width = Math.min(preferredWidth, windowWidth - 2 * gapToWindowPx);
  const maxLeft = windowWidth - width - gapToWindowPx;
  const left = Math.max(gapToWindowPx, Math.min(anchorBox.left, maxLeft));

  const roomAbove = anchorBox.top;
  const roomBelow = windowHeight - fieldBottom;
  const opensUpward = roomBelow < sufficientRoomPx && roomAbove > roomBelow;
  const room = opensUpward ? roomAbove : roomBelow;
  const maxHeight = Math.min(maxHeightPx, room - gapToAnchorPx - gapToWindowPx);

  popup.style.width = `${width}px`;
  popup.style.maxHeight = `${maxHeight}px`;
  popup.style.left = `${left}px`;
  popup.style.top = opensUpward ? 'auto' : `${fieldBottom + gapToAnchorPx}px`;
  popup.style.bottom = opensUpward ? `${windowHeight - anchorBox.top + gapToAnchorPx}px` : 'auto';
}
