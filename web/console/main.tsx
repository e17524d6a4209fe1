/* The entry point of the console: the web page that shows the rows and the state of the cluster. */

import { render } from 'preact';
import { App } from './view/app.js';
import { keepFocus } from './view/keep-focus.js';
import { pasteValues } from './view/paste-values.js';
import { forgetUndoStepsWithToken } from './view/table/undo-steps.js';

const root = document.getElementById('console');
if (root !== null) {
  // Removes the placeholder of index.html.
  root.replaceChildren();
  keepFocus(root);
  document.addEventListener('paste', pasteValues);
  forgetUndoStepsWithToken();
  render(<App />, root);
}
