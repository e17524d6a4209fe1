import { useLayoutEffect, useRef } from 'preact/hooks';
import type { RecordsState } from './use-records.js';

/**
 * Keeps what the user is at in its place in the window while rows come and go. Returns the ref for the element around the list.
 * That does not shrink by an update, because a shorter document would scroll.
 */
export function useSteadyLayout({ rows, isUpdate }: RecordsState) {
  const ref = useRef<HTMLDivElement>(null);
  // During the render, the document still has the former rows.
  const before = ref.current !== null && isUpdate ? measure(ref.current) : null;
  useLayoutEffect(() => {
    const list = ref.current;
    if (list === null) return;
    list.style.minHeight = '';
    if (before === null) return;
    list.style.minHeight = `${before.height}px`;
    // A row that is moved in the document loses the focus.
    before.focused?.focus({ preventScroll: true });
    const anchor = before.anchors.find(({ element }) => element.isConnected);
    if (anchor === undefined) return;
    const shiftOf = () => anchor.element.getBoundingClientRect().top - anchor.top;
    // The window makes up for what the table cannot scroll.
    anchor.element.closest('.scroll')?.scrollBy(0, shiftOf());
    const shift = shiftOf();
    const missing = shift - (document.body.offsetHeight - window.innerHeight - window.scrollY);
    if (shift > 0 && missing > 0) list.style.minHeight = `${list.offsetHeight + missing}px`;
    if (shift !== 0) window.scrollBy(0, shift);
  }, [rows]);
  return ref;
}

/** The anchors, best first: the control under the pointer, the focused one, and the rows if they reach the top of the window. */
function measure(list: HTMLElement) {
  const { top: listTop, height } = list.getBoundingClientRect();
  const anchors = [':is(a, button, input):hover', ':focus', ...(listTop < 0 ? ['tbody tr'] : [])]
    .flatMap((selector) => Array.from(list.querySelectorAll(selector)))
    .map((element) => ({ element, top: element.getBoundingClientRect().top }))
    .filter(({ top }) => top >= 0 && top < window.innerHeight);
  return { height, anchors, focused: list.querySelector<HTMLElement>(':focus') };
}
