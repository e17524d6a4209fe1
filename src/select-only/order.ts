import { compareExactly } from '../records/values/exact-number.js';
import { MsgpackExtension, decodeEpochNanoseconds, isExtension } from '../tarantool/msgpack-extensions.js';
import { decodeScalar, nil, type MsgpackScalar, type EncodedTuple } from '../tarantool/msgpack.js';

/* Reproduces the order of Tarantool's indexes. A SELECT has a start key but no end key, so the gateway has to compare keys itself. */

/** One field of an index. */
export interface IndexPart {
  /** The position of the field in a tuple, from 0. */
  readonly field: number;
  readonly type: string;
  /** The id of the collation in the system space `_collation`. */
  readonly collation: number;
  readonly isNullable: boolean;
}

export type TupleComparator = (a: EncodedTuple, b: EncodedTuple) => number;

/** The collations that the gateway can reproduce. All other collations have higher ids. */
export const collationIds = { none: 0, unicode: 1, unicodeCi: 2, binary: 3 };

export const hasKnownCollation = ({ collation }: IndexPart): boolean => collation <= collationIds.binary;

/** True if the part compares strings by their bytes. */
export const hasBinaryOrder = ({ collation }: IndexPart): boolean =>
  collation === collationIds.none || collation === collationIds.binary;

/** True if the part ignores case and accents. */
export const isUnicodeCi = ({ collation }: IndexPart): boolean => collation === collationIds.unicodeCi;

/** The collators by collation id, each created on first use. Tarantool and Node.js both use ICU. */
const collators: Intl.Collator[] = [];

function compareStrings(a: string | Buffer, b: string | Buffer, collation: number): number {
  const isUnicode = collation === collationIds.unicode || collation === collationIds.unicodeCi;
  if (!isUnicode) return Buffer.compare(Buffer.from(a), Buffer.from(b));

  const sensitivity = collation === collationIds.unicodeCi ? 'base' : 'variant';
  collators[collation] ??= new Intl.Collator('en', { sensitivity });
  return collators[collation].compare(String(a), String(b));
}

/** The order among values of different types, which a part of the type `scalar` can mix. `decimal` stands for all finite numbers. */
const typeRanks = {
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

function getTypeRank(value: MsgpackScalar, part: IndexPart): number {
  if (value === null) return typeRanks.null;
  if (value instanceof MsgpackExtension) return typeRanks[value.type];
  // A string that is not valid UTF-8 is decoded as a Buffer, so only the type of the part tells it from binary data.
  if (typeof value === 'string' || part.type === 'string') return typeRanks.string;
  if (typeof value === 'object') return typeRanks.varbinary;
  if (typeof value === 'boolean') return typeRanks.boolean;
  if (typeof value === 'bigint' || Number.isFinite(value)) return typeRanks.decimal;
  if (Number.isNaN(value)) return typeRanks.nan;
  return value < 0 ? typeRanks.minusInfinity : typeRanks.infinity;
}

const isStringOrBytes = (value: unknown): value is string | Buffer =>
  typeof value === 'string' || Buffer.isBuffer(value);

/** Compares two MessagePack values as an index part does. A missing value counts as null. */
export function compareEncodedFields(first: Buffer = nil, second: Buffer = nil, part: IndexPart): number {
  // Times sort after all other types, and are compared without decoding them to strings.
  const isFirstTime = isExtension(first, 'datetime');
  const isSecondTime = isExtension(second, 'datetime');
  if (isFirstTime && isSecondTime)
    return Number(decodeEpochNanoseconds(first) - decodeEpochNanoseconds(second));
  if (isFirstTime) return 1;
  if (isSecondTime) return -1;

  return compareScalars(decodeScalar(first), decodeScalar(second), part);
}

function compareScalars(first: MsgpackScalar, second: MsgpackScalar, part: IndexPart): number {
  const firstRank = getTypeRank(first, part);
  const secondRank = getTypeRank(second, part);
  if (first === null || second === null || firstRank !== secondRank) return firstRank - secondRank;

  // Decimals and UUIDs are MessagePack extensions, and are compared in their string form.
  const a = first instanceof MsgpackExtension ? first.text : first;
  const b = second instanceof MsgpackExtension ? second.text : second;
  const hasDecimalString = firstRank === typeRanks.decimal && (isStringOrBytes(a) || isStringOrBytes(b));
  if (hasDecimalString) return compareExactly(a, b);
  if (isStringOrBytes(a) && isStringOrBytes(b)) return compareStrings(a, b, part.collation);

  // Only numbers and booleans are left.
  const x = typeof a === 'bigint' ? a : Number(a);
  const y = typeof b === 'bigint' ? b : Number(b);
  if (x < y) return -1;
  return x > y ? 1 : 0;
}

/** Creates a comparator that orders tuples by the first of the parts in which they differ. */
export function createTupleComparator(
  parts: readonly IndexPart[],
  { descending }: { readonly descending: boolean },
): TupleComparator {
  return (a, b) => {
    for (const part of parts) {
      const comparison = compareEncodedFields(a[part.field], b[part.field], part);
      if (comparison !== 0) return descending ? -comparison : comparison;
    }
    return 0;
  };
}
