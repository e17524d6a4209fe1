import { wordsOf, type FieldDescription, type SpaceDescription } from '../../../spaces.js';
import { type Address, allRows, fromAddress, inSpace, newList, typedIn } from '../../state/address.js';
import { relatedLabelsOf } from '../../state/conditions.js';
import type { LiveState } from '../../state/live-state.js';
import { describeError } from '../../state/messages.js';
import { isFar } from '../../state/pages.js';
import { searchesOf } from '../../state/search.js';
import { fieldTitle } from '../../state/values.js';
import { Button } from '../button.js';
import { navigate } from '../navigation.js';
import { PendingNotice } from '../pending-notice.js';
import { useCellEdits } from '../table/cell-edits.js';
import { ColumnChooser, columnsOf } from '../table/columns.js';
import { Pager, PageSize } from '../table/pager.js';
import { SelectionActions } from '../table/selection-actions.js';
import { UnsavedCount, UnsavedElsewhere } from '../table/unsaved-cells.js';
import { useHeldRows } from '../table/use-held-rows.js';
import { ReadSourceSelect } from './read-source-select.js';
import { RecordFilterForm } from './record-filter.js';
import { RecordTable } from './record-table.js';
import type { RecordsState } from './use-records.js';
import type { Selection } from './use-selection.js';
import { useSteadyLayout } from './use-steady-layout.js';

interface List {
  readonly space: SpaceDescription;
  readonly address: Address;
  readonly records: RecordsState;
  readonly selection: Selection;
}

interface Props extends List {
  readonly spaces: readonly SpaceDescription[];
  readonly live: LiveState;
  readonly onReload: () => void;
}

/** A page of rows, with the controls that choose it. */
export function RecordList({ spaces, live, onReload, ...list }: Props) {
  const { space, address, selection, records } = list;
  const { page, isLoading, error } = records;
  const columns = columnsOf(space, address);
  const steady = useSteadyLayout(records);
  const held = useHeldRows(records);
  useCellEdits(records.key);
  return (
    <>
      <div class="list-start">
        <RecordFilterForm spaces={spaces} space={space} address={address} onReload={onReload} />
        <ColumnChooser space={space} columns={columns} />
      </div>
      <SearchNotice {...list} />
      {isLoading && <PendingNotice key={typedIn(address)} live={live} action="Loading" />}
      {error !== null && (
        <p class="problem" role="alert">
          {error.code === 'LIMIT_EXCEEDED' && isFar(address)
            ? 'This list cannot skip so many rows. Go on with Next, reverse the order, or narrow the filter.'
            : describeError(error)}{' '}
          <Button kind="small" onPress={onReload}>
            Try again
          </Button>
          {!error.retryable && (
            <Button kind="small" onPress={() => navigate(inSpace(address, space.many))}>
              Reset list
            </Button>
          )}
        </p>
      )}
      {!isLoading && <UnsavedElsewhere space={space} address={address} columns={columns} rows={held.rows} />}
      <div ref={steady}>
        {page === null && isLoading && <div class="placeholder rows" aria-hidden="true" />}
        {page !== null && <RecordTable key={space.many} {...list} columns={columns} held={held} />}
        {(held.rows.length === 0 || address.id !== '') && <Explanation {...list} />}
        {page?.nodes.length === 0 && !isLoading && <SearchScope spaces={spaces} {...list} />}
        <div class="list-end">
          <div class="list-actions">
            <SelectionActions
              key={space.many}
              space={space}
              selection={selection}
              live={live}
              onReload={onReload}
            />
            <UnsavedCount space={space} rows={isLoading ? [] : held.rows} live={live} />
            {held.isOutdated && (
              <Button kind="small" onPress={onReload}>
                Sort rows again
              </Button>
            )}
          </div>
          <ReadSourceSelect
            address={address}
            nodes={live.snapshot?.topologies.flatMap(({ nodes }) => nodes) ?? []}
            isSharded={space.fields.some(({ sharding }) => sharding !== undefined)}
            answeredBy={page?.answeredBy ?? null}
          />
          {address.id === '' && <PageSize address={address} />}
          {page?.pageInfo !== undefined && <Pager space={space} address={address} page={page} />}
        </div>
      </div>
    </>
  );
}

const anyOf = (fields: readonly FieldDescription[]): string =>
  fields.map(fieldTitle).join(' or ').toLowerCase();

/** Says that the gateway has refused the wider search. */
function SearchNotice({ space, records: { page } }: List) {
  const [search, [{ operator, exact }]] = [page?.search, searchesOf(space)];
  if (!search || (search.operator === operator && search.exact?.length === exact?.length)) return null;
  return (
    <p class="notice" role="status">
      Showing {wordsOf(space.many)} whose {anyOf(search.fields)}{' '}
      {exact ? 'has these words' : 'starts with this text'}. A search{' '}
      {exact ? `by ${anyOf(exact)} too` : 'inside all texts'} would examine too many rows.
    </p>
  );
}

/** The table shows labels of related rows. To search them too would make a scan of a search that an index serves. */
function SearchScope({ spaces, space, address, records: { page } }: List & Pick<Props, 'spaces'>) {
  const [text, labels] = [address.search.trim(), relatedLabelsOf(space, spaces)];
  if (text === '' || !page?.search) return null;
  const { operator, fields, exact } = page.search;
  const filterBy = (path: string) =>
    navigate({ ...newList, search: '', filter: [...address.filter, { path, operator: 'contains', text }] });
  return (
    <p class="notice search-scope">
      The search looks in {operator === 'contains' ? `the fields of ${wordsOf(space.many)}` : anyOf(fields)}
      {exact && `, and for the exact ${anyOf(exact)}`}
      {labels.length === 0 ? '. For other fields, add a filter.' : ', not in related rows. Filter instead by'}
      {labels.map(({ path, title }) => (
        <Button key={path} kind="small" onPress={() => filterBy(path)}>
          {title}
        </Button>
      ))}
    </p>
  );
}

const showAll = (label: string) => (
  <Button kind="small" onPress={() => navigate(allRows)}>
    {label}
  </Button>
);

/** Says why the list has one row, or none. */
function Explanation({ space, address: { id, filter, search }, records: { page, isLoading } }: List) {
  if (page === null || isLoading) return null;
  const [one, many] = [wordsOf(space.one), wordsOf(space.many)];
  if (id !== '') {
    const text =
      page.totalCount === 0
        ? `There is no ${one} ${fromAddress(id)}.`
        : `Only ${one} ${fromAddress(id)} is listed.`;
    return (
      <p class="empty">
        {text} {showAll('Show all')}
      </p>
    );
  }
  if ((page.totalCount ?? 0) > 0 || page.pageInfo?.hasPreviousPage === true)
    return <p class="empty">No {many} are left on this page.</p>;
  if (filter.length === 0 && search === '')
    return (
      <p class="empty">
        No {many} yet.{space.can.add && ' Add the first one.'}
      </p>
    );
  return (
    <p class="empty">
      No {many} match this filter. {showAll('Clear filter')}
    </p>
  );
}
