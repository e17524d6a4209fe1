/* The entry point of the console: the web page that shows the rows and the state of the cluster. */

import { render } from 'preact';
import { loadPageHeaders } from '../page-headers.js';
import { readStorage } from '../tab-storage.js';
import { getTokenState, isSessionOutdated } from '../token-store.js';
import { App } from './view/app.js';
import { keepFocus } from './view/keep-focus.js';
import { pasteValues } from './view/paste-values.js';
import { forgetUndoStepsWithToken } from './view/table/undo-steps.js';

/** True if the user is signed in at a provider, or is on the way. Only then does the page load the OIDC library. */
function usesProvider(): boolean {
  const isCallback = new URLSearchParams(location.search).has('state');
  return isCallback || readStorage('sign-in') !== null || getTokenState().session !== null;
}

async function setUpIfUnderStart(): Promise<void> {
  const headers = await loadPageHeaders();
  if (headers?.has('x-schema-id') !== true) return;
  const { setUpDevelopment } = await import('./development.js');
  await setUpDevelopment();
}

async function startConsole(root: HTMLElement): Promise<void> {
  if (usesProvider()) {
    const flow = await import('./view/sign-in/sign-in-flow.js');
    if (flow.isSignInWindow()) {
      root.replaceChildren('You can close this window, and return to the console.');
      flow.finishSignInWindow();
      return;
    }
    await flow.completeSignIn();
  }

  await setUpIfUnderStart();

  addEventListener('pageshow', ({ persisted }) => {
    if (persisted && isSessionOutdated()) location.reload();
  });

  // Removes the placeholder of index.html.
  root.replaceChildren();
  keepFocus(root);
  document.addEventListener('paste', pasteValues);
  forgetUndoStepsWithToken();
  render(<App />, root);
}

const container = document.getElementById('console');
if (container !== null) void startConsole(container);
