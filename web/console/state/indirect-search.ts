import type { FieldDescription, SpaceDescription } from '../../spaces.js';
import type { SearchStrategy } from '../graphql/records.js';
import type { FilterVariable } from './conditions.js';
import { joinFilters, toOperand } from './search.js';

/* Searches the "indirect" columns of a table, whose texts the rows do not store: the labels of references, and derived fields. */

interface SearchScope {
  /** All spaces that the user may read. */
  readonly spaces: readonly SpaceDescription[];
  readonly space: SpaceDescription;
}

const isText = ({ operators }: FieldDescription): boolean => operators.includes('contains');

/** Returns the target of a reference and the fields of its label. Null if the label cannot be searched. */
function findLabel({ relation }: FieldDescription, spaces: readonly SpaceDescription[]) {
  const target = spaces.find(({ many }) => many === relation?.many);
  // Without `labelOrder`, the gateway may have to join the rows itself, which is too slow for each keystroke.
  if (target === undefined || relation?.labelOrder === undefined || !relation.canFilter) return null;
  const fields = target.fields.filter(({ name }) => target.labelFields.includes(name));
  return fields.some(isText) ? { key: relation.name, target, fields } : null;
}

/** Returns the indirect columns in which the user can search. */
export function listIndirectColumns(
  { spaces, space }: SearchScope,
  { operator }: SearchStrategy,
): readonly FieldDescription[] {
  const references = space.fields.filter((field) => findLabel(field, spaces) !== null);
  // A derived field can turn an indexed search into a scan.
  return operator === 'words' ? references : [...references, ...space.derived.filter(isText)];
}

/** Without a collation, `contains` is case-sensitive. So the usual spellings of a word are tried. */
function listSpellings(word: string, { collation }: FieldDescription): readonly string[] {
  if (collation !== null) return [word];
  const lowerCase = word.toLowerCase();
  const capitalized = lowerCase.replace(/^./u, (letter) => letter.toUpperCase());
  return [...new Set([word, lowerCase, capitalized, word.toUpperCase()])];
}

function buildWordFilters(word: string, field: FieldDescription): readonly FilterVariable[] {
  if (isText(field)) return listSpellings(word, field).map((contains) => ({ [field.name]: { contains } }));
  const operand = field.operators.includes('eq') ? toOperand(word, field) : null;
  return operand === null ? [] : [{ [field.name]: { eq: operand } }];
}

/** Returns the filter for the rows that have each word of the text in one of these fields. */
function buildFieldsFilter(
  { filterKeys, search }: SpaceDescription,
  fields: readonly FieldDescription[],
  text: string,
): FilterVariable {
  const wordFilters = text.split(/\s+/).map((word) => {
    const alternatives = fields.flatMap((field) => buildWordFilters(word, field));
    return joinFilters(filterKeys.or, alternatives);
  });
  const substringFilter = joinFilters(filterKeys.and, wordFilters);

  // Full-text search ignores case and accents, but must not match a field that the column does not show.
  const isShown = (name: string) => fields.some((field) => field.name === name);
  if (search === undefined || !search.fields.every(isShown)) return substringFilter;
  const wordFilter = { [search.key]: text };
  const isIndexEnough = search.isDeclared && search.fields.length === fields.length;
  return isIndexEnough ? wordFilter : { [filterKeys.or]: [wordFilter, substringFilter] };
}

/** Returns the filter for the rows that show a text in an indirect column. */
export function buildIndirectFilter(
  { spaces, space }: SearchScope,
  column: FieldDescription,
  text: string,
): FilterVariable {
  const label = findLabel(column, spaces);
  if (label === null) return buildFieldsFilter(space, [column], text);

  const labelFilter = buildFieldsFilter(label.target, label.fields, text);
  const referenceFilter = { [label.key]: labelFilter };
  // A text that finds the reports of a manager must find that manager too.
  const isSelfReference = label.target.many === space.many;
  return isSelfReference ? { [space.filterKeys.or]: [labelFilter, referenceFilter] } : referenceFilter;
}
