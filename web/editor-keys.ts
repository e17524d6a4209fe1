/*
 * Repairs the keys of both GraphQL editors. By themselves, they accept a hint at each Enter, double a bracket that they have closed on
 * another line, and answer Ctrl+Enter only by stopping a running operation, even if its text has been replaced.
 */

import { type EditorText, findGapToBracket, isNameUnfinished, type TextRange } from './typing-rules.js';

/** The editor of the query, the variables or the headers, as it is when a key is pressed. */
export interface FocusedEditor extends EditorText {
  /** True if text is selected, or if there are several cursors. */
  readonly hasSelection: boolean;
  remove(range: TextRange): void;
  moveCursor(offset: number): void;
  closeHints(): void;
}

interface EditorPage {
  /** Selects the name of each hint that is shown. */
  readonly hintSelector: string;
  readonly findFocusedEditor: () => FocusedEditor | null;
  /** Stops the operation of the selected tab if the tab has been edited since its start. */
  readonly stopOutdatedRun: () => void;
}

const hintNavigationKeys = new Set(['ArrowUp', 'ArrowDown', 'PageUp', 'PageDown']);

/** Handles each key before the editor does. */
export function repairKeys({ hintSelector, findFocusedEditor, stopOutdatedRun }: EditorPage): void {
  let isChoosingHint = false;

  function prepareEnter(editor: FocusedEditor): void {
    const hints = [...document.querySelectorAll(hintSelector)].map((hint) => hint.textContent);
    const acceptsHint = isChoosingHint || isNameUnfinished(editor, hints);
    if (!acceptsHint) editor.closeHints();
  }

  function handleKey(event: KeyboardEvent): void {
    const editor = findFocusedEditor();
    if (editor === null || event.isComposing) return;

    // Windows reports AltGr, with which many keyboards type brackets, as Ctrl+Alt.
    const isShortcut = event.metaKey || (event.ctrlKey && !event.altKey);
    if (event.key === 'Enter' && isShortcut) stopOutdatedRun();
    else if (event.key === 'Enter') prepareEnter(editor);
    else if (!isShortcut) typeOverBracket(editor, event);

    const opensHints = isShortcut && event.key === ' ';
    isChoosingHint = opensHints || hintNavigationKeys.has(event.key);
  }

  addEventListener('keydown', handleKey, { capture: true });
}

function typeOverBracket(editor: FocusedEditor, event: KeyboardEvent): void {
  if (editor.hasSelection) return;
  const gap = findGapToBracket(editor, event.key);
  if (gap === null) return;

  event.preventDefault();
  const indentation = editor.text.slice(gap.end).indexOf(event.key);
  editor.closeHints();
  editor.remove(gap);
  editor.moveCursor(gap.start + indentation + 1);
}
