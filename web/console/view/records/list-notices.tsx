import { camelCaseToWords, type FieldDescription } from '../../../spaces.js';
import type { ListPage } from '../../graphql/records.js';
import type { ApiError } from '../../graphql/response.js';
import { allRows, unescapeRowId, buildSpaceAddress, newList } from '../../state/address.js';
import { listRelatedLabelFields } from '../../state/conditions.js';
import { listIndirectColumns } from '../../state/indirect-search.js';
import type { ConsoleListRequest } from '../../state/list-request.js';
import { describeError } from '../../state/messages.js';
import { exceedsSafeOffset } from '../../state/pages.js';
import { listSearchStrategies } from '../../state/search.js';
import { formatFieldTitle } from '../../state/values.js';
import { Button } from '../button.js';
import { navigate } from '../navigation.js';

/*
 * Messages that explain why the list of a space has fewer rows than the user may expect. `address` is the parsed URL fragment, with the
 * search text, the filter and the page number.
 */

interface ErrorNoticeProps extends ConsoleListRequest {
  readonly error: ApiError;
  readonly onReload: () => void;
}

interface PageNoticeProps extends ConsoleListRequest {
  readonly page: ListPage;
}

/** Says why the list could not be loaded. If a retry is unlikely to help, also offers the first page without a filter. */
export function ListErrorNotice({ space, address, error, onReload }: ErrorNoticeProps) {
  const isOffsetTooLarge = error.code === 'LIMIT_EXCEEDED' && exceedsSafeOffset(address);
  const message = isOffsetTooLarge
    ? 'This list cannot skip so many rows. Use Next, reverse the order, or narrow the filter.'
    : describeError(error);

  return (
    <p class="problem" role="alert">
      {message}{' '}
      <Button kind="small" onPress={onReload}>
        Try again
      </Button>
      {!error.retryable && (
        <Button kind="small" onPress={() => navigate(buildSpaceAddress(address, space.many))}>
          Reset list
        </Button>
      )}
    </p>
  );
}

/**
 * Appears if the gateway has refused the preferred search as too expensive, and a narrower search was used. There are two cases:
 * - The preferred search is a full-text search that also compares its `exact` fields with the whole text. The fallback omits these fields.
 * - The preferred search looks for a substring. The fallback looks for a prefix.
 */
export function FallbackSearchNotice({ space, page }: PageNoticeProps) {
  const usedSearch = page.search;
  if (!usedSearch) return null;

  const [preferredSearch] = listSearchStrategies(space);
  const exactFields = preferredSearch.exact;
  const isPreferred =
    usedSearch.operator === preferredSearch.operator && usedSearch.exact?.length === exactFields?.length;
  if (isPreferred) return null;

  const isFullText = exactFields !== undefined;
  const usedMatch = isFullText ? 'has these words' : 'starts with this text';
  const refusedMatch = isFullText ? `by ${joinTitlesWithOr(exactFields)} too` : 'inside all text fields';
  return (
    <p class="notice" role="status">
      Showing {camelCaseToWords(space.many)} whose {joinTitlesWithOr(usedSearch.fields)} {usedMatch}. A search{' '}
      {refusedMatch} would examine too many rows.
    </p>
  );
}

/** Appears if the cluster has refused to search the indirect columns, or to sort by a label. */
export function IndirectColumnsNotice({ page, ...request }: PageNoticeProps) {
  const isNarrowed = request.address.search.trim() !== '' && page.search && !page.search.indirect;
  const skippedColumns = isNarrowed ? listIndirectColumns(request) : [];
  if (skippedColumns.length === 0 && !page.sortsByIds) return null;
  return (
    <p class="notice" role="status">
      {skippedColumns.length > 0 &&
        `This search cannot look in ${joinTitlesWithOr(skippedColumns)}. Use fewer words, or a filter. `}
      {page.sortsByIds &&
        'References are sorted by their ids, because the cluster cannot sort this list by their labels.'}
    </p>
  );
}

/** Says which fields a search without results has looked at, and offers a filter for each label of related rows that it has skipped. */
export function SearchScopeNotice({ spaces, space, address, page }: PageNoticeProps) {
  const text = address.search.trim();
  if (text === '' || !page.search) return null;

  const { operator, fields, exact, indirect = [] } = page.search;
  const scope =
    operator === 'contains' ? `the fields of ${camelCaseToWords(space.many)}` : joinTitlesWithOr(fields);
  const skippedFields = space.fields.filter((field) => !indirect.includes(field));
  const relatedLabels = listRelatedLabelFields({ ...space, fields: skippedFields }, spaces);

  function replaceSearchWithFilter(path: string): void {
    const condition = { path, operator: 'contains', text };
    navigate({ ...newList, search: '', filter: [...address.filter, condition] });
  }

  return (
    <p class="notice search-scope">
      The search looks in {scope}
      {indirect.length > 0 && `, in ${joinTitlesWithOr(indirect)}`}
      {exact && `, and for the exact ${joinTitlesWithOr(exact)}`}
      {relatedLabels.length === 0
        ? '. For other fields, add a filter.'
        : `, not in ${indirect.length > 0 ? 'other ' : ''}related rows. Filter instead by`}
      {relatedLabels.map(({ path, title }) => (
        <Button key={path} kind="small" onPress={() => replaceSearchWithFilter(path)}>
          {title}
        </Button>
      ))}
    </p>
  );
}

/** Says why the list is empty, or that `address.id` restricts it to one row. */
export function ShortListNotice({ space, address, page }: PageNoticeProps) {
  if (address.id !== '') {
    const rowName = `${camelCaseToWords(space.one)} ${unescapeRowId(address.id)}`;
    const text = page.totalCount === 0 ? `There is no ${rowName}.` : `Only ${rowName} is listed.`;
    return (
      <p class="empty">
        {text} <ShowAllButton label="Show all" />
      </p>
    );
  }

  const pluralName = camelCaseToWords(space.many);
  const hasRowsOnOtherPages = (page.totalCount ?? 0) > 0 || page.pageInfo?.hasPreviousPage === true;
  if (hasRowsOnOtherPages) return <p class="empty">No {pluralName} are left on this page.</p>;

  const isFiltered = address.filter.length > 0 || address.search !== '';
  if (isFiltered) {
    return (
      <p class="empty">
        No {pluralName} match this filter. <ShowAllButton label="Clear filter" />
      </p>
    );
  }

  return (
    <p class="empty">
      No {pluralName} yet.{space.can.add && ' Add the first one.'}
    </p>
  );
}

function ShowAllButton({ label }: { readonly label: string }) {
  return (
    <Button kind="small" onPress={() => navigate(allRows)}>
      {label}
    </Button>
  );
}

function joinTitlesWithOr(fields: readonly FieldDescription[]): string {
  return fields.map(formatFieldTitle).join(' or ').toLowerCase();
}
