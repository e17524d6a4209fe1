import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { fieldTitle, inputText, nameOf } from '../../state/values.js';
import { ValueInput } from '../records/value-input.js';
import { keepCell, saveCell, stateOf } from './cell-edits.js';
import { focusNeighbor, type Step } from './grid-focus.js';
import type { CellPlace } from './write-cell.js';

interface Props {
  readonly place: CellPlace;
  /** True if the user has begun to type over the value. */
  readonly isReplacing: boolean;
  readonly onClose: () => void;
  /** After `onClose`, if there is no cell to move on to. */
  readonly onEdge: () => void;
}

/** Where a key leads from an open cell; null if it belongs to the input. */
function stepOf({ key, shiftKey, target }: KeyboardEvent): Step | null {
  if (key === 'Tab') return shiftKey ? 'left' : 'right';
  if (key === 'Enter' && shiftKey) return target instanceof HTMLTextAreaElement ? null : 'up';
  if (key === 'Enter') return 'down';
  if (!(target instanceof HTMLInputElement) || target.role === 'combobox') return null;
  return key === 'ArrowUp' ? 'up' : key === 'ArrowDown' ? 'down' : null;
}

/** The input in a cell. Its text is saved when the focus leaves it, except by Escape. */
export function CellEditor({ place, isReplacing, onClose, onEdge }: Props) {
  const { space, row, field } = place;
  const [shown] = useState(() => stateOf(place));
  const before = shown.edit?.text ?? inputText(shown.row, field);
  // A key that matches no option must not clear a choice.
  const isChoice = field.values !== null || field.input === 'boolean';
  const [text, setText] = useState(isReplacing && !isChoice ? '' : before);
  const element = useRef<HTMLDivElement>(null);
  /** Null once the editor has ended. */
  const open = useRef<{ place: CellPlace; text: string } | null>({ place, text });
  open.current &&= { place, text };

  function end(action: typeof saveCell | null): void {
    if (open.current !== null) action?.(open.current.place, open.current.text, shown);
    open.current = null;
  }
  // Runs before the browser inserts the character of the key that has opened the editor.
  useLayoutEffect(() => {
    const input = element.current?.querySelector<HTMLElement>('input, select, textarea');
    input?.focus();
    if (input instanceof HTMLInputElement && (field.relation !== null || shown.problem !== null))
      input.select();
    return () => end(keepCell);
  }, []);

  return (
    <div
      ref={element}
      class="editor"
      onFocusOut={({ currentTarget, relatedTarget }) => {
        // A switch to another window leaves the input the active element.
        const next = relatedTarget instanceof Node ? relatedTarget : document.activeElement;
        if (currentTarget.contains(next)) return;
        end(saveCell);
        onClose();
      }}
      onKeyDown={(event) => {
        if (event.defaultPrevented || event.isComposing) return;
        const step = event.key === 'Escape' ? 'here' : stepOf(event);
        if (step === null) return;
        event.preventDefault();
        end(step === 'here' ? null : saveCell);
        if (!focusNeighbor(event.currentTarget, step) && step !== 'here') onEdge();
      }}
    >
      <ValueInput
        name="cell"
        // A date is typed as the table shows it, not part by part.
        field={field.input === 'day' || field.input === 'time' ? { ...field, input: 'code' } : field}
        value={text}
        placeholder={
          field.input === 'day' || field.input === 'time' ? (field.example ?? undefined) : undefined
        }
        aria-label={`${fieldTitle(field)} of ${nameOf(space, row)}`}
        aria-invalid={shown.problem !== null}
        onInput={setText}
      />
    </div>
  );
}
