import { h, render } from 'preact';
import { writeStorage } from './tab-storage.js';
import { ViewAs } from './view-as.js';

/** Mounts the "View as" button in the React page of an editor. The button is a Preact component, because it is shared with the console. */
export function renderViewAs(element: Element | null): void {
  if (element !== null) render(h(ViewAs, { onChange: onViewerChange }), element);
}

/**
 * Discards what belongs to the previous identity: its unsaved drafts in the console, its idempotency keys, and, by reloading, its results
 * and connections.
 */
function onViewerChange(): void {
  writeStorage('drafts', null);
  writeStorage('mutations', null);
  location.reload();
}
