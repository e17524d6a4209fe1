import { wordsOf } from '../../spaces.js';
import { type Row, writeOperation } from '../api/records.js';
import { describeError } from '../state/messages.js';
import { formatValue, nameOf } from '../state/values.js';
import { Dialog, type RowDialogProps } from './dialog.js';
import { closeDialog } from './navigation.js';
import { useMutation } from './use-mutation.js';
import { PendingNotice } from './pending-notice.js';

export function RemoveDialog({ space, row, live, onFinish }: RowDialogProps & { readonly row: Row }) {
  const { isPending, error, submit } = useMutation(
    writeOperation('remove', space),
    `${space.many} remove ${row.id}`,
  );
  const close = () =>
    isPending ? onFinish('Stopped waiting. The row may still be removed.') : closeDialog();
  const name = nameOf(space, row);
  const texts = space.fields.flatMap((field) => (field.type === 'String' ? formatValue(row, field) : []));

  async function remove(): Promise<void> {
    const written = await submit(async () => ({ id: row.id }));
    if (written !== null) onFinish(`${name} was removed`, written);
  }

  return (
    <Dialog title={`Remove ${name}?`} onClose={close}>
      <p>This deletes {[`${wordsOf(space.one)} ${row.id}`, ...texts].join(', ')}.</p>
      {error !== null && (
        <p class="problem" role="alert">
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
