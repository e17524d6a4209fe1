import { render } from 'preact';
import { App } from './view/app.js';
import { keepFocus } from './view/keep-focus.js';
import { pasteValues } from './view/paste-values.js';

const root = document.getElementById('console');
// Removes the placeholder of index.html.
root?.replaceChildren();
if (root !== null) {
  keepFocus(root);
  document.addEventListener('paste', pasteValues);
  render(<App />, root);
}
