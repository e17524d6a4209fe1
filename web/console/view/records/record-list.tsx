import type { ConsoleListRequest } from '../../state/list-request.js';
import type { LiveState } from '../../state/live-state.js';
import { isOutOfOrder } from '../../state/loaded-list.js';
import { Button } from '../button.js';
import { lazy } from '../lazy.js';
import { useCellEdits } from '../table/cell-edits.js';
import { getVisibleColumns } from '../table/columns.js';
import { Pager, PageSizeSelect } from '../table/pager.js';
import { SelectionActions } from '../table/selection-actions.js';
import { UndoControl } from '../table/undo-control.js';
import { UnsavedCount, UnsavedElsewhere } from '../table/unsaved-cells.js';
import { ListErrorNotice } from './list-error-notice.js';
import { ReadSourceSelect } from './read-source-select.js';
import { RecordTable } from './record-table.js';
import type { RecordsState } from './use-records.js';
import type { RowSelection } from './use-selection.js';
import { useSteadyLayout } from './use-steady-layout.js';

const ShortListNotice = lazy(async () => (await import('./short-list-notice.js')).ShortListNotice);
const loadSearchNotices = () => import('./search-notices.js');
const FallbackSearchNotice = lazy(async () => (await loadSearchNotices()).FallbackSearchNotice);
const IndirectColumnsNotice = lazy(async () => (await loadSearchNotices()).IndirectColumnsNotice);
const SearchScopeNotice = lazy(async () => (await loadSearchNotices()).SearchScopeNotice);

interface Props extends ConsoleListRequest {
  readonly records: RecordsState;
  readonly selection: RowSelection;
  /** The current state of the cluster, and of the connection to it. */
  readonly live: LiveState;
  /** Shows the outcome of an action. */
  readonly setStatus: (message: string) => void;
  readonly onReload: () => void;
}

/**
 * One page of the rows of a space, with the pagination below. `address`, the parsed URL fragment, says which rows
 * are listed.
 */
export function RecordList(props: Props) {
  const { spaces, space, address, records, selection, onReload } = props;
  const { page, rows, isLoading, error } = records;
  const request = { spaces, space, address };
  const columns = getVisibleColumns(space, address);

  // Keeps live updates from scrolling the page.
  const steadyContainer = useSteadyLayout(records);
  // Renders the list again when a cell is edited or saved.
  useCellEdits();

  const isLoaded = page !== null && !isLoading;
  const isSearching = address.search.trim() !== '';
  const isEmptyOrSingleRow = rows.length === 0 || address.id !== '';

  return (
    <>
      {page !== null && isSearching && <FallbackSearchNotice {...request} page={page} />}
      {isLoaded && (isSearching || page.sortsByIds) && <IndirectColumnsNotice {...request} page={page} />}
      {error !== null && <ListErrorNotice {...request} error={error} onReload={onReload} />}
      {!isLoading && <UnsavedElsewhere space={space} address={address} columns={columns} rows={rows} />}
      <div ref={steadyContainer}>
        {page === null && isLoading && <div class="placeholder rows" aria-hidden="true" />}
        {page !== null && (
          <RecordTable
            key={space.many}
            space={space}
            address={address}
            records={records}
            selection={selection}
            columns={columns}
          />
        )}
        {isLoaded && isEmptyOrSingleRow && <ShortListNotice {...request} page={page} />}
        {isLoaded && isSearching && page.nodes.length === 0 && <SearchScopeNotice {...request} page={page} />}
        <ListFooter {...props} />
      </div>
    </>
  );
}

/** The controls below the table: actions for checked rows and unsaved cells, the node to read from, and the pagination. */
function ListFooter({ space, address, records, selection, live, setStatus, onReload }: Props) {
  const { page, rows, isLoading } = records;
  const clusterNodes = live.snapshot?.topologies.flatMap(({ nodes }) => nodes) ?? [];
  // Only a sharded space has fields with a role in sharding, such as the sharding key.
  const isSharded = space.fields.some(({ sharding }) => sharding !== undefined);
  const isSingleRow = address.id !== '';

  return (
    <div class="list-end">
      <div class="list-actions">
        <SelectionActions
          key={space.many}
          space={space}
          selection={selection}
          live={live}
          setStatus={setStatus}
          onReload={onReload}
        />
        {isOutOfOrder(records) && (
          <Button kind="small" onPress={onReload}>
            Sort rows again
          </Button>
        )}
        {space.can.update && <UndoControl key={`undo ${space.many}`} space={space} live={live} />}
        <UnsavedCount space={space} rows={isLoading ? [] : rows} live={live} />
      </div>
      <ReadSourceSelect
        address={address}
        nodes={clusterNodes}
        isSharded={isSharded}
        answeredBy={page?.answeredBy ?? null}
      />
      {!isSingleRow && <PageSizeSelect address={address} />}
      {page?.pageInfo !== undefined && <Pager space={space} address={address} page={page} />}
    </div>
  );
}
