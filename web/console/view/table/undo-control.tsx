import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { SpaceDescription } from '../../../spaces.js';
import type { LiveState } from '../../state/live-state.js';
import { Button } from '../button.js';
import { PendingNotice } from '../pending-notice.js';
import { stopCellWrites, writeQueue } from './cell-edits.js';
import { findCell, focusCell } from './grid-focus.js';
import { type UndoOutcome, undoLastStep } from './undo-last-step.js';
import { findNextUndoStep } from './undo-steps.js';

/** Matches the places where Ctrl-Z is left to the browser, which undoes the typing there. */
const ownUndoSelector = 'dialog[open], :is(textarea, input:not([type=checkbox]), .editor select):focus';

/** Lets Ctrl-Z or a button take back the last saved cell of a space, and reports the outcome. */
export function UndoControl({ space, live }: { readonly space: SpaceDescription; readonly live: LiveState }) {
  const { undo, outcome, isPending } = useUndo(space);

  useLayoutEffect(() => {
    function undoOnShortcut(event: KeyboardEvent): void {
      if (!isUndoShortcut(event) || document.querySelector(ownUndoSelector) !== null) return;
      event.preventDefault();
      // A key that is held down would undo many cells unseen.
      if (!event.repeat) undo();
    }
    document.addEventListener('keydown', undoOnShortcut);
    return () => document.removeEventListener('keydown', undoOnShortcut);
  });

  return (
    <>
      {findNextUndoStep(space) !== undefined && (
        <Button kind="small" onPress={undo}>
          Undo
        </Button>
      )}
      <span
        class={outcome?.isUndone === false ? 'list-message failed' : 'list-message'}
        role="status"
        data-testid="undo"
      >
        {outcome?.message}
      </span>
      {isPending && <PendingNotice live={live} action="Saving" onStop={stopCellWrites} />}
    </>
  );
}

function useUndo(space: SpaceDescription) {
  const queueKey = `${space.many} undo`;
  const nextStep = findNextUndoStep(space);
  // An outcome is shown until the user saves another cell, which changes the next step.
  const [last, setLast] = useState<{ outcome: UndoOutcome; nextStep: typeof nextStep } | null>(null);
  const refusalCount = useRef(0);

  function undo(): void {
    setLast(null);
    // The focus moves now or never: after a wait, the user may be typing into another cell.
    if (writeQueue.isIdle && nextStep !== undefined && nextStep.kind !== 'dialog') {
      const cell = findCell(nextStep.row.id, nextStep.fieldName);
      if (cell !== null) focusCell(cell);
    }

    const refusalsBefore = refusalCount.current;
    // The queue makes the undo wait for the cells that are still being saved.
    writeQueue.add(queueKey, async (signal) => {
      // The user has pressed the key again without having seen a refusal, whose message must not be replaced.
      if (signal.aborted || refusalCount.current !== refusalsBefore) return;
      const outcome = await undoLastStep(space, signal);
      if (!outcome.isUndone) refusalCount.current += 1;
      setLast({ outcome, nextStep: findNextUndoStep(space) });
    });
  }

  const outcome = last !== null && last.nextStep === nextStep ? last.outcome : null;
  return { undo, outcome, isPending: writeQueue.isPending(queueKey) };
}

function isUndoShortcut({ key, code, ctrlKey, metaKey, shiftKey, altKey }: KeyboardEvent): boolean {
  // A keyboard without Latin letters has the shortcut on the key where an English keyboard has Z.
  const isZ = /^\p{ASCII}/u.test(key) ? key.toLowerCase() === 'z' : code === 'KeyZ';
  return isZ && (ctrlKey || metaKey) && !shiftKey && !altKey;
}
