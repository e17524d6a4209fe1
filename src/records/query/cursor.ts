import { createHash } from 'node:crypto';
import { BadInputError } from '../../base/errors.js';
import { parseJson } from '../../base/json.js';
import { parseKey, type Key, type Order } from './order.js';

/*
 * A cursor has the key of a row, the order, and a fingerprint of the filter. Unlike an offset, it stays valid when rows are added
 * or removed, including its own row.
 */

/** The list that a cursor belongs to, in either direction. */
export interface CursorScope {
  readonly order: Order;
  readonly filterFingerprint: string;
}

/** A short hash is enough: it detects mistakes, and a forged cursor reveals nothing. */
export function fingerprintOf(filter: object): string {
  return createHash('sha256').update(JSON.stringify(filter)).digest('base64url').slice(0, 8);
}

/** Such as `position,-salary`. The former name of a field is the one that the gateways before and after a release know. */
function labelOf(
  { field, thenBy = [] }: Order,
  nameOf = (of: Order['field']) => of.renamedFrom ?? of.name,
): string {
  return [nameOf(field), ...thenBy.map((next) => (next.isReversed ? '-' : '') + nameOf(next.field))].join();
}

export function encodeCursor(key: Key, { order, filterFingerprint }: CursorScope): string {
  return encodeList([labelOf(order), filterFingerprint, ...key]);
}

/** @throws BadInputError for anything that `encodeCursor` did not make for this list. */
export function decodeCursor(cursor: string, scope: CursorScope, field: 'after' | 'before'): Key {
  const [order, filterFingerprint, ...parts] = decodeList(cursor);
  if (typeof order !== 'string' || typeof filterFingerprint !== 'string') {
    throw new BadInputError(field, 'must be a cursor from edges or pageInfo');
  }
  if (order !== labelOf(scope.order) && order !== labelOf(scope.order, ({ name }) => name))
    throw new BadInputError(field, 'must be a cursor from the same order');
  const key = parseKey(parts, scope.order);
  if (key === null) throw new BadInputError(field, 'must be a cursor from edges or pageInfo');
  if (filterFingerprint !== scope.filterFingerprint) {
    throw new BadInputError(field, 'must be a cursor from the same filter');
  }
  return key;
}

export const encodeList = (list: readonly unknown[]): string =>
  Buffer.from(JSON.stringify(list)).toString('base64url');

/** Empty for anything that `encodeList` did not make. */
export function decodeList(cursor: string): readonly unknown[] {
  const value = parseJson(Buffer.from(cursor, 'base64url').toString());
  return Array.isArray(value) ? value : [];
}
