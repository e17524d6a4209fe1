import { camelCaseToWords, type FieldDescription, type SpaceDescription } from '../../../spaces.js';
import { newList } from '../../state/address.js';
import { type FilterField, listFilterFields } from '../../state/conditions.js';
import { listIndirectColumns } from '../../state/indirect-search.js';
import { listSearchStrategies } from '../../state/search.js';
import { formatFieldTitle } from '../../state/values.js';
import { Button } from '../button.js';
import { navigate } from '../navigation.js';
import type { PageNoticeProps } from './short-list-notice.js';

/* Messages that say where a search has looked, and where it could not. */

/**
 * Appears if the gateway has refused the preferred search as too expensive, and a narrower search was used. There are two cases:
 * - The preferred search is a full-text search that also compares its `exact` fields with the whole text. The fallback omits these fields.
 * - The preferred search looks for a substring. The fallback looks for a prefix.
 */
export function FallbackSearchNotice({ space, page }: PageNoticeProps) {
  const usedSearch = page.search;
  // No search is more thorough than that for substrings.
  if (!usedSearch || usedSearch.operator === 'contains') return null;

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
  const { search } = page;
  const isNarrowed = request.address.search.trim() !== '' && search && !search.indirect;
  const skippedColumns = isNarrowed ? listIndirectColumns(request, search) : [];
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
      {operator === 'words' && ' for the beginnings of words'}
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

/** Returns the searchable text fields of related rows that the table shows in place of ids, such as `department.title`. */
function listRelatedLabelFields(
  space: SpaceDescription,
  readableSpaces: readonly SpaceDescription[],
): readonly FilterField[] {
  const labelPaths = space.fields.flatMap(({ relation }) => {
    if (relation === null) return [];
    return relation.labelFields.map((name) => `${relation.name}.${name}`);
  });
  return listFilterFields(space, readableSpaces).filter(
    ({ path, field }) => labelPaths.includes(path) && field.operators.includes('contains'),
  );
}

function joinTitlesWithOr(fields: readonly FieldDescription[]): string {
  return fields.map(formatFieldTitle).join(' or ').toLowerCase();
}
