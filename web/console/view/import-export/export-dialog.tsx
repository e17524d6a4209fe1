import { useEffect, useMemo, useState } from 'preact/hooks';
import { type FieldDescription, camelCaseToWords, listColumns } from '../../../spaces.js';
import { ApiError } from '../../graphql/response.js';
import { listFilterFields, findConditionProblem } from '../../state/conditions.js';
import { formatCount } from '../../state/format.js';
import type { ConsoleListRequest } from '../../state/list-request.js';
import { describeFailure } from '../../state/messages.js';
import '../../style/files.css';
import { Button } from '../button.js';
import { Dialog } from '../dialog.js';
import { getVisibleColumns } from '../table/columns.js';
import { downloadList, saveDownloadedFile } from './download-list.js';

const formats = [
  { label: 'CSV', extension: 'csv', parameters: {} },
  {
    label: 'CSV with semicolons and decimal commas',
    extension: 'csv',
    parameters: { delimiter: 'semicolon', decimal: 'comma' },
  },
  { label: 'Excel workbook (.xlsx)', extension: 'xlsx', parameters: {} },
  { label: 'JSON Lines', extension: 'jsonl', parameters: {} },
] as const;

type FileFormat = (typeof formats)[number];

interface Props extends ConsoleListRequest {
  /** Closes the dialog. `message` reports a finished export. */
  readonly onClose: (message?: string) => void;
}

/** Exports the current list of rows to a file. `address` has the list's filter, order and columns, from the URL. */
export function ExportDialog({ onClose, ...list }: Props) {
  const { space, address } = list;
  const [format, setFormat] = useState<FileFormat>(formats[0]);
  const [hasAllColumns, setHasAllColumns] = useState(false);
  const { receivedBytes, failure, exportFile } = useExport(list, onClose);

  const allColumns = listColumns(space).filter(({ isReadable }) => isReadable);
  const tableColumns = getVisibleColumns(space, address).filter(({ isReadable }) => isReadable);
  const isFiltered = address.filter.length > 0 || address.search.trim() !== '' || address.id !== '';
  const isFilterInvalid = hasInvalidCondition(list);
  const problem = isFilterInvalid ? 'The filter is invalid: correct it first.' : failure;
  const isDownloading = receivedBytes !== null;
  const canExport = !isDownloading && !isFilterInvalid;

  function submit(event: Event): void {
    event.preventDefault();
    if (canExport) void exportFile(format, hasAllColumns ? allColumns : tableColumns);
  }

  return (
    <Dialog title={`Export ${camelCaseToWords(space.many)}`} onClose={onClose}>
      <form class="file-form" onSubmit={submit}>
        <p class="muted">{isFiltered ? 'All matching rows' : 'All rows'}, in the order of the list.</p>
        <FormatChoice value={format} onChange={setFormat} />
        {tableColumns.length < allColumns.length && (
          <label class="option">
            <input
              type="checkbox"
              checked={hasAllColumns}
              onChange={() => setHasAllColumns(!hasAllColumns)}
            />
            All {allColumns.length} columns, not only the {tableColumns.length} of the table
          </label>
        )}
        {problem !== null && (
          <p class="problem" role="alert">
            {problem}
          </p>
        )}
        {isDownloading && (
          <label class="progress">
            Received {formatCount(Math.round(receivedBytes / 1_000))} kB <progress />
          </label>
        )}
        <div class="buttons">
          <Button onPress={onClose}>Cancel</Button>
          <button type="submit" class="primary" aria-disabled={!canExport}>
            Export
          </button>
        </div>
      </form>
    </Dialog>
  );
}

function hasInvalidCondition({ spaces, space, address }: ConsoleListRequest): boolean {
  return address.filter.some(
    (condition) => findConditionProblem(listFilterFields(space, spaces), condition) !== null,
  );
}

function FormatChoice({ value, onChange }: { value: FileFormat; onChange: (format: FileFormat) => void }) {
  return (
    <fieldset>
      <legend>Format</legend>
      {formats.map((format) => (
        <label key={format.label} class="option">
          <input type="radio" name="format" checked={format === value} onChange={() => onChange(format)} />
          {format.label}
        </label>
      ))}
    </fieldset>
  );
}

/** Downloads and saves the file. `receivedBytes` is null unless a download is running. Unmounting aborts the download. */
function useExport(list: ConsoleListRequest, onSuccess: (message: string) => void) {
  const [receivedBytes, setReceivedBytes] = useState<number | null>(null);
  const [failure, setFailure] = useState<string | null>(null);
  const unmounted = useMemo(() => new AbortController(), []);
  useEffect(() => {
    return () => unmounted.abort();
  }, []);

  async function exportFile(format: FileFormat, fields: readonly FieldDescription[]): Promise<void> {
    const name = `${list.space.many}.${format.extension}`;
    const columns = fields.map((field) => field.name).join(',');
    const parameters = { ...format.parameters, columns };

    setFailure(null);
    setReceivedBytes(0);
    try {
      const file = await downloadList(list, { name, parameters, signal: unmounted.signal }, setReceivedBytes);
      saveDownloadedFile(file, name);
      onSuccess(`Exported ${name}`);
    } catch (error) {
      setReceivedBytes(null);
      if (error instanceof ApiError) setFailure(`No file was saved. ${describeFailure(error.message)}`);
      else if (!unmounted.signal.aborted) throw error;
    }
  }

  return { receivedBytes, failure, exportFile };
}
