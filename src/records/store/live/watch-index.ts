import { Row } from '../../model/row.js';
import type { Space, SpaceField } from '../../model/space.js';
import type { RowFilter } from '../../query/filter.js';
import { fieldTypeOf, type TypeName } from '../../values/field-types.js';
import { maxListLength } from '../../values/operators.js';
import type { Span, Watch } from './watch.js';

/*
 * Finds the watches that can concern a row, without testing the others. A value has a code: a text that is the same for equal
 * values, and ordered like them. A watch is filed under the codes that its filter wants to be equal, followed by the common
 * beginning of the two ends of a range. So a row finds it by its own codes, and by each beginning of the last one.
 */

const maxCodeLength = 64;
const bits = Buffer.alloc(8);

function codeOfNumber(value: number): string {
  bits.writeDoubleBE(Math.abs(value));
  return value < 0 ? `-${bits.toString('hex')}` : bits.toString('hex');
}

const ofNumber = (value: unknown) => codeOfNumber(Number(value));
const ofText = (value: unknown) => String(value).slice(0, maxCodeLength);

const codesByType: Partial<Record<TypeName, (value: unknown) => string>> = {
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
};

/** Each of these characters is one letter in every version of ICU; others, such as ß, can equal several. */
function ofCollated(value: unknown): string | null {
  if (/^[ -~]*$/.test(String(value))) return ofText(value).toLowerCase();
  const folded = String(value)
    .normalize('NFD')
    .toLowerCase()
    .replace(/[\u0300-\u0333]/g, '')
    .replaceAll('ς', 'σ');
  return /^[ -~α-ωа-я]*$/.test(folded) ? ofText(folded) : null;
}

/** Null if it is not known. The codes of a collation have no order. */
const codeOf = ({ type, collation }: SpaceField, value: unknown): string | null =>
  collation === null ? (codesByType[type]?.(value) ?? null) : ofCollated(value);

interface Place {
  readonly equal: readonly SpaceField[];
  readonly ranged: SpaceField | null;
  readonly keys: readonly string[];
}

function beginningOf({ field, ends }: Span): string {
  if (field.collation !== null || ends.some((end) => end == null)) return '';
  const [one = '', other = ''] = ends.map((end) => codeOf(field, end) ?? '');
  let length = 0;
  while (length < one.length && one[length] === other[length]) length += 1;
  return one.slice(0, length);
}

/** Each row that matches the filter, and is in the span, leads to one of them. */
function placesOf(space: Space, filter: RowFilter, span: Span | null): readonly Place[] {
  const [equal, spans] = [Array.of<SpaceField>(), span === null ? [] : [span]];
  let keys = [''];
  for (const field of space.fields) {
    const conditions = filter[field.name];
    if (conditions === undefined) continue;
    const { eq, in: list, gt, gte, lt, lte } = conditions;
    const { forms = (value) => [value] } = fieldTypeOf(field);
    const codes = [eq ?? list ?? []]
      .flat()
      .flatMap(forms)
      .map((value) => codeOf(field, value));
    if (codes.includes(null)) continue;
    if (codes.length === 0) spans.push({ field, ends: [gt ?? gte, lt ?? lte] });
    else if (equal.length === 0 || keys.length * codes.length <= maxListLength) {
      equal.push(field);
      keys = keys.flatMap((key) => codes.map((code) => `${key}${code}\n`));
    }
  }
  const narrow = spans.find((each) => beginningOf(each) !== '');
  if (narrow !== undefined)
    return [{ equal, ranged: narrow.field, keys: keys.map((key) => key + beginningOf(narrow)) }];
  if (equal.length === 0 && filter.$or !== undefined)
    return filter.$or.flatMap((branch) => placesOf(space, branch, null));
  return [{ equal, ranged: null, keys }];
}

/** The watches whose places have the same fields, by key. */
interface Table<T> extends Omit<Place, 'keys'> {
  readonly items: Map<string, Set<T>>;
}

/** Of one space. */
export class WatchIndex<T> {
  readonly #tables = new Map<string, Table<T>>();

  /** Returns the function that removes the item. */
  add({ space, filter, span }: Pick<Watch, 'space' | 'filter' | 'span'>, item: T): () => void {
    const filed = placesOf(space, filter, span).flatMap(({ equal, ranged, keys }) => {
      const name = [...equal, ranged].map((field) => field?.name).join();
      const table = this.#tables.get(name) ?? { equal, ranged, items: new Map<string, Set<T>>() };
      this.#tables.set(name, table);
      for (const key of keys) table.items.set(key, (table.items.get(key) ?? new Set<T>()).add(item));
      return keys.map((key) => ({ name, key }));
    });
    return () => filed.forEach(({ name, key }) => this.#remove(name, key, item));
  }

  /** Can visit an item several times. */
  find(row: Row, visit: (item: T) => void): void {
    const ownCode = (field: SpaceField) => codeOf(field, Row.readOrDefault(row, field));
    for (const { equal, ranged, items } of this.#tables.values()) {
      const codes = equal.map(ownCode);
      if (codes.includes(null)) {
        for (const all of items.values()) all.forEach(visit);
        continue;
      }
      const key = codes.map((code) => `${code}\n`).join('');
      const last = (ranged && ownCode(ranged)) ?? '';
      for (let length = 0; length <= last.length; length += 1)
        items.get(key + last.slice(0, length))?.forEach(visit);
    }
  }

  #remove(name: string, key: string, item: T): void {
    const items = this.#tables.get(name)?.items;
    items?.get(key)?.delete(item);
    if (items?.get(key)?.size === 0) items.delete(key);
    if (items?.size === 0) this.#tables.delete(name);
  }
}
