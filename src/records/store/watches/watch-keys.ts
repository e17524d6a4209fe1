import { Row } from '../../model/row.js';
import type { Space, SpaceField } from '../../model/space.js';
import type { FieldConditions, RowFilter } from '../../query/filter.js';
import { getFieldType } from '../../values/field-types.js';
import { findUsedOperators, maxListLength } from '../../values/filter-operators.js';
import { toSearchableText, splitIntoSearchWords } from '../../values/words.js';
import { foldCollatedString, toValueCode } from './value-codes.js';

/*
 * Computes the keys under which the filter of a watch is indexed, so that a changed row can look up the filters that it may
 * match. Keys are made of codes: strings that stand for values (value-codes.ts). A key has the codes of the values that the filter
 * tests for equality, and then a suffix for at most one further condition:
 *
 *   condition                            suffix in the key             suffixes that a row looks up
 *   name between "mara" and "mars"       the common prefix, "mar"      each prefix of its name: "m", "ma", "mar", "mark"
 *   title contains "cat"                 a substring, "at"             each substring of its title with that length
 *   no such condition                    ""                            ""
 */

/** A range of the values of one field. Either of the two ends can be the lower one. */
export interface FieldSpan {
  readonly field: SpaceField;
  readonly ends: readonly [unknown, unknown];
}

/** Tells which suffixes a row must look up. */
export interface SuffixScheme {
  /** Equal for schemes that list the same suffixes. */
  readonly id: string;
  /** Returns null if the suffixes are unknown, or if a long string would have more than `maxCount`. */
  readonly listRowSuffixes: (row: Row, maxCount: number) => readonly string[] | null;
}

/** The suffix for one condition. If a row meets the condition, `text` is among the suffixes that `scheme` lists for the row. */
interface KeySuffix {
  readonly scheme: SuffixScheme;
  readonly text: string;
}

/** Keys that have the same layout: the codes of `equalityFields`, and then a suffix of `suffixScheme`. */
interface KeyGroup {
  readonly equalityFields: readonly SpaceField[];
  readonly suffixScheme: SuffixScheme;
  readonly keys: readonly string[];
}

/** Follows each code in a key. */
export const codeTerminator = '\n';

const emptySuffix: KeySuffix = { scheme: { id: '', listRowSuffixes: () => [''] }, text: '' };

/** Substrings have only these lengths, because each length in use costs a row one lookup per character. */
const substringLengths = [16, 8, 4, 2, 1];

/**
 * Returns the keys of a filter. Each row that matches the filter and is in `pageSpan` looks up at least one of them. `pageSpan` is the
 * range of values that a page covers, or null if the filter alone counts.
 */
export function buildWatchKeys(
  space: Space,
  filter: RowFilter,
  pageSpan: FieldSpan | null,
): readonly KeyGroup[] {
  const { equalityFields, prefixes } = buildEqualityPrefixes(space, filter);
  const pageSuffix = pageSpan === null ? null : buildRangeSuffix(pageSpan);
  const suffix = pageSuffix ?? findFilterSuffix(space, filter);

  const isFoundByEveryRow = suffix === null && equalityFields.length === 0;
  if (isFoundByEveryRow && filter.$or !== undefined)
    return filter.$or.flatMap((branch) => buildWatchKeys(space, branch, null));

  const { scheme, text } = suffix ?? emptySuffix;
  return [{ equalityFields, suffixScheme: scheme, keys: prefixes.map((prefix) => prefix + text) }];
}

/** Builds one key prefix for each combination of the values in `eq` and `in`. Skips a field that would make them too many. */
function buildEqualityPrefixes(
  space: Space,
  filter: RowFilter,
): { equalityFields: SpaceField[]; prefixes: string[] } {
  const equalityFields: SpaceField[] = [];
  let prefixes = [''];
  for (const field of space.fields) {
    const conditions = filter[field.name];
    if (conditions === undefined) continue;

    const codes = listEqualValues(field, conditions).map((value) => toValueCode(field, value));
    if (codes.length === 0 || codes.includes(null)) continue;
    const hasTooManyCombinations =
      prefixes.length > 1 && codes.length > 1 && prefixes.length * codes.length > maxListLength;
    if (hasTooManyCombinations) continue;

    equalityFields.push(field);
    prefixes = prefixes.flatMap((prefix) => codes.map((code) => `${prefix}${code}${codeTerminator}`));
  }
  return { equalityFields, prefixes };
}

