import { wordsOf, type SpaceDescription } from '../../spaces.js';
import { removeManyOperation, type Row, writeOperation, type Written } from '../api/records.js';
import { describeError } from '../state/messages.js';
import { formatValue, nameOf } from '../state/values.js';
import { Dialog, type RowDialogProps } from './dialog.js';
import { useMutation } from './use-mutation.js';
import { PendingNotice } from './pending-notice.js';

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

/** Removes all of the rows, or none. */
export function RemoveDialog({ space, rows, live, onFinish, onCancel }: Props) {
  const { operation, input, name, details } = removalOf(space, rows);
  const { isPending, error, submit } = useMutation<Written>(
    operation,
    `${space.many} remove ${rows.map(({ id }) => id).join()}`,
  );
  const close = () => (isPending ? onFinish(`Stopped waiting. ${name} may still be removed.`) : onCancel());
  // The field is such as `input.tasks[3].id`.
  const refused = rows.find((_, index) => error?.field?.includes(`[${index}]`));

  async function remove(): Promise<void> {
    const written = await submit(async () => input);
    if (written !== null) onFinish(`${name} ${rows.length > 1 ? 'were' : 'was'} removed`, written);
  }

  return (
    <Dialog title={`Remove ${name}?`} onClose={close}>
      <p>This deletes {details.join(', ')}.</p>
      {error !== null && (
        <p class="problem" role="alert">
          {refused !== undefined && `Nothing was removed. ${nameOf(space, refused)}: `}
          {describeError(error)}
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
