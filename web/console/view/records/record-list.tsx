import { wordsOf, type SpaceDescription } from '../../../spaces.js';
import { type Address, allRows, firstPage, fromAddress, inSpace, typedIn } from '../../state/address.js';
import type { LiveState } from '../../state/live-state.js';
import { describeError } from '../../state/messages.js';
import { fieldTitle } from '../../state/values.js';
import { Button } from '../button.js';
import { navigate } from '../navigation.js';
import { PendingNotice } from '../pending-notice.js';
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
  const { space, address, selection } = list;
  const { page, isLoading, error } = list.records;
  const steady = useSteadyLayout(list.records);
  return (
    <>
      <ReadSourceSelect
        address={address}
        nodes={live.snapshot?.topologies.flatMap(({ nodes }) => nodes) ?? []}
        isSharded={space.fields.some(({ sharding }) => sharding !== undefined)}
        answeredBy={page?.answeredBy ?? null}
      />
      <RecordFilterForm spaces={spaces} space={space} address={address} onReload={onReload} />
      <SearchNotice {...list} />
      {isLoading && <PendingNotice key={typedIn(address)} live={live} action="Loading" />}
      {error !== null && (
        <p class="problem" role="alert">
          {describeError(error)}{' '}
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
      <div ref={steady}>
        <RecordTable {...list} />
        <Explanation {...list} />
        <div class="list-end">
          {selection.rows.length > 0 && (
            <Button kind="danger" onPress={() => selection.setRemoving(selection.rows)}>
              Remove {selection.rows.length} selected
            </Button>
          )}
          <Pager {...list} />
        </div>
      </div>
    </>
  );
}

function SearchNotice({ space, records: { page } }: List) {
  if (page?.search?.operator !== 'startsWith') return null;
  return (
    <p class="notice" role="status">
      Showing {wordsOf(space.many)} whose {page.search.fields.map(fieldTitle).join(' or ').toLowerCase()}{' '}
      starts with this text. A search inside all texts would examine too many rows.
    </p>
  );
}

const showAll = (label: string) => (
  <Button kind="small" onPress={() => navigate(allRows)}>
    {label}
  </Button>
);

/** Says why the list has one row, or none. */
function Explanation({ space, address: { id, filter, search }, records: { page, rows, isLoading } }: List) {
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
  if (rows.length > 0) return null;
  if ((page.totalCount ?? 0) > 0) return <p class="empty">No {many} are left on this page.</p>;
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

function Pager({ space, address, records: { page } }: List) {
  if (page?.pageInfo === undefined) return null;
  const { hasPreviousPage, hasNextPage, startCursor, endCursor } = page.pageInfo;
  const before = hasPreviousPage ? (startCursor ?? '') : '';
  const after = hasNextPage ? (endCursor ?? '') : '';
  const isFirst = address.after === '' && address.before === '';
  if (isFirst && after === '') return null;
  return (
    <nav class="pager" aria-label={`Pages of ${wordsOf(space.many)}`}>
      <Button isDisabled={isFirst} onPress={() => navigate(firstPage)}>
        First
      </Button>
      <Button isDisabled={before === ''} onPress={() => navigate({ before, after: '' })}>
        Previous
      </Button>
      <Button isDisabled={after === ''} onPress={() => navigate({ before: '', after })}>
        Next
      </Button>
    </nav>
  );
}
