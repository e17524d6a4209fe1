/* The text editors of GraphiQL. It loads their library, Monaco, after its first render. */

import { useMonaco } from '@graphiql/react';
import { useLayoutEffect } from 'react';
import type { FocusedEditor } from '../editor-keys.js';
import { repairWorkerSchema } from './worker-schema.js';

export const hintSelector = '.suggest-widget.visible .label-name';

/** The overloads of `useMonaco` hide the type of its result from `ReturnType`. */
const useMonacoState = () => useMonaco();

let monaco: ReturnType<typeof useMonacoState>['monaco'];

/** Notes when GraphiQL has loaded Monaco. */
export function MonacoWatcher(): null {
  const loaded = useMonacoState();
  // A layout effect runs before the effect in which GraphiQL hands the schema to the GraphQL mode.
  useLayoutEffect(() => {
    monaco = loaded.monaco;
    if (loaded.monacoGraphQL !== undefined) repairWorkerSchema(loaded.monacoGraphQL);
  }, [loaded.monaco, loaded.monacoGraphQL]);
  return null;
}

export function listWritableEditors() {
  const editors = monaco?.editor.getEditors() ?? [];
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
  const editors = monaco?.editor.getEditors() ?? [];
  const editor = editors.find((candidate) => candidate.getContainerDomNode() === event.target);
  if (editor === undefined) return;

  event.preventDefault();
  editor.focus();
}

export function findFocusedEditor(): FocusedEditor | null {
  const editor = listWritableEditors().find((candidate) => candidate.hasTextFocus());
  if (monaco === undefined || editor === undefined) return null;

  const { Range } = monaco;
  const model = editor.getModel();
  const position = editor.getPosition();
  if (model === null || position === null) return null;

  const selections = editor.getSelections() ?? [];
  return {
    text: editor.getValue(),
    cursor: model.getOffsetAt(position),
    hasSelection: selections.length > 1 || selections.some((selection) => !selection.isEmpty()),
    remove({ start, end }) {
      const range = Range.fromPositions(model.getPositionAt(start), model.getPositionAt(end));
      editor.executeEdits('keyboard', [{ range, text: '' }]);
    },
    moveCursor: (offset) => editor.setPosition(model.getPositionAt(offset)),
    closeHints: () => editor.trigger('keyboard', 'hideSuggestWidget', null),
  };
}
