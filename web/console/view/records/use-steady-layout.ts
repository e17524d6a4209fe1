import { useLayoutEffect, useRef } from 'preact/hooks';
import type { RecordsState } from './use-records.js';

/** An element that should keep its position on the screen. */
interface ScrollAnchor {
  readonly element: Element;
  /** The distance from the top of the window before the update, in pixels. */
  readonly top: number;
}

/** The layout of the list before an update. */
interface LayoutSnapshot {
  readonly height: number;
  /** The candidates for the anchor, best first. The update may remove some of them. */
  readonly anchors: readonly ScrollAnchor[];
  readonly focusedElement: HTMLElement | null;
}

/**
 * Scroll anchoring for a live list: while updates add and remove rows, what the user points at or reads keeps its
 * position in the window. Returns the ref for the element around the list.
 */
export function useSteadyLayout({ rows, isUpdate }: RecordsState) {
  const listRef = useRef<HTMLDivElement>(null);
  // During the render, the document still has the previous rows.
  const snapshot = listRef.current !== null && isUpdate ? measureLayout(listRef.current) : null;

  useLayoutEffect(() => {
    const list = listRef.current;
    if (list === null) return;
    list.style.minHeight = '';
    if (snapshot !== null) restoreLayout(list, snapshot);
  }, [rows]);

  return listRef;
}

function measureLayout(list: HTMLElement): LayoutSnapshot {
  const listBox = list.getBoundingClientRect();

  const anchorSelectors = [':is(a, button, input):hover', ':focus'];
  // Once the user has scrolled into the list, the first visible row is the fallback anchor.
  const startsAboveWindow = listBox.top < 0;
  if (startsAboveWindow) anchorSelectors.push('tbody tr');

  const elements = anchorSelectors.flatMap((selector) => Array.from(list.querySelectorAll(selector)));
  const anchors = elements.map((element) => ({ element, top: element.getBoundingClientRect().top }));
  const visibleAnchors = anchors.filter(({ top }) => top >= 0 && top < window.innerHeight);

  return {
    height: listBox.height,
    anchors: visibleAnchors,
    focusedElement: list.querySelector<HTMLElement>(':focus'),
  };
}

function restoreLayout(list: HTMLElement, snapshot: LayoutSnapshot): void {
  // The list must not shrink, because the browser would scroll a document that gets shorter.
  list.style.minHeight = `${snapshot.height}px`;
  // A row that is moved in the document loses the focus.
  snapshot.focusedElement?.focus({ preventScroll: true });

  const anchor = snapshot.anchors.find(({ element }) => element.isConnected);
  if (anchor !== undefined) scrollAnchorBack(list, anchor);
}

/** Returns the anchor to its old position: scrolls the table as far as possible, and the window for the rest. */
function scrollAnchorBack(list: HTMLElement, anchor: ScrollAnchor): void {
  anchor.element.closest('.scroll')?.scrollBy(0, measureShift(anchor));
  const remainingShift = measureShift(anchor);

  // If the document is too short to scroll down that far, the list grows.
  const heightBelowWindow = document.body.offsetHeight - window.innerHeight - window.scrollY;
  const missingHeight = remainingShift - heightBelowWindow;
  if (remainingShift > 0 && missingHeight > 0)
    list.style.minHeight = `${list.offsetHeight + missingHeight}px`;

  if (remainingShift !== 0) window.scrollBy(0, remainingShift);
}

/** Returns how many pixels the anchor has moved down since the snapshot; negative if it has moved up. */
function measureShift({ element, top }: ScrollAnchor): number {
  return element.getBoundingClientRect().top - top;
}
