import { useState } from 'preact/hooks';
import { type SpaceDescription, camelCaseToWords } from '../../../spaces.js';
import { getLastBookmark } from '../../api/mutate.js';
import type { ApiRow } from '../../graphql/records.js';
import { ApiError } from '../../graphql/response.js';
import { type ConsoleAddress, firstPage } from '../../state/address.js';
import {
  type GroupingChoice,
  resolveGroupingChoice,
  groupsPerPage,
  hasOrFilter,
  describeHiddenValues,
} from '../../state/groups.js';
import { buildReadVariable, buildListVariables } from '../../state/list-request.js';
import { describeError } from '../../state/messages.js';
import { listTableSearches } from '../../state/list-variants.js';
import '../../style/groups.css';
import { Button } from '../button.js';
import { navigate } from '../navigation.js';
import { useActivityReport, type ViewActivity } from '../records/status-line.js';
import type { RecordsState } from '../records/use-records.js';
import { type DropDownOptions, Select } from '../select.js';
import { GroupTable } from './group-table.js';
import { useGroups } from './use-groups.js';

interface Props {
  readonly spaces: readonly SpaceDescription[];
  readonly space: SpaceDescription;
  /** The choices in the URL, such as the filter, the grouping and the page. */
  readonly address: ConsoleAddress;
  /** The state of the ordinary list of rows, which is loaded with the same filter. */
  readonly records: RecordsState;
  /** A counter whose change reloads the groups. */
  readonly revision: number;
  /** A counter whose change restarts the live updates. */
  readonly restartCount: number;
  readonly onReload: () => void;
  readonly onActivity: (activity: ViewActivity) => void;
}

/** Builds the variables of the GraphQL query for one page of groups, with the same filter as the list of rows. */
function buildGroupVariables({ spaces, space, address, records }: Props, page: number): object {
  // The search text is matched in the same way as for the list, which may have fallen back to a cheaper kind of search.
  const search = records.page?.search ?? listTableSearches({ spaces, space, address })[0];
  const { filter } = buildListVariables({ spaces, space, address }, search);
  const offset = (page - 1) * groupsPerPage;
  return { filter, offset, read: buildReadVariable(address, getLastBookmark()) };
}

/** Aggregates the rows that match the current filter, like SQL's GROUP BY: the controls, and a table of the groups. */
export function GroupsPanel(props: Props) {
  const { space, address, records, revision, restartCount, onReload } = props;
  const [timeZone, setTimeZone] = useState(() => new Intl.DateTimeFormat().resolvedOptions().timeZone);
  // The sample is taken once, so that a filter or a live update does not change the default key.
  const [firstRows, setFirstRows] = useState<readonly ApiRow[] | null>(null);
  if (firstRows === null && !records.isLoading && records.page !== null) setFirstRows(records.page.nodes);
  const sample = firstRows ?? records.page?.nodes ?? [];
  const grouping = resolveGroupingChoice(space, address, { timeZone, sample });
  const hiddenValuesNote = describeHiddenValues(grouping);
  const requestedPage = Number.parseInt(address.page, 10) || 1;
  const page = Math.max(1, requestedPage);

  // The groups are requested only after the list of rows has loaded. By then typing has paused, the filter is valid,
  // and the list has found a kind of text search that the cluster accepts.
  const isListLoaded = !records.isLoading && records.page !== null;
  const variables = isListLoaded ? buildGroupVariables(props, page) : null;
  const { loaded, isLoading, interruption } = useGroups({
    space,
    address,
    grouping,
    variables,
    revision,
    restartCount,
    onUnknownZone: () => setTimeZone('UTC'),
  });
  const isBusy = records.isLoading || (isListLoaded && isLoading);
  useActivityReport(props.onActivity, { isLoading: isBusy, interruption });

  const hasListFailed = !records.isLoading && records.page === null;
  const result = hasListFailed ? records.error : (loaded?.result ?? null);
  const error = result instanceof ApiError ? result : null;
  const aggregation = result instanceof ApiError ? null : result;

  // The query asks for one group more than a page shows.
  const groupCount = aggregation?.groups?.length ?? 0;
  const hasNextPage = groupCount > groupsPerPage;

  return (
    <>
      <GroupingForm {...grouping} />
      {hiddenValuesNote !== '' && <p class="notice">{hiddenValuesNote}</p>}
      {error !== null && !isBusy && (
        <p class="problem" role="alert">
          {describeError(error)}{' '}
          <Button kind="small" onPress={onReload}>
            Try again
          </Button>
        </p>
      )}
      {loaded !== null && aggregation !== null && (
        <>
          <GroupTable
            space={space}
            address={address}
            grouping={loaded.grouping}
            isBusy={isBusy}
            {...aggregation}
          />
          <Pager page={page} hasNext={hasNextPage} />
        </>
      )}
      {grouping.key === undefined && (
        <p class="notice">
          The {camelCaseToWords(space.many)} cannot be grouped by any field. Only the totals are shown.
        </p>
      )}
      {hasOrFilter(address) && (
        <p class="notice">With “Match any filter”, a group has no link to its rows.</p>
      )}
    </>
  );
}

/** Lists the count, which is the default, and then the sum and the average of each numeric field. */
function listMeasureOptions(numberFields: GroupingChoice['numbers']): DropDownOptions {
  const fieldOptions = numberFields.flatMap(({ name, title }): DropDownOptions => [
    [`sum-${name}`, `Sum of ${title}`],
    [`average-${name}`, `Average of ${title}`],
  ]);
  return [['', 'Count'], ...fieldOptions];
}

/**
 * Drop-downs for the field to group by (`key`), the aggregate (`measure` of the field `number`) and the order (`rank`).
 * `key` is undefined if the rows cannot be grouped by any field. In the URL, an empty value selects the default.
 */
function GroupingForm({ keys, numbers, key, number, measure, rank }: GroupingChoice) {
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
          options={listMeasureOptions(numbers)}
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
