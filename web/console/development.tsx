/* What the console does only under `start`. No other gateway loads this code. */

import { render } from 'preact';
import { watchRefusedSave } from '../refused-save.js';
import { requestViewAsDialog } from '../view-as.js';
import { shareViewer } from '../viewer-sharing.js';
import { setUnrestrictedToken } from '../viewer.js';
import './style/refused-save.css';

const linkPrefix = '#view-as=';

/** Resolves when the tab has its viewer and its view. */
export async function setUpDevelopment(): Promise<void> {
  showRefusedSaves();
  const isOpenedByLink = location.hash.startsWith(linkPrefix);
  if (isOpenedByLink) acceptViewAsLink();

  const getWantedView = followWantedView();
  await shareViewer({ needsView: isOpenedByLink && location.hash === '', getWantedView });
}

/** Takes the unrestricted token out of the link that `start` prints, and lets the dialog "View as" open. A view can follow the token. */
function acceptViewAsLink(): void {
  const [token = '', ...viewParameters] = location.hash.slice(linkPrefix.length).split('&');
  const view = viewParameters.join('&');
  setUnrestrictedToken(token);
  history.replaceState(null, '', view === '' ? location.pathname : `#${view}`);
  requestViewAsDialog();
}

/**
 * Returns a getter of the URL fragment that the user has asked for. The console replaces a fragment that the current viewer cannot see.
 * If the private link is pasted into this tab, the tab reloads with that link and the fragment.
 */
function followWantedView(): () => string {
  let wantedView = location.hash;
  let hasActed = false;

  function noteFragment(event: PopStateEvent): void {
    if (location.hash.startsWith(linkPrefix)) {
      event.stopImmediatePropagation();
      history.replaceState(null, '', `${location.hash}&${wantedView.slice(1)}`);
      location.reload();
      return;
    }
    // The console's own changes are untrusted events. Between a navigation and the next key or click, they are corrections.
    if (event.isTrusted || hasActed) wantedView = location.hash;
    if (event.isTrusted) hasActed = false;
  }

  for (const type of ['keydown', 'pointerdown'])
    addEventListener(type, () => (hasActed = true), { capture: true });
  addEventListener('popstate', noteFragment, { capture: true });
  return () => wantedView;
}

/** Shows above each view why `start` has refused a saved file. */
function showRefusedSaves(): void {
  const container = document.createElement('div');
  document.body.prepend(container);
  void watchRefusedSave((text) => {
    const alert = (
      <p class="problem refused-save" role="alert" tabIndex={0}>
        {text}
      </p>
    );
    render(text === null ? null : alert, container);
  });
}
