import { useLayoutEffect, useState } from 'preact/hooks';
import { camelCaseToWords, type SpaceDescription } from '../../../spaces.js';
import { buildRemoveManyMutation } from '../../graphql/bulk-mutations.js';
import { type ApiRow, buildRowMutation, type WritePayload } from '../../graphql/records.js';
import type { ApiError } from '../../graphql/response.js';
import { describeError } from '../../state/messages.js';
import { describeUndoOfRemoval, identifyRow, nameRowInList } from '../../state/removal.js';
import { formatRowName } from '../../state/values.js';
import { Dialog, type RowDialogProps } from '../dialog.js';
import { PendingNotice } from '../pending-notice.js';
import { useMutation } from '../use-mutation.js';

interface Props extends RowDialogProps {
  readonly rows: readonly ApiRow[];
  readonly onCancel: () => void;
}

/** Asks for confirmation and removes one or more rows. Also says what happens to the rows that refer to them. */
export function RemoveDialog(props: Props) {
  const { space, rows, live, onFinish, onCancel } = props;
  const { name, details, isPending, error, explainError, remove } = useRemoval(props);
  const removedDependents = space.dependents.removed.map(camelCaseToWords).join(', ');
  const clearedDependents = space.dependents.cleared.map(camelCaseToWords).join(', ');

  function close(): void {
    if (isPending) onFinish(`Stopped waiting. ${name} may still be removed.`);
    else onCancel();
  }

  return (
    <Dialog title={`Remove ${name}?`} onClose={close}>
      <p>This deletes {details.join(', ')}.</p>
      {removedDependents !== '' && <p>It also deletes the related {removedDependents}.</p>}
      {clearedDependents !== '' && <p>Related {clearedDependents} lose their reference.</p>}
      <p class="muted">{describeUndoOfRemoval(space, rows.length)}</p>
      {error !== null && (
        <p class="problem" role="alert">
          {explainError(error)}
        </p>
      )}
      <div class="buttons">
        {isPending && <PendingNotice live={live} action="Removing" />}
        <button type="button" onClick={close}>
          {isPending ? 'Stop waiting' : 'Cancel'}
        </button>
        <button
          type="button"
          class="primary danger"
          aria-disabled={isPending}
          onClick={() => {
            if (!isPending) void remove();
          }}
        >
          {error?.retryable === true ? 'Try again' : 'Remove'}
        </button>
      </div>
    </Dialog>
  );
}

/**
 * Removes the rows in one transaction. If the gateway refuses because they are on several shards, removes them one
 * by one. A retry then continues with the row that has failed.
 */
function useRemoval({ space, rows, onFinish }: Props) {
  const { operation, input, name, details } = planRemoval(space, rows);
  // `useMutation` stores its idempotency key under this name, so that a retry after a reload of the page is safe.
  const draftName = `${space.many} remove ${rows.map(({ id }) => encodeURIComponent(id)).join()}`;
  // `submit` resolves to null if the mutation fails, and sets `error`.
  const { isPending, error, submit } = useMutation<WritePayload>(draftName);
  // The number of rows that were removed one by one. Null as long as one transaction is tried.
  const [removedCount, setRemovedCount] = useState<number | null>(null);

  function reportSuccess(written: WritePayload): void {
    onFinish(`${name} ${rows.length > 1 ? 'were' : 'was'} removed`, written);
  }

  async function removeInTransaction(): Promise<void> {
    const written = await submit(async () => ({ operation, input }));
    if (written !== null) reportSuccess(written);
  }

  async function removeOneByOne(startIndex: number): Promise<void> {
    for (let index = startIndex; index < rows.length; index++) {
      setRemovedCount(index);
      // `operation` is still the bulk mutation, whose input is a list: `{ tasks: [{ id }] }`.
      const singleRowInput = { [space.many]: [{ id: rows[index]?.id }] };
      const written = await submit(async () => ({ operation, input: singleRowInput }));
      if (written === null) return;
      if (index === rows.length - 1) reportSuccess(written);
    }
  }

  const remove = () => (removedCount === null ? removeInTransaction() : removeOneByOne(removedCount));

  useLayoutEffect(() => {
    const isTransactionImpossible = error?.code === 'SEVERAL_SHARDS' && removedCount === null;
    if (isTransactionImpossible) void removeOneByOne(0);
  }, [error]);

  /** Returns the row that has caused an error. `inputPath` has the index of the row, as in `input.tasks[3].id`. */
  function findFailedRow(inputPath: string | null): ApiRow | undefined {
    if (removedCount !== null) return rows[removedCount];
    return rows.find((_, index) => inputPath?.includes(`[${index}]`));
  }

  /** Returns the message for a failure. If particular rows have caused it, names them and says how far the removal got. */
  function explainError({ errors }: ApiError): string {
    const failures = errors.map((detail) => ({
      row: findFailedRow(detail.field),
      text: describeError(detail),
    }));
    const messages = failures.map(({ row, text }) => (row ? `${formatRowName(space, row)}: ${text}` : text));
    if (failures.every(({ row }) => row === undefined)) return messages.join(' ');

    const progress = removedCount === null ? 'Nothing was removed.' : `Removed ${removedCount} of ${name}.`;
    return `${progress} ${messages.join(' ')}`;
  }

  return { name, details, isPending, error, explainError, remove };
}

/** Returns the mutation and its input, a short `name` for the rows, and the `details` by which the user recognizes them. */
function planRemoval(space: SpaceDescription, rows: readonly ApiRow[]) {
  const onlyRow = rows.length === 1 ? rows[0] : undefined;
  if (onlyRow === undefined) {
    return {
      operation: buildRemoveManyMutation(space),
      input: { [space.many]: rows.map(({ id }) => ({ id })) },
      name: `${rows.length} ${camelCaseToWords(space.many)}`,
      details: rows.map((row) => nameRowInList(space, row)),
    };
  }

  return {
    operation: buildRowMutation('remove', space),
    input: { id: onlyRow.id },
    name: formatRowName(space, onlyRow),
    details: [identifyRow(space, onlyRow)],
  };
}
