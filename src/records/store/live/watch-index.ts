import { Row } from '../../model/row.js';
import type { Space, SpaceField } from '../../model/space.js';
import type { RowFilter } from '../../query/filter.js';
import { fieldTypeOf, type TypeName } from '../../values/field-types.js';
import { findUsedOperators, maxListLength } from '../../values/filter-operators.js';
import { searchableOf, wordsOf } from '../../values/words.js';
import type { Change, Span, Watch } from './watch.js';

/*
 * Finds the watches that can concern a row, without testing the others. A value has a code: a text that is the same for equal
 * values, and ordered like them. A watch is filed under the codes that its filter wants to be equal, followed by the common
 * beginning of the two ends of a range, or by a piece of a text that it looks for. So a row finds it by its own codes, followed by
 * each beginning of a code, or by each piece of a text.
 */

const maxCodeLength = 64;
const bits = Buffer.alloc(8);

function codeOfNumber(value: number): string {
  bits.writeDoubleBE(Math.abs(value));
  return value < 0 ? `-${bits.toString('hex')}` : bits.toString('hex');
}

const ofNumber = (value: unknown) => codeOfNumber(Number(value));
const ofText = (value: unknown) => String(value).slice(0, maxCodeLength);

const codesByType: Record<TypeName, ((value: unknown) => string) | null> = {
  unsigned: ofNumber,
  integer: ofNumber,
  number: ofNumber,
  double: ofNumber,
  decimal: ofNumber,
  datetime: (value) => codeOfNumber(Date.parse(String(value))),
  string: ofText,
  date: ofText,
  boolean: ofText,
  uuid: (value) => ofText(value).toLowerCase(),
  varbinary: null,
  map: null,
  array: null,
  any: null,
  scalar: null,
};

/** Each of these characters is one letter in every version of ICU; others, such as ß, can equal several. */
function ofCollated(value: unknown): string | null {
  if (/^[ -~]*$/.test(String(value))) return String(value).toLowerCase();
  const folded = String(value)
    .normalize('NFD')
    .toLowerCase()
    .replace(/[\u0300-\u0333]/g, '')
    .replaceAll('ς', 'σ');
  return /^[ -~α-ωа-я]*$/.test(folded) ? folded : null;
}

/** Null if it is not known. The codes of a collation have no order. */
const codeOf = ({ type, collation }: SpaceField, value: unknown): string | null =>
  collation === null
    ? (codesByType[type]?.(value) ?? null)
    : (ofCollated(value)?.slice(0, maxCodeLength) ?? null);

/** How the keys of a table end. */
interface Ending {
  readonly name: string;
  /** Those that a row can have. Null if they are unknown, or more than `max`. */
  readonly of: (row: Row, max: number) => readonly string[] | null;
}

type Narrowing = readonly [ending: Ending, end: string];
const nothing: Narrowing = [{ name: '', of: () => [''] }, ''];

function byRange({ field, ends }: Span): Narrowing | null {
  if (field.collation !== null || ends.some((end) => end == null)) return null;
  const [one = '', other = ''] = ends.map((end) => codeOf(field, end) ?? '');
  let length = 0;
  while (length < one.length && one[length] === other[length]) length += 1;
  const of = (row: Row) => {
    const code = codeOf(field, Row.readOrDefault(row, field)) ?? '';
    return Array.from({ length: code.length }, (_, at) => code.slice(0, at + 1));
  };
  return length === 0 ? null : [{ name: field.name, of }, one.slice(0, length)];
}

/** Each length costs a row one lookup for each of its characters. */
const pieceLengths = [16, 8, 4, 2, 1];

/** For rows whose fields contain `sought`, and so its words. A collation can also find it in texts that have no code. */
function byPiece(fields: readonly SpaceField[], sought: string, isCollated: boolean): Narrowing | null {
  const words = wordsOf(sought).join(' ');
  const length = pieceLengths.find((each) => each <= words.length);
  if (length === undefined || (isCollated && ofCollated(sought) === null)) return null;
  const of = (row: Row, max: number) => {
    const text = fields.map((field) => Row.readOrDefault(row, field)).join(' ');
    if (text.length > max || (isCollated && ofCollated(text) === null)) return null;
    const own = searchableOf(text);
    return Array.from({ length: own.length }, (_, at) => own.slice(at, at + length));
  };
  return [{ name: [length, isCollated, ...fields.map(({ name }) => name)].join(), of }, words.slice(-length)];
}

