/* The entry point of the console: the web page that shows the rows and the state of the cluster. */

import { render } from 'preact';
import { loadPageHeaders } from '../page-headers.js';
import { readStorage } from '../tab-storage.js';
import { getTokenState, isSessionOutdated } from '../token-store.js';
import { acceptViewAsLink, joinOtherTabs } from '../view-as.js';
import { App } from './view/app.js';
import { keepFocus } from './view/keep-focus.js';
import { pasteValues } from './view/paste-values.js';
import { forgetUndoStepsWithToken } from './view/table/undo-steps.js';

/** True if the user is signed in at a provider, or is on the way. Only then does the page load the OIDC library. */
function usesProvider(): boolean {
  const isCallback = new URLSearchParams(location.search).has('state');
  return isCallback || readStorage('sign-in') !== null || getTokenState().session !== null;
}

async function startConsole(root: HTMLElement): Promise<void> {
  acceptViewAsLink();
  if (usesProvider()) {
    const flow = await import('./view/sign-in/sign-in-flow.js');
    if (flow.isSignInWindow()) {
      root.replaceChildren('You can close this window, and return to the console.');
      flow.finishSignInWindow();
      return;
    }
    await flow.completeSignIn();
  }

  // A tab that has a token keeps it, and need not wait for the gateway.
  const joining = joinOtherTabs();
  if (getTokenState().token === null) await joining;

  addEventListener('pageshow', ({ persisted }) => {
    if (persisted && isSessionOutdated()) location.reload();
  });

  // Removes the placeholder of index.html.
  root.replaceChildren();
  keepFocus(root);
  document.addEventListener('paste', pasteValues);
  forgetUndoStepsWithToken();
  render(<App />, root);

  const isReloadable = (await loadPageHeaders())?.has('x-schema-id') === true;
  if (isReloadable) (await import('./view/refused-save-alert.js')).showRefusedSaves();
}

const container = document.getElementById('console');
if (container !== null) void startConsole(container);
