import { useEffect, useMemo, useState } from 'preact/hooks';
import { wordsOf } from '../../../spaces.js';
import { download, type FileRequest } from '../../api/files.js';
import { ApiError } from '../../graphql/response.js';
import { fromAddress } from '../../state/address.js';
import { filterFieldsOf, problemOfCondition } from '../../state/conditions.js';
import { formatCount } from '../../state/format.js';
import { type ListRequest, variablesOf } from '../../state/list-request.js';
import { searchesOf } from '../../state/search.js';
import '../../style/files.css';
import { Button } from '../button.js';
import { Dialog } from '../dialog.js';
import { columnsOf } from '../table/columns.js';

const formats = [
  { label: 'CSV', ending: 'csv', parameters: {} },
  {
    label: 'CSV with semicolons and decimal commas',
    ending: 'csv',
    parameters: { delimiter: 'semicolon', decimal: 'comma' },
  },
  { label: 'JSON Lines', ending: 'jsonl', parameters: {} },
] as const;

interface Props extends ListRequest {
  readonly onClose: (message?: string) => void;
}

/** Like the list, it asks for a search that indexes serve if the other is refused. */
async function downloadList(list: ListRequest, request: FileRequest, onBytes: (bytes: number) => void) {
  const { space, address } = list;
  let refusal: unknown;
  for (const search of searchesOf(space).slice(0, address.search.trim() === '' ? 1 : undefined)) {
    const { filter, orderBy } = variablesOf(list, search);
    const rows =
      address.id === ''
        ? { filter: JSON.stringify(filter), 'order-by': JSON.stringify(orderBy) }
        : { filter: JSON.stringify({ id: { eq: fromAddress(address.id) } }) };
    try {
      return await download({ ...request, parameters: { ...request.parameters, ...rows } }, onBytes);
    } catch (error) {
      if (!(error instanceof ApiError && ['FILTER_TOO_EXPENSIVE', 'NOT_AVAILABLE'].includes(error.code)))
        throw error;
      refusal = error;
    }
  }
  throw refusal;
}

/** A link to the route itself could not send the token. */
function save(file: Blob, name: string): void {
  const href = URL.createObjectURL(file);
  Object.assign(document.createElement('a'), { href, download: name }).click();
  // Safari reads the address after the click has returned.
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}

export function ExportDialog({ onClose, ...list }: Props) {
  const { spaces, space, address } = list;
  const [format, setFormat] = useState<(typeof formats)[number]>(formats[0]);
  const [hasAllColumns, setHasAllColumns] = useState(false);
  /** Null while nothing is downloaded. */
  const [bytes, setBytes] = useState<number | null>(null);
  const [problem, setProblem] = useState('');
  const closed = useMemo(() => new AbortController(), []);
  useEffect(() => () => closed.abort(), []);
  const readable = space.fields.filter(({ isReadable }) => isReadable);
  const shown = columnsOf(space, address).filter(({ isReadable }) => isReadable);
  const isInvalid = address.filter.some(
    (each) => problemOfCondition(filterFieldsOf(space, spaces), each) !== null,
  );
  const isFiltered = address.filter.length > 0 || address.search.trim() !== '' || address.id !== '';

  async function run(): Promise<void> {
    const name = `${space.many}.${format.ending}`;
    const columns = (hasAllColumns ? readable : shown).map((field) => field.name).join();
    setProblem('');
    setBytes(0);
    try {
      const parameters = { ...format.parameters, columns };
      save(await downloadList(list, { name, parameters, signal: closed.signal }, setBytes), name);
      onClose(`Exported ${name}`);
    } catch (error) {
      setBytes(null);
      if (error instanceof ApiError) setProblem(`No file was saved. ${error.message}`);
      else if (!closed.signal.aborted) throw error;
    }
  }

  return (
    <Dialog title={`Export ${wordsOf(space.many)}`} onClose={onClose}>
      <form
        class="file-form"
        onSubmit={(event) => {
          event.preventDefault();
          if (bytes === null && !isInvalid) void run();
        }}
      >
        <p class="muted">{isFiltered ? 'All matching rows' : 'All rows'}, in the order of the list.</p>
        <fieldset>
          <legend>Format</legend>
          {formats.map((each) => (
            <label key={each.label} class="option">
              <input type="radio" name="format" checked={each === format} onChange={() => setFormat(each)} />
              {each.label}
            </label>
          ))}
        </fieldset>
        {shown.length < readable.length && (
          <label class="option">
            <input
              type="checkbox"
              checked={hasAllColumns}
              onChange={() => setHasAllColumns(!hasAllColumns)}
            />
            All {readable.length} columns, not only the {shown.length} of the table
          </label>
        )}
        {(isInvalid || problem !== '') && (
          <p class="problem" role="alert">
            {isInvalid ? 'The filter is invalid: correct it first.' : problem}
          </p>
        )}
        {bytes !== null && (
          <label class="progress">
            Received {formatCount(Math.round(bytes / 1_000))} kB <progress />
          </label>
        )}
        <div class="buttons">
          <Button onPress={onClose}>Cancel</Button>
          <button type="submit" class="primary" aria-disabled={bytes !== null || isInvalid}>
            Export
          </button>
        </div>
      </form>
    </Dialog>
  );
}
