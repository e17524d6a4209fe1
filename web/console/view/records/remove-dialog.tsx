import { useLayoutEffect, useState } from 'preact/hooks';
import { wordsOf, type SpaceDescription } from '../../../spaces.js';
import { removeManyOperation, type Row, writeOperation, type Written } from '../../graphql/records.js';
import { describeError } from '../../state/messages.js';
import { formatValue, nameOf } from '../../state/values.js';
import { Dialog, type RowDialogProps } from '../dialog.js';
import { PendingNotice } from '../pending-notice.js';
import { useMutation } from '../use-mutation.js';

interface Props extends RowDialogProps {
  readonly rows: readonly Row[];
  readonly onCancel: () => void;
}

/** The mutation and the texts for one row, or for several. */
function removalOf(space: SpaceDescription, rows: readonly Row[]) {
  const [row] = rows;
  if (row === undefined || rows.length > 1) {
    return {
      operation: removeManyOperation(space),
      input: { [space.many]: rows.map(({ id }) => ({ id })) },
      name: `${rows.length} ${wordsOf(space.many)}`,
      details: rows.map((each) => nameOf(space, each)),
    };
  }
  const texts = space.fields.flatMap((field) => (field.type === 'String' ? formatValue(row, field) : []));
  return {
    operation: writeOperation('remove', space),
    input: { id: row.id },
    name: nameOf(space, row),
    details: [`${wordsOf(space.one)} ${row.id}`, ...texts],
  };
}

/** Removes all of the rows, or none. Rows of several shards have no common transaction: those are removed one by one. */
function useRemoval({ space, rows, onFinish }: Props) {
  const { operation, input, name, details } = removalOf(space, rows);
  const { isPending, error, submit } = useMutation<Written>(
    operation,
    `${space.many} remove ${rows.map(({ id }) => id).join()}`,
  );
  /** The number of rows that were removed one by one. */
  const [removed, setRemoved] = useState<number | null>(null);

  async function removeFrom(index: number): Promise<Written | null> {
    setRemoved(index);
    const written = await submit(async () => ({ [space.many]: [{ id: rows[index]?.id }] }));
    return written === null || index === rows.length - 1 ? written : removeFrom(index + 1);
  }
  async function remove(from = removed): Promise<void> {
    const written = await (from === null ? submit(async () => input) : removeFrom(from));
    if (written !== null) onFinish(`${name} ${rows.length > 1 ? 'were' : 'was'} removed`, written);
  }
  useLayoutEffect(() => {
    if (error?.code === 'SEVERAL_SHARDS' && removed === null) void remove(0);
  }, [error]);

  // The field is such as `input.tasks[3].id`.
  const refusals = (error?.errors ?? []).map((each) => {
    const row = rows.find((_, at) => (removed === null ? each.field?.includes(`[${at}]`) : at === removed));
    return { row, text: describeError(each) };
  });
  const outcome = removed === null ? 'Nothing was removed.' : `Removed ${removed} of ${name}.`;
  return { name, details, isPending, error, refusals, outcome, remove };
}

export function RemoveDialog(props: Props) {
  const { space, live, onFinish, onCancel } = props;
  const { name, details, isPending, error, refusals, outcome, remove } = useRemoval(props);
  const [removed, cleared] = [space.dependents.removed, space.dependents.cleared].map((lists) =>
    lists.map(wordsOf).join(', '),
  );
  const close = () => (isPending ? onFinish(`Stopped waiting. ${name} may still be removed.`) : onCancel());

  return (
    <Dialog title={`Remove ${name}?`} onClose={close}>
      <p>This deletes {details.join(', ')}.</p>
      {removed !== '' && <p>It also deletes the related {removed}.</p>}
      {cleared !== '' && <p>Related {cleared} lose their reference.</p>}
      {error !== null && (
        <p class="problem" role="alert">
          {refusals.some(({ row }) => row !== undefined) && `${outcome} `}
          {refusals.map(({ row, text }) => (row ? `${nameOf(space, row)}: ${text}` : text)).join(' ')}
        </p>
      )}
      {isPending && <PendingNotice live={live} action="Removing" />}
      <div class="buttons">
        <button type="button" onClick={close}>
          {isPending ? 'Stop waiting' : 'Cancel'}
        </button>
        <button
          type="button"
          class="primary danger"
          aria-disabled={isPending}
          onClick={() => !isPending && void remove()}
        >
          {error?.retryable === true ? 'Try again' : 'Remove'}
        </button>
      </div>
    </Dialog>
  );
}
