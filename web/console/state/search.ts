import type { FieldDescription, SpaceDescription } from '../../spaces.js';
import type { SearchStrategy } from '../graphql/records.js';
import type { FilterVariable } from './conditions.js';

/*
 * Converts the text of a search box to a GraphQL filter for a space. `space.search` describes the filter key for word search, and is
 * missing if the user cannot use full-text search. That search scans the rows, unless the space has a full-text index
 * (`space.search.isDeclared`).
 */

// The gateway accepts a filter of at most 100 parts. A search needs one part for each text field, and one part for each
// combination of a typed number and a number field.
const maxTextFields = 30;
const maxNumbers = 3;
const maxNumberFields = 15;

const maxGraphQLInt = 2 ** 31 - 1;
/** The `example` that the gateway gives for an id that can be any string. */
const stringIdExample = 'a';

export interface SearchOptions {
  /** True if the space is small enough to be scanned, although it has a full-text index. */
  readonly prefersScan?: boolean;
}

/**
 * Returns the most thorough way to search a space, followed by a cheaper fallback if there is one.
 * - With a full-text index: words, plus exact matches in other indexed text fields. The fallback is words alone. With `prefersScan`,
 *   substrings come first.
 * - Without a full-text index: substrings of all text fields. The fallback is prefixes of the indexed text fields.
 */
export function listSearchStrategies(
  { fields, search }: SpaceDescription,
  { prefersScan = false }: SearchOptions = {},
): readonly [SearchStrategy, ...SearchStrategy[]] {
  const textFields = fields.filter(({ operators }) => operators.includes('contains')).slice(0, maxTextFields);
  const indexedFields = textFields.filter(({ isIndexed }) => isIndexed);
  const substringSearch: SearchStrategy = { operator: 'contains', fields: textFields };

  const hasFullTextIndex = search?.isDeclared === true;
  if (hasFullTextIndex) {
    const fullTextFields = fields.filter(({ name }) => search.fields.includes(name));
    const wordSearch: SearchStrategy = { operator: 'words', fields: fullTextFields };
    const exactFields = indexedFields.filter(
      (field) => !fullTextFields.includes(field) && !field.hasReadRule,
    );
    if (prefersScan) return [substringSearch, wordSearch];
    if (exactFields.length === 0) return [wordSearch];
    return [{ ...wordSearch, exact: exactFields }, wordSearch];
  }

  if (indexedFields.length === 0) return [substringSearch];
  return [substringSearch, { operator: 'startsWith', fields: indexedFields }];
}

const isUuid = (word: string): boolean => /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/i.test(word);
/** True for an unsigned integer of at most 18 digits, which always fits in 64 bits. */
const isInteger = (word: string): boolean => /^(0|[1-9]\d{0,17})$/.test(word);

/**
 * Converts a word to an operand for a field of integers or UUIDs. Null if the field has another type, or the word does not fit: one
 * invalid operand would make the gateway refuse the whole filter.
 */
export function toOperand(word: string, field: FieldDescription): string | number | null {
  if (field.input === 'integer')
    return isInteger(word) && Number(word) <= maxGraphQLInt ? Number(word) : null;

  // All ids have the GraphQL type ID, so only the example value of the field reveals what is stored.
  const example = field.example ?? '';
  if (field.input === 'bigInteger' || isInteger(example)) return isInteger(word) ? word : null;
  return isUuid(example) && isUuid(word) ? word : null;
}

/** Returns the filter for the row that has this text as its id. Null if the text cannot be an id, or the primary key has several fields. */
export function buildRowIdFilter({ fields }: SpaceDescription, text: string): FilterVariable | null {
  const [keyField, ...otherKeyFields] = fields.filter(({ isKey }) => isKey);
  if (keyField === undefined || otherKeyFields.length > 0) return null;

  const acceptsAnyString = keyField.input === 'text' || keyField.example === stringIdExample;
  const id = acceptsAnyString ? text : toOperand(text, keyField);
  return id === null ? null : { id: { eq: String(id) } };
}

