import { useEffect, useRef, useState } from 'preact/hooks';
import { titleOf, wordsOf } from '../../../spaces.js';
import { query } from '../../api/query.js';
import { type Row, rowOperation } from '../../graphql/records.js';
import { ApiError } from '../../graphql/response.js';
import { type Address, fromAddress } from '../../state/address.js';
import { describeError } from '../../state/messages.js';
import { Button } from '../button.js';
import { Dialog, type RowDialogProps } from '../dialog.js';
import { closeDialog } from '../navigation.js';
import { PendingNotice } from '../pending-notice.js';
import { RecordDialog } from './record-dialog.js';
import { RemoveDialog } from './remove-dialog.js';
import type { RecordsState } from './use-records.js';

interface Props extends RowDialogProps {
  readonly address: Address;
  readonly records: RecordsState;
}

/** The dialog that the address names. Its row is loaded unless the list has it. */
export function OpenRow({ address, records, ...shared }: Props) {
  const { edit, remove } = address;
  const { space, live } = shared;
  const id = fromAddress(edit || remove);
  const listed =
    records.isLoading || edit === 'new' ? null : records.page?.nodes.find((each) => each.id === id);
  const [row, setRow] = useState(listed ?? null);
  const [problem, setProblem] = useState<string | null>(null);

  async function load(): Promise<Row | null> {
    setProblem(null);
    try {
      const { row: current } = await query(rowOperation(space), { id });
      if (current === null) setProblem(`This ${wordsOf(space.one)} does not exist.`);
      else setRow(current);
      return current;
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      setProblem(describeError(error));
      return null;
    }
  }
  const isReady = row !== null || edit === 'new';
  const openedIn = useRef(space);
  useEffect(() => {
    // A changed declaration can have fields that the row lacks.
    if (!isReady || (row !== null && space !== openedIn.current)) void load();
  }, [space]);

  if (row !== null && edit === '') return <RemoveDialog {...shared} rows={[row]} onCancel={closeDialog} />;
  if (isReady && problem === null)
    return <RecordDialog {...shared} address={address} row={row} reloadRow={load} />;
  return (
    <Dialog title={`${titleOf(space.one)} ${id}`} onClose={closeDialog}>
      {problem === null ? (
        <PendingNotice live={live} action="Loading" />
      ) : (
        <p class="problem" role="alert">
          {problem}{' '}
          <Button kind="small" onPress={() => void load()}>
            Try again
          </Button>
        </p>
      )}
      <div class="buttons">
        <Button onPress={closeDialog}>Close</Button>
      </div>
    </Dialog>
  );
}