const longestWordOf = (text: string): string =>
  wordsOf(text).reduce((a, b) => (b.length < a.length ? a : b), '');

interface Place {
  readonly equal: readonly SpaceField[];
  readonly ending: Ending;
  readonly keys: readonly string[];
}

/** Each row that matches the filter, and is in the span, leads to one of them. */
function placesOf(space: Space, filter: RowFilter, span: Span | null): readonly Place[] {
  const [equal, narrowings] = [Array.of<SpaceField>(), [span && byRange(span)]];
  let keys = [''];
  for (const field of space.fields) {
    const conditions = filter[field.name];
    if (conditions === undefined) continue;
    const { eq, in: list, gt, gte, lt, lte } = conditions;
    const substringOperator = findUsedOperators(conditions).findLast(
      ({ matchesSubstring }) => matchesSubstring,
    );
    const part = substringOperator && conditions[substringOperator.name];
    const { forms = (value) => [value] } = fieldTypeOf(field);
    const codes = [eq ?? list ?? []]
      .flat()
      .flatMap(forms)
      .map((value) => codeOf(field, value));
    if (typeof part === 'string') narrowings.push(byPiece([field], part, field.collation !== null));
    if (codes.includes(null)) continue;
    if (codes.length === 0) narrowings.push(byRange({ field, ends: [gt ?? gte, lt ?? lte] }));
    else if (equal.length === 0 || keys.length * codes.length <= maxListLength) {
      equal.push(field);
      keys = keys.flatMap((key) => codes.map((code) => `${key}${code}\n`));
    }
  }
  if (filter.$search !== undefined)
    narrowings.push(byPiece(space.search, longestWordOf(filter.$search.text), false));
  const narrowing = narrowings.find((each) => each !== null);
  if (narrowing === undefined && equal.length === 0 && filter.$or !== undefined)
    return filter.$or.flatMap((branch) => placesOf(space, branch, null));
  const [ending, end] = narrowing ?? nothing;
  return [{ equal, ending, keys: keys.map((key) => key + end) }];
}

/** The watches whose places have the same fields, by key. */
interface Table<T> extends Omit<Place, 'keys'> {
  readonly items: Map<string, Set<T>>;
  readonly onlyFields: Watch['onlyFields'];
}

/** Few watches are tested sooner than a long text is looked up. */
const lookupsPerTest = 20;

/** Of one space. */
export class WatchIndex<T> {
  readonly #tables = new Map<string, Table<T>>();

  /** Returns the function that removes the item. */
  add(
    { space, filter, span, onlyFields }: Pick<Watch, 'space' | 'filter' | 'span' | 'onlyFields'>,
    item: T,
  ): () => void {
    const filed = placesOf(space, filter, span).flatMap(({ equal, ending, keys }) => {
      const name = [equal.map((field) => field.name), ending.name, onlyFields].join(';');
      const table = this.#tables.get(name) ?? { equal, ending, onlyFields, items: new Map<string, Set<T>>() };
      this.#tables.set(name, table);
      for (const key of keys) table.items.set(key, (table.items.get(key) ?? new Set<T>()).add(item));
      return keys.map((key) => ({ name, key }));
    });
    return () => filed.forEach(({ name, key }) => this.#remove(name, key, item));
  }

  /** Can visit an item several times. `fields` are those of the `Change`. */
  find(row: Row, fields: Change['fields'], visit: (item: T) => void): void {
    for (const { equal, ending, onlyFields, items } of this.#tables.values()) {
      if (onlyFields !== null && fields?.some((field) => onlyFields.includes(field)) === false) continue;
      const codes = equal.map((field) => codeOf(field, Row.readOrDefault(row, field)));
      const ends = codes.includes(null) ? null : ending.of(row, lookupsPerTest * items.size);
      const key = codes.map((code) => `${code}\n`).join('');
      if (ends === null) for (const all of items.values()) all.forEach(visit);
      else for (const end of ends) items.get(key + end)?.forEach(visit);
    }
  }

  #remove(name: string, key: string, item: T): void {
    const items = this.#tables.get(name)?.items;
    items?.get(key)?.delete(item);
    if (items?.get(key)?.size === 0) items.delete(key);
    if (items?.size === 0) this.#tables.delete(name);
  }
}