/** Returns an equality filter for each field in which the word can be a number or a UUID. Empty for an ordinary word. */
function buildNumberFilters(
  { fields }: SpaceDescription,
  { operator }: SearchStrategy,
  word: string,
): readonly FilterVariable[] {
  const filters: FilterVariable[] = [];
  for (const field of fields) {
    const isNonKeyReference = field.relation !== null && !field.isKey;
    if (isNonKeyReference) continue;
    if (!field.operators.includes('eq')) continue;
    // One field without an index would turn an indexed search into a scan.
    if (operator === 'words' && !field.isIndexed) continue;

    const operand = toOperand(word, field);
    if (operand !== null) filters.push({ [field.name]: { eq: operand } });
  }
  return filters.slice(0, maxNumberFields);
}

/** Joins filters with the key for AND or OR. A single filter needs no wrapper. */
export const joinFilters = (logicalKey: string, filters: readonly FilterVariable[]): FilterVariable =>
  filters.length === 1 && filters[0] !== undefined ? filters[0] : { [logicalKey]: filters };

/** Returns a filter for each field that the strategy compares with the text as a whole. */
function buildWholeTextFilters(
  { operator, fields, exact = [] }: SearchStrategy,
  text: string,
): readonly FilterVariable[] {
  if (operator === 'words') return exact.map(({ name }) => ({ [name]: { eq: text } }));
  return fields.map(({ name }) => ({ [name]: { [operator]: text } }));
}

/** Returns the filter that requires all words. Each word that is among `numbers` can also match as the value of a number field. */
function buildAllWordsFilter(
  space: SpaceDescription,
  strategy: SearchStrategy,
  { words, numbers }: { words: readonly string[]; numbers: readonly string[] },
): FilterVariable {
  const { and: andKey, or: orKey } = space.filterKeys;
  // If the space has no word search, this function returns no filter. An OR of no filters matches no row, as intended.
  const buildWordFilters = (text: string): readonly FilterVariable[] =>
    space.search ? [{ [space.search.key]: text }] : [];

  const requiredFilters: FilterVariable[] = [];
  const ordinaryWords = words.filter((word) => !numbers.includes(word)).join(' ');
  if (ordinaryWords !== '') requiredFilters.push(joinFilters(orKey, buildWordFilters(ordinaryWords)));

  for (const number of numbers) {
    const alternatives = [...buildWordFilters(number), ...buildNumberFilters(space, strategy, number)];
    requiredFilters.push(joinFilters(orKey, alternatives));
  }
  return joinFilters(andKey, requiredFilters);
}

/** Returns the filter for a search text. A row matches if it has all the words, or if one field or its id matches the text as a whole. */
export function buildSearchTextFilter(
  space: SpaceDescription,
  strategy: SearchStrategy,
  text: string,
): FilterVariable {
  const orKey = space.filterKeys.or;
  // These filters find what a word search cannot: the middle of a word, and fields that the word search does not cover.
  const wholeTextFilters = buildWholeTextFilters(strategy, text);
  const idFilter = buildRowIdFilter(space, text);
  const idFilters = idFilter === null ? [] : [idFilter];
  // The prefix search is the cheap fallback for a space without a full-text index, so it omits the word search, which would scan.
  if (strategy.operator === 'startsWith') return joinFilters(orKey, [...wholeTextFilters, ...idFilters]);

  const words = text.split(/\s+/);
  const numbers = words
    .filter((word) => buildNumberFilters(space, strategy, word).length > 0)
    .slice(0, maxNumbers);
  const alternatives = [buildAllWordsFilter(space, strategy, { words, numbers }), ...wholeTextFilters];
  // If the text has numbers, the filter for all words already compares them with the id.
  if (numbers.length === 0) alternatives.push(...idFilters);
  return joinFilters(orKey, alternatives);
}
