import { type SpaceDescription, wordsOf } from '../../../spaces.js';
import { lastBookmark } from '../../api/mutate.js';
import { ApiError } from '../../graphql/response.js';
import { type Address, firstPage, typedIn } from '../../state/address.js';
import { type Grouping, groupingOf, groupsPerPage, matchesAny } from '../../state/groups.js';
import { readOptionsOf, variablesOf } from '../../state/list-request.js';
import type { LiveState } from '../../state/live-state.js';
import { describeError } from '../../state/messages.js';
import { searchesOf } from '../../state/search.js';
import '../../style/groups.css';
import { Button } from '../button.js';
import { navigate } from '../navigation.js';
import { PendingNotice } from '../pending-notice.js';
import { RecordFilterForm } from '../records/record-filter.js';
import type { RecordsState } from '../records/use-records.js';
import { Select } from '../select.js';
import { GroupTable } from './group-table.js';
import { useGroups } from './use-groups.js';

interface Props {
  readonly spaces: readonly SpaceDescription[];
  readonly space: SpaceDescription;
  readonly address: Address;
  readonly records: RecordsState;
  readonly live: LiveState;
  readonly revision: number;
  readonly onReload: () => void;
}

/** The groups of the rows that the list has. */
export function GroupsPanel({ spaces, space, address, records, live, revision, onReload }: Props) {
  const grouping = groupingOf(space, address);
  const page = Math.max(1, Number.parseInt(address.page, 10) || 1);
  // The list has waited for the end of typing, has checked the filter, and has found a search that the cluster accepts.
  const isListed = !records.isLoading && records.page !== null;
  const { filter } = variablesOf({ spaces, space, address }, records.page?.search ?? searchesOf(space)[0]);
  const offset = (page - 1) * groupsPerPage;
  const variables = isListed ? { filter, offset, read: readOptionsOf(address, lastBookmark()) } : null;
  const { loaded, isLoading } = useGroups({ space, grouping, variables, revision });
  const isBusy = records.isLoading || (isListed && isLoading);
  const result = isListed || records.isLoading ? (loaded?.result ?? null) : records.error;
  return (
    <>
      <RecordFilterForm spaces={spaces} space={space} address={address} onReload={onReload} />
      <GroupingForm {...grouping} />
      {isBusy && <PendingNotice key={typedIn(address)} live={live} action="Loading" />}
      {result instanceof ApiError && !isBusy && (
        <p class="problem" role="alert">
          {describeError(result)}{' '}
          <Button kind="small" onPress={onReload}>
            Try again
          </Button>
        </p>
      )}
      {loaded !== null && result !== null && !(result instanceof ApiError) && (
        <>
          <GroupTable
            space={space}
            address={address}
            grouping={loaded.grouping}
            isBusy={isBusy}
            {...result}
          />
          <Pager page={page} hasNext={(result.groups?.length ?? 0) > groupsPerPage} />
        </>
      )}
      {grouping.key === undefined && (
        <p class="notice">No field of {wordsOf(space.many)} can make groups: these are the totals.</p>
      )}
      {matchesAny(address) && <p class="notice">With “Match any filter”, a group has no link to its rows.</p>}
    </>
  );
}

function GroupingForm({ keys, numbers, key, number, measure, rank }: Grouping) {
  const measures = numbers.flatMap(
    ({ name, title }) =>
      [
        [`sum-${name}`, `Sum of ${title}`],
        [`average-${name}`, `Average of ${title}`],
      ] as const,
  );
  return (
    <div class="grouping">
      {key !== undefined && (
        <label>
          Group by
          <Select
            value={key.name}
            options={keys.map(({ name, title }) => [name, title])}
            onInput={(groups) => navigate({ ...firstPage, groups, rank: '' })}
          />
        </label>
      )}
      <label>
        Measure
        <Select
          value={measure === 'count' ? '' : `${measure}-${number?.name}`}
          options={[['', 'Count'], ...measures]}
          onInput={(chosen) => navigate({ ...firstPage, measure: chosen })}
        />
      </label>
      {key !== undefined && (
        <label>
          Order
          <Select
            value={rank}
            options={[
              ['size', 'Largest first'],
              ['value', key.field.relation === null ? 'By value' : 'By id'],
            ]}
            onInput={(chosen) => navigate({ ...firstPage, rank: chosen })}
          />
        </label>
      )}
    </div>
  );
}

function Pager({ page, hasNext }: { page: number; hasNext: boolean }) {
  if (page === 1 && !hasNext) return null;
  return (
    <nav class="grouping" aria-label="Pages of groups">
      <Button isDisabled={page === 1} onPress={() => navigate({ page: String(page - 1) })}>
        Previous
      </Button>
      <span>Page {page}</span>
      <Button isDisabled={!hasNext} onPress={() => navigate({ page: String(page + 1) })}>
        Next
      </Button>
    </nav>
  );
}
