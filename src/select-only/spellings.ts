/* The spellings of a text that a filter finds, and an index keeps apart. read/spellings.lua does the same with the role. */
import type { SpaceField } from '../records/model/space.js';
import { combined, type Conditions, type RowFilter } from '../records/query/filter.js';
import {
  compareCollated,
  continuationsOf,
  endOfPrefix,
  piecesOf,
  startsWith,
} from '../records/values/collation.js';
import { maxListLength } from '../records/values/filter-operators.js';
import { decodeScalar, encodeValue } from '../tarantool/msgpack.js';
import { rangesOf } from './ranges.js';
import type { TableReader } from './table-reader.js';

type CanStart = (start: string) => Promise<boolean>;

/** The filter that chooses the ranges: it has the spellings that the indexes have. Rejects like the reader. */
export async function withSpellings(reader: TableReader, filter: RowFilter): Promise<RowFilter> {
  const { $and, $or } = filter;
  const inner = (parts: readonly RowFilter[]) =>
    Promise.all(parts.map((part) => withSpellings(reader, part)));
  const fields: Record<string, Conditions> = { ...filter };
  for (const field of reader.table.space.fields) {
    const given = filter[field.name];
    if (field.collation !== null && given !== undefined)
      fields[field.name] = await spelled(given, probeOf(reader, field, { ...fields, [field.name]: {} }));
  }
  return combined(
    { ...($and && { $and: await inner($and) }), ...($or && { $or: await inner($or) }) },
    fields,
  );
}

async function spelled(given: Conditions, canStart: CanStart): Promise<Conditions> {
  const [listed, prefix] = [given['eq'] ?? given['in'], given['starts_with']];
  if (listed !== undefined) {
    const values = await spellingsOf([listed].flat().map(String), canStart);
    return values === null ? {} : { in: values };
  }
  if (typeof prefix !== 'string') return given;
  const starts = await spellingsOf(
    [prefix, ...continuationsOf(prefix).map((char) => prefix + char)],
    canStart,
  );
  if (starts === null) return {};
  const [gte] = starts.toSorted(compareCollated);
  const lt = starts.map(endOfPrefix).toSorted(compareCollated).at(-1);
  return gte === undefined || lt === undefined ? { in: [] } : { gte, lt };
}

/** Null if there are too many. */
async function spellingsOf(texts: readonly string[], canStart: CanStart): Promise<readonly string[] | null> {
  const ofText = async (text: string): Promise<readonly string[] | null> => {
    let found = [''];
    for (const variants of piecesOf(text)) {
      const longer = found.flatMap((start) => variants.map((variant) => start + variant));
      const exist = variants.length === 1 ? null : await Promise.all(longer.map(canStart));
      found = longer.filter((_, at) => exist?.[at] ?? true);
      if (found.length > maxListLength) return null;
    }
    return found;
  };
  const all = await Promise.all(texts.map(ofText));
  return all.every((found) => found !== null) ? all.flat() : null;
}

/** Asks a tree index whose earlier parts the `others` conditions fix. Without one, any start is possible. */
function probeOf(reader: TableReader, field: SpaceField, others: RowFilter): CanStart {
  const { space, indexes } = reader.table;
  const ranges = indexes
    .filter(({ kind }) => kind === 'tree')
    .map((index) => rangesOf(index, { space, filter: others }))
    .find(([range]) => range?.index.parts[range.prefix.length]?.field === field.index);
  return async (start) => {
    for (const { index, prefix } of ranges ?? []) {
      const key = [...prefix, encodeValue(start)];
      const { tuples } = await reader.select({ index: index.id, iterator: 'GE', key }, 1);
      const text = decodeScalar(tuples[0]?.[field.index]);
      if (typeof text === 'string' && startsWith(text, start)) return true;
    }
    return ranges === undefined;
  };
}
