import { useEffect, useRef, useState } from 'preact/hooks';
import { camelCaseToTitle } from '../../../spaces.js';
import { queryGateway } from '../../api/query.js';
import { type ApiRow, buildRowQuery } from '../../graphql/records.js';
import { ApiError } from '../../graphql/response.js';
import { type ConsoleAddress, unescapeRowId } from '../../state/address.js';
import { describeError } from '../../state/messages.js';
import { describeMissingRow } from '../../state/missing-row.js';
import { Button } from '../button.js';
import { Dialog, type RowDialogProps } from '../dialog.js';
import { closeDialog } from '../navigation.js';
import { PendingNotice } from '../pending-notice.js';
import { useRowWithDenials } from '../use-denials.js';
import { RecordDialog } from './record-dialog.js';
import { RemoveDialog } from './remove-dialog.js';
import type { RecordsState } from './use-records.js';

interface Props extends RowDialogProps {
  /** The parsed URL fragment. Either `edit` or `remove` has the id of a row, and the other is ''. `edit` can also be `new`. */
  readonly address: ConsoleAddress;
  /** The list behind the dialog. */
  readonly records: RecordsState;
}

/** Shows the dialog that the URL asks for: to add, edit or remove a row. Loads the row first, unless the list has it. */
export function RowDialogLoader(props: Props) {
  const { space, address, live, onFinish } = props;
  const { id, row, isReady, problem, loadRow } = useDialogRow(props);
  const dialogProps = { space, live, onFinish };

  const isRemoval = address.edit === '';
  if (isRemoval && row !== null) return <RemoveDialog {...dialogProps} rows={[row]} onCancel={closeDialog} />;
  if (isReady && problem === null) {
    return <RecordDialog {...dialogProps} address={address} row={row} reloadRow={loadRow} />;
  }

  return (
    <Dialog title={`${camelCaseToTitle(space.one)} ${id}`} onClose={closeDialog}>
      {problem === null ? (
        <PendingNotice live={live} action="Loading" />
      ) : (
        <p class="problem" role="alert">
          {problem}{' '}
          <Button kind="small" onPress={() => void loadRow()}>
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

/** Provides the row of the dialog. `row` is null until it is loaded, and always if the dialog adds a new row. */
function useDialogRow({ space, address, records }: Props) {
  const id = unescapeRowId(address.edit || address.remove);
  const isNewRow = address.edit === 'new';
  const [row, setRow] = useState(isNewRow ? null : findListedRow(records, id));
  const [problem, setProblem] = useState<string | null>(null);
  const isReady = isNewRow || row !== null;

  /** Resolves to the stored row. If the row is missing or the query fails, sets `problem` and resolves to null. */
  async function loadRow(): Promise<ApiRow | null> {
    setProblem(null);
    try {
      const { row: storedRow } = await queryGateway(buildRowQuery(space), { id });
      if (storedRow === null) setProblem(describeMissingRow(space));
      else setRow(storedRow);
      return storedRow;
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      setProblem(describeError(error));
      return null;
    }
  }

  const initialSpace = useRef(space);
  useEffect(() => {
    // `space` is a new object after a schema change. The loaded row may then lack new fields.
    const mayLackFields = row !== null && space !== initialSpace.current;
    if (!isReady || mayLackFields) void loadRow();
  }, [space]);

  const markedRow = useRowWithDenials(space, row);
  return { id, row: markedRow, isReady, problem, loadRow };
}

/** Returns null if the list lacks the row, or is loading and may have outdated rows. */
function findListedRow(records: RecordsState, id: string): ApiRow | null {
  if (records.isLoading) return null;
  return records.page?.nodes.find((row) => row.id === id) ?? null;
}
