/* The order of Tarantool's indexes. SELECT has a start and no end, so the gateway has to compare keys. */
import { compareExactly } from '../records/values/exact-number.js';
import { Extension, instantOf, isExtension } from '../tarantool/extensions.js';
import { decodeScalar, nil, type Scalar, type Tuple } from '../tarantool/msgpack.js';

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
export const unicodeCi = collations.indexOf('base');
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
const ranks = {
  null: 0,
  boolean: 1,
  nan: 2,
  minusInfinity: 3,
  decimal: 4,
  infinity: 5,
  string: 6,
  varbinary: 7,
  uuid: 8,
  datetime: 9,
};

function rankOf(value: Scalar, { type }: Part): number {
  if (value === null) return ranks.null;
  if (value instanceof Extension) return ranks[value.type];
  if (typeof value === 'string' || type === 'string') return ranks.string;
  if (typeof value === 'object') return ranks.varbinary;
  if (typeof value === 'boolean') return ranks.boolean;
  if (typeof value === 'bigint' || Number.isFinite(value)) return ranks.decimal;
  return Number.isNaN(value) ? ranks.nan : value < 0 ? ranks.minusInfinity : ranks.infinity;
}

const bare = (value: Scalar) => (value instanceof Extension ? value.text : (value ?? 0));
const isText = (value: unknown): value is string | Buffer =>
  typeof value === 'string' || Buffer.isBuffer(value);

export function compareFields(first: Buffer = nil, second: Buffer = nil, part: Part): number {
  // Times come last, and are not decoded.
  if (isExtension(first, 'datetime'))
    return isExtension(second, 'datetime') ? Number(instantOf(first) - instantOf(second)) : 1;
  if (isExtension(second, 'datetime')) return -1;
  const [one, other] = [decodeScalar(first), decodeScalar(second)];
  const rank = rankOf(one, part);
  if (rank !== rankOf(other, part)) return rank - rankOf(other, part);
  const [a, b] = [bare(one), bare(other)];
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
