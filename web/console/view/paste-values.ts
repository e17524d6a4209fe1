import { copiedValuesType } from '../state/copied-text.js';

/** The text area of the import has no name. It takes copied cells as a file has them. */
const valueInputs = 'input, textarea[name]';

/** Gives an input the values of cells that a console has copied, without the quotes that protect them in a spreadsheet. */
export function pasteValues(event: ClipboardEvent): void {
  const { target: input, clipboardData } = event;
  if (!(input instanceof HTMLInputElement || input instanceof HTMLTextAreaElement)) return;
  if (!input.matches(valueInputs) || input.readOnly) return;
  if (clipboardData?.types.includes(copiedValuesType) !== true) return;
  const values = clipboardData.getData(copiedValuesType);
  const { selectionStart, selectionEnd } = input;
  if (selectionStart === null || selectionEnd === null) return;
  // Only a paste by the browser can be undone.
  if (values === clipboardData.getData('text/plain')) return;
  event.preventDefault();
  if (values === '') return;
  const text = input instanceof HTMLInputElement ? values.replaceAll(/\r\n?|\n/g, ' ') : values;
  input.setRangeText(text, selectionStart, selectionEnd, 'end');
  input.dispatchEvent(new InputEvent('input', { bubbles: true, inputType: 'insertFromPaste' }));
}