/** Returns the values of `eq` or `in`, in each form in which a row can have them. Empty without these conditions. */
export function listEqualValues(field: SpaceField, conditions: FieldConditions): readonly unknown[] {
  const values = [conditions['eq'] ?? conditions['in'] ?? []].flat();
  const { forms } = getFieldType(field);
  return forms === undefined ? values : values.flatMap(forms);
}

/** Returns the suffix for the first range or substring condition that allows a suffix, else for the full-text search, else null. */
function findFilterSuffix(space: Space, filter: RowFilter): KeySuffix | null {
  for (const field of space.fields) {
    const conditions = filter[field.name];
    if (conditions === undefined) continue;
    const suffix = findFieldSuffix(field, conditions);
    if (suffix !== null) return suffix;
  }

  if (filter.$search === undefined) return null;
  return buildSubstringSuffix(space.search, findLongestWord(filter.$search.text), { isCollated: false });
}

function findFieldSuffix(field: SpaceField, conditions: FieldConditions): KeySuffix | null {
  const substringOperator = findUsedOperators(conditions).findLast(
    ({ matchesSubstring }) => matchesSubstring,
  );
  const substring = substringOperator && conditions[substringOperator.name];
  if (typeof substring === 'string') {
    const suffix = buildSubstringSuffix([field], substring, { isCollated: field.collation !== null });
    if (suffix !== null) return suffix;
  }

  const hasEquality = listEqualValues(field, conditions).length > 0;
  if (hasEquality) return null;
  const { gt, gte, lt, lte } = conditions;
  return buildRangeSuffix({ field, ends: [gt ?? gte, lt ?? lte] });
}

/** Returns null if an end of the range is open, the codes of the ends have no common prefix, or a collation leaves codes unordered. */
function buildRangeSuffix({ field, ends }: FieldSpan): KeySuffix | null {
  if (field.collation !== null || ends.some((end) => end == null)) return null;
  const encode = (value: unknown) => toValueCode(field, value) ?? '';
  const commonPrefix = findCommonPrefix(encode(ends[0]), encode(ends[1]));
  if (commonPrefix === '') return null;

  const listCodePrefixes = (row: Row) => {
    const code = encode(Row.readOrDefault(row, field));
    return Array.from({ length: code.length }, (_, index) => code.slice(0, index + 1));
  };
  return { scheme: { id: field.name, listRowSuffixes: listCodePrefixes }, text: commonPrefix };
}

/**
 * Builds the suffix for the rows whose `fields` contain `searchText`. Both strings are reduced to their normalized words first.
 * Returns null if `searchText` has no words, or if its matches cannot be predicted.
 */
function buildSubstringSuffix(
  fields: readonly SpaceField[],
  searchText: string,
  { isCollated }: { isCollated: boolean },
): KeySuffix | null {
  // Under a collation, some characters match quite different ones, such as "ß" and "ss".
  const isUnpredictable = (text: string) => isCollated && foldCollatedString(text) === null;
  const searchWords = splitIntoSearchWords(searchText).join(' ');
  const length = substringLengths.find((candidate) => candidate <= searchWords.length);
  if (length === undefined || isUnpredictable(searchText)) return null;

  const listSubstrings = (row: Row, maxCount: number) => {
    const rowText = fields.map((field) => Row.readOrDefault(row, field)).join(' ');
    if (rowText.length > maxCount || isUnpredictable(rowText)) return null;
    const rowWords = toSearchableText(rowText);
    return Array.from({ length: rowWords.length }, (_, start) => rowWords.slice(start, start + length));
  };
  const id = [length, isCollated, ...fields.map(({ name }) => name)].join();
  return { scheme: { id, listRowSuffixes: listSubstrings }, text: searchWords.slice(-length) };
}

function findCommonPrefix(a: string, b: string): string {
  let length = 0;
  while (length < a.length && a[length] === b[length]) length += 1;
  return a.slice(0, length);
}

const findLongestWord = (text: string): string =>
  splitIntoSearchWords(text).reduce((longest, word) => (word.length < longest.length ? longest : word), '');
