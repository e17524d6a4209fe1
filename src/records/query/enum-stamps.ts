import { createHash } from 'node:crypto';
import { memoize } from '../../base/memoize.js';
import { getRankedField } from '../model/derived.js';
import type { SpaceField } from '../model/space.js';
import type { Order, RowSortKey } from './order.js';

/*
 * A sort key has the position of a value in its ordered enum, which means another value once the enum is reordered. So a cursor has a
 * "stamp" for each such enum: the number of its values, a hash of all values, and a hash of the values up to that of the cursor.
 */

const hashLength = 8;

/** Returns the hashes of the first 0, 1, 2 and more values of an enum. */
const getPrefixHashes = memoize(({ values }: SpaceField): readonly string[] => {
  const hash = createHash('sha256');
  const digest = () => hash.copy().digest('base64url').slice(0, hashLength);
  const hashes = [digest()];
  for (const value of values ?? []) {
    hash.update(JSON.stringify(value));
    hashes.push(digest());
  }
  return hashes;
});

interface RankedValue {
  readonly hashes: readonly string[];
  /** From 1. Null sorts first, and has 0. */
  readonly rank: number;
}

function listRankedValues(key: RowSortKey, { parts }: Order): readonly RankedValue[] {
  const ranked: RankedValue[] = [];
  for (const [position, part] of parts.entries()) {
    const field = getRankedField(part);
    if (field !== undefined) ranked.push({ hashes: getPrefixHashes(field), rank: Number(key[position]) });
  }
  return ranked;
}

export const createEnumStamps = (key: RowSortKey, order: Order): readonly string[] =>
  listRankedValues(key, order).map(({ hashes, rank }) =>
    [hashes.length - 1, hashes.at(-1), hashes[rank]].join('.'),
  );

/** True if the enums of an order are those of the stamps, except for appended values. A cursor can have no stamps. */
export function matchesEnumStamps(stamps: readonly string[], key: RowSortKey, order: Order): boolean {
  return listRankedValues(key, order).every(({ hashes, rank }, index) => {
    const stamp = stamps[index];
    if (stamp === undefined) return true;

    const [count, hashOfAll, hashUpToRank] = stamp.split('.');
    const hashOfAsMany = hashes[Number(count)];
    // During a release, this gateway can lack the appended values that the cursor's gateway has.
    if (hashOfAsMany === undefined) return hashUpToRank !== undefined && hashes[rank] === hashUpToRank;
    return hashOfAsMany === hashOfAll;
  });
}
