import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { listAllowedValues } from '../../state/allowed-values.js';
import { listSharedValues } from '../../state/shared-values.js';
import { formatInputText } from '../../state/values.js';
import { ValueInput } from '../records/value-input.js';
import { readCellState, saveCell, updateCellDraft } from './cell-edits.js';
import { type FocusMove, moveCellFocus } from './grid-focus.js';
import { formatCellName, type GridCell } from './grid.js';

interface Props {
  readonly cell: GridCell;
  /** True if the user has opened the editor by typing over the value. */
  readonly isReplacing: boolean;
  /** Called when the focus leaves the editor. */
  readonly onClose: () => void;
  /** Called after `onClose` if a key should move to the next cell, but the table ends there. */
  readonly onReachEdge: () => void;
}

/** The input inside a table cell. Its text is saved when the focus leaves it, unless the user presses Escape. */
export function CellEditor(props: Props) {
  const { cell, onClose, onReachEdge } = props;
  const { space, row, field } = cell;
  const { text, setText, hadProblem, finish } = useEditorText(props);
  const container = useRef<HTMLDivElement>(null);

  // If a typed character has opened the editor, it must land in the input. A layout effect focuses the input early enough for that.
  useLayoutEffect(() => {
    const input = container.current?.querySelector<HTMLElement>('input, select, textarea');
    input?.focus();
    // A reference such as `12 · Research`, or a text that could not be saved, is selected, so that typing replaces all of it.
    const shouldSelectText = field.relation !== null || hadProblem;
    if (input instanceof HTMLInputElement && shouldSelectText) input.select();

    // An editor that is unmounted while the user types must not lose the text.
    return () => finish('keepDraft');
  }, []);

  function saveIfFocusLeft(editor: HTMLElement, { relatedTarget }: FocusEvent): void {
    // After a switch to another window, the input is still the active element, and the editor stays open.
    const nextFocused = relatedTarget instanceof Node ? relatedTarget : document.activeElement;
    if (editor.contains(nextFocused)) return;
    // The request to sign in again can interrupt the user in the middle of a value. Its dialog gives the focus back afterwards.
    if (document.querySelector('dialog.sign-in') !== null) return;
    finish('save');
    onClose();
  }

  function handleKey(editor: HTMLElement, event: KeyboardEvent): void {
    if (event.defaultPrevented || event.isComposing) return;

    if (event.key === 'Escape') {
      event.preventDefault();
      finish('cancel');
      moveCellFocus(editor, 'sameCell');
      return;
    }

    const move = findMoveForKey(event);
    if (move === null) return;
    event.preventDefault();
    finish('save');
    const hasMoved = moveCellFocus(editor, move);
    if (!hasMoved) onReachEdge();
  }

  // A date gets a plain text input (the input kind `code`) instead of a date picker, so that it is typed as the table shows it.
  const isDate = field.input === 'day' || field.input === 'time';
  return (
    <div
      ref={container}
      class="editor"
      onFocusOut={(event) => saveIfFocusLeft(event.currentTarget, event)}
      onKeyDown={(event) => handleKey(event.currentTarget, event)}
    >
      <ValueInput
        name="cell"
        field={isDate ? { ...field, input: 'code' } : field}
        value={text}
        placeholder={isDate ? (field.example ?? undefined) : undefined}
        aria-label={formatCellName(cell)}
        aria-invalid={hadProblem}
        allowedValues={listAllowedValues(field, [row])}
        sharedValues={listSharedValues({ space, form: { row, edits: {} } }, field)}
        savesOnLeave
        onInput={setText}
      />
    </div>
  );
}

/** Holds the text of the editor, until `finish` decides what happens to it. */
function useEditorText({ cell, isReplacing }: Props) {
  const { field } = cell;
  const [initialState] = useState(() => readCellState(cell));
  const initialText = initialState.edit?.text ?? formatInputText(initialState.row, field);

  // A select never starts empty: a key that matches no option must not clear the value.
  const isSelect = field.values !== null || field.input === 'boolean';
  const [text, setText] = useState(isReplacing && !isSelect ? '' : initialText);

  // The unmount cleanup calls the `finish` of the first render, which needs the latest values.
  const latest = useRef({ cell, text });
  latest.current = { cell, text };
  const isFinished = useRef(false);

  /** Only the first call counts: a key that ends the edit also causes a `focusout`, and then the unmount. */
  function finish(action: 'save' | 'keepDraft' | 'cancel'): void {
    if (isFinished.current) return;
    if (action === 'save') saveCell(latest.current.cell, latest.current.text, initialState);
    if (action === 'keepDraft') updateCellDraft(latest.current.cell, latest.current.text, initialState);
    isFinished.current = true;
  }

  return { text, setText, hadProblem: initialState.problem !== null, finish };
}

/** Returns where a key moves the focus from the editor, or null if the input handles the key itself. */
function findMoveForKey({ key, shiftKey, target }: KeyboardEvent): FocusMove | null {
  if (key === 'Tab') return shiftKey ? 'left' : 'right';
  if (key === 'Enter' && shiftKey) return target instanceof HTMLTextAreaElement ? null : 'up';
  if (key === 'Enter') return 'down';

  // Text areas, selects and comboboxes need the arrow keys themselves.
  const isPlainInput = target instanceof HTMLInputElement && target.role !== 'combobox';
  if (isPlainInput && key === 'ArrowUp') return 'up';
  if (isPlainInput && key === 'ArrowDown') return 'down';
  return null;
}
