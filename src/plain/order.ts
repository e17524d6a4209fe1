/* The order of Tarantool's indexes. SELECT has a start and no end, so the gateway has to compare keys. */
import { compareTimes } from '../records/date-time.js';
import { compareExactly } from '../records/exact-number.js';
import { Extension } from '../tarantool/extensions.js';
import { decodeScalar, type Scalar, type Tuple } from '../tarantool/msgpack.js';

/** A part of an index. */
export interface Part {
  /** The position in a tuple, from 0. */
  readonly field: number;
  readonly type: string;
  /** Its id in `_collation`. */
  readonly collation: number;
  readonly isNullable: boolean;
}

const compareBytes = (a: string | Buffer, b: string | Buffer): number =>
  Buffer.compare(Buffer.from(a), Buffer.from(b));

/** By id: none, `unicode`, `unicode_ci`, `binary`. Tarantool and Node.js both use ICU. */
const collations = [null, 'variant', 'base', null] as const;
const collators: Intl.Collator[] = [];

export const isComparable = ({ collation }: Part): boolean => collation < collations.length;
export const isBinary = ({ collation }: Part): boolean => collations[collation] === null;
export const isUnicodeCi = ({ collation }: Part): boolean => collations[collation] === 'base';

function compareTexts(a: string | Buffer, b: string | Buffer, collation: number): number {
  const sensitivity = collations[collation];
  if (sensitivity == null) return compareBytes(a, b);
  return (collators[collation] ??= new Intl.Collator('en', { sensitivity })).compare(String(a), String(b));
}

/** The order of the types in a part of the type `scalar`. */
const ranks = { null: 0, boolean: 1, decimal: 2, string: 3, varbinary: 4, uuid: 5, datetime: 6 };

function rankOf(value: Scalar, { type }: Part): number {
  if (value === null) return ranks.null;
  if (value instanceof Extension) return ranks[value.type];
  if (typeof value === 'string' || type === 'string') return ranks.string;
  if (typeof value === 'object') return ranks.varbinary;
  return typeof value === 'boolean' ? ranks.boolean : ranks.decimal;
}

const bare = (value: Scalar) => (value instanceof Extension ? value.text : (value ?? 0));
const isText = (value: unknown): value is string | Buffer =>
  typeof value === 'string' || Buffer.isBuffer(value);

export function compareFields(first: Buffer | undefined, second: Buffer | undefined, part: Part): number {
  const [one, other] = [decodeScalar(first), decodeScalar(second)];
  const rank = rankOf(one, part);
  if (rank !== rankOf(other, part)) return rank - rankOf(other, part);
  const [a, b] = [bare(one), bare(other)];
  if (rank === ranks.datetime) return compareTimes(a, b);
  if (rank === ranks.decimal && (isText(a) || isText(b))) return compareExactly(a, b);
  return isText(a) && isText(b) ? compareTexts(a, b, part.collation) : Number(a > b) - Number(a < b);
}

/** The order of a scan. */
export function comparatorOf(
  parts: readonly Part[],
  { descending }: { readonly descending: boolean },
): (a: Tuple, b: Tuple) => number {
  return (a, b) => {
    for (const part of parts) {
      const difference = compareFields(a[part.field], b[part.field], part);
      if (difference !== 0) return descending ? -difference : difference;
    }
    return 0;
  };
}
