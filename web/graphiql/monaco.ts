/* The text editors of GraphiQL. It loads their library, Monaco, after its first render, and publishes it as a global. */

import type { FocusedEditor } from '../editor-keys.js';

interface TextModel {
  getOffsetAt(position: object): number;
  getPositionAt(offset: number): object;
}

interface MonacoEditor {
  getRawOptions(): { readonly readOnly?: boolean };
  getContainerDomNode(): Element;
  focus(): void;
  hasTextFocus(): boolean;
  getValue(): string;
  getModel(): TextModel;
  getPosition(): object;
  setPosition(position: object): void;
  getSelections(): readonly { isEmpty(): boolean }[];
  executeEdits(source: string, edits: readonly { readonly range: object; readonly text: string }[]): void;
  trigger(source: string, command: string): void;
}

interface Monaco {
  readonly editor: { getEditors(): readonly MonacoEditor[] };
  readonly languages: { readonly graphql: { readonly api: { setSchemaConfig(configs: object[]): void } } };
  readonly Range: { fromPositions(start: object, end: object): object };
}

declare global {
  interface Window {
    __MONACO?: Monaco;
  }
}

export const hintSelector = '.suggest-widget.visible .label-name';

const getMonaco = (): Monaco | undefined => window['__MONACO'];

/** Calls `listener` as soon as GraphiQL has loaded Monaco and its GraphQL mode, and before it renders with them. */
export function onMonacoLoad(listener: (monaco: Monaco) => void): void {
  function publish(monaco: Monaco): void {
    Object.defineProperty(window, '__MONACO', { value: monaco, writable: true });
    // GraphiQL adds the GraphQL mode directly after this assignment.
    queueMicrotask(() => listener(monaco));
  }
  Object.defineProperty(window, '__MONACO', { set: publish, configurable: true });
}

function listWritableEditors(): readonly MonacoEditor[] {
  const editors = getMonaco()?.editor.getEditors() ?? [];
  return editors.filter((editor) => editor.getRawOptions().readOnly !== true);
}

/** Returns the query, the variables and the headers of the selected tab as one text. */
export const serializeTab = (): string =>
  JSON.stringify(listWritableEditors().map((editor) => editor.getValue()));

/**
 * The Tab key stops at the frame of an editor, and Enter leads into it. GraphiQL would focus a text area, which Monaco does not read in
 * Chromium.
 */
export function repairKeyboardEntry(): void {
  addEventListener('keydown', enterEditor, { capture: true });
}

function enterEditor(event: KeyboardEvent): void {
  if (event.key !== 'Enter') return;
  const editors = getMonaco()?.editor.getEditors() ?? [];
  const editor = editors.find((candidate) => candidate.getContainerDomNode() === event.target);
  if (editor === undefined) return;

  event.preventDefault();
  editor.focus();
}

export function findFocusedEditor(): FocusedEditor | null {
  const monaco = getMonaco();
  const editor = listWritableEditors().find((candidate) => candidate.hasTextFocus());
  if (monaco === undefined || editor === undefined) return null;

  const model = editor.getModel();
  const selections = editor.getSelections();
  return {
    text: editor.getValue(),
    cursor: model.getOffsetAt(editor.getPosition()),
    hasSelection: selections.length > 1 || selections.some((selection) => !selection.isEmpty()),
    remove({ start, end }) {
      const range = monaco.Range.fromPositions(model.getPositionAt(start), model.getPositionAt(end));
      editor.executeEdits('keyboard', [{ range, text: '' }]);
    },
    moveCursor: (offset) => editor.setPosition(model.getPositionAt(offset)),
    closeHints: () => editor.trigger('keyboard', 'hideSuggestWidget'),
  };
}
