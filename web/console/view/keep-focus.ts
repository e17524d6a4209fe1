const containers = 'tr, form, dialog, section';
const focusable = 'a[href], button, input, summary, [tabindex]';

/**
 * Moves the focus when the focused element is removed, such as the button of a deleted row: to the first control in the
 * smallest remaining container. Otherwise keyboard users start again at the top of the page.
 */
export function keepFocus(root: HTMLElement): void {
  /** The focused element, followed by its ancestors. */
  let focusPath: readonly Element[] = [];
  root.addEventListener('focusin', ({ target }) => {
    focusPath = target instanceof Element ? ancestorsOf(target) : [];
  });
  root.addEventListener('focusout', () =>
    // Removing an element also sends `focusout`: only a connected element lost the focus by a user action.
    queueMicrotask(() => {
      if (focusPath[0]?.isConnected === true && isFocusLost()) focusPath = [];
    }),
  );
  // Mutation observers run before the next paint, so no key press is lost.
  new MutationObserver(() => {
    if (focusPath[0] === undefined || focusPath[0].isConnected || !isFocusLost()) return;
    const focusFallbacks = focusPath
      .filter((element) => element.isConnected && element.matches(containers))
      .map((container) => container.querySelector<HTMLElement>(focusable));
    // A row that another user has removed must not scroll the page.
    const preventScroll = focusPath.some((element) => element.matches('[data-mark]'));
    focusFallbacks.find((element) => element !== null)?.focus({ preventScroll });
  }).observe(root, { childList: true, subtree: true });
}

const isFocusLost = (): boolean =>
  document.activeElement === null || document.activeElement === document.body;

function ancestorsOf(element: Element): readonly Element[] {
  const ancestors: Element[] = [];
  for (let each: Element | null = element; each !== null; each = each.parentElement) ancestors.push(each);
  return ancestors;
}
