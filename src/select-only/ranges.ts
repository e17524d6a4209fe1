import type { Space, SpaceField } from '../records/model/space.js';
import type { RowFilter } from '../records/query/filter.js';
import { endOfPrefix } from '../records/values/collation.js';
import { findUsedOperators, maxListLength } from '../records/values/filter-operators.js';
import { encodeValue, nil } from '../tarantool/msgpack.js';
import type { StoredIndex } from './catalog.js';
import { compareFields, isBinary, type Part } from './order.js';
import { toKeyPart } from './wire.js';

export interface Bound {
  readonly value: Buffer;
  readonly isExclusive: boolean;
}

/** Consecutive rows of an index: its first parts equal `prefix`, and the next is within the bounds. */
export interface Range {
  readonly index: StoredIndex;
  readonly prefix: readonly Buffer[];
  readonly low?: Bound | undefined;
  readonly high?: Bound | undefined;
}

interface Conditions {
  readonly part: Part;
  readonly field: SpaceField;
  readonly given: RowFilter[string];
}

/** The ranges of an index that have all matching rows, and possibly others. They are ascending and do not overlap. */
export function rangesOf(
  index: StoredIndex,
  { space, filter }: { space: Space; filter: RowFilter },
): readonly Range[] {
  let prefixes: Buffer[][] = [[]];
  for (const part of index.parts) {
    const field = space.fields[part.field];
    if (field === undefined) break;
    // A null in the index can stand for the default.
    const given = field.default !== null && part.isNullable ? {} : (filter[field.name] ?? {});
    const values = valuesOf({ part, field, given });
    if (values === null || values.length * prefixes.length > maxListLength) {
      if (index.kind === 'hash') return [{ index, prefix: [] }];
      return prefixes.map((prefix) => ({ index, prefix, ...boundsOf({ part, field, given }) }));
    }
    prefixes = prefixes.flatMap((prefix) => values.map((value) => [...prefix, value]));
  }
  return prefixes.map((prefix) => ({ index, prefix }));
}

/** Null if the conditions list no values. */
function valuesOf({ part, field, given }: Conditions): readonly Buffer[] | null {
  if (given['is_null'] === true) return part.isNullable ? [nil] : [];
  const listed = given['eq'] ?? given['in'];
  if (listed === undefined) return null;
  return [listed]
    .flat()
    .flatMap((value) => toKeyPart(value, field) ?? [])
    .toSorted((a, b) => compareFields(a, b, part))
    .filter((value, at, all) => at === 0 || compareFields(value, all[at - 1], part) !== 0);
}

/** No UTF-8 text has the byte that replaces the last one. */
function endOfBytes(prefix: string): Buffer {
  const end = encodeValue(`${prefix}?`);
  end[end.length - 1] = 0xfe;
  return end;
}

function boundsOf({ part, field, given }: Conditions): Pick<Range, 'low' | 'high'> {
  // Without a declared collation, filters compare bytes, whatever the order of the index is.
  if (field.collation === null && !isBinary(part)) return {};
  const start = given['starts_with'];
  if (typeof start === 'string') {
    const end = isBinary(part) ? endOfBytes(start) : encodeValue(endOfPrefix(start));
    return {
      low: { value: encodeValue(start), isExclusive: false },
      high: { value: end, isExclusive: true },
    };
  }
  const bound = (name: 'gt' | 'gte' | 'lt' | 'lte'): Bound | undefined => {
    const value = given[name] === undefined ? undefined : toKeyPart(given[name], field);
    return value && { value, isExclusive: name === 'gt' || name === 'lt' };
  };
  const notNull =
    part.isNullable && findUsedOperators(given).some(({ isNegation }) => !isNegation)
      ? { value: nil, isExclusive: true }
      : undefined;
  return { low: bound('gt') ?? bound('gte') ?? notNull, high: bound('lt') ?? bound('lte') };
}

/** True if the key has all parts of a unique index. Any number of rows can have null. */
export const isUniqueKey = ({ isUnique, parts }: StoredIndex, key: readonly Buffer[]): boolean =>
  isUnique && key.length === parts.length && !key.some((value) => value.equals(nil));

/** An estimate: higher for fewer rows, 0 for the whole index. */
export function narrownessOf([range]: readonly Range[]): number {
  if (range === undefined || isUniqueKey(range.index, range.prefix)) return Number.MAX_SAFE_INTEGER;
  return 3 * range.prefix.length + Number(range.low !== undefined) + Number(range.high !== undefined);
}
