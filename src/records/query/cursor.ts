import { createHash } from 'node:crypto';
import { BadInputError } from '../../base/errors.js';
import { parseJson } from '../../base/json.js';
import type { SpaceField } from '../model/space.js';
import { createEnumStamps, matchesEnumStamps } from './enum-stamps.js';
import { parseSortKey, type RowSortKey, type Order } from './order.js';

/*
 * A pagination cursor encodes a label of the list's order, a fingerprint of its filter, and the sort key of a row.
 * Unlike an offset, it stays valid when rows are added or removed, including its own row.
 */

/** Precedes each stamp: those of enum-stamps.ts, and then that of the collations. Decoding Base64 stops at this character. */
const stampSeparator = '=';

/** The list that a cursor belongs to, in either direction. */
export interface CursorScope {
  readonly order: Order;
  readonly filterFingerprint: string;
}

/** Hashes a filter. Eight characters are enough: the hash only detects mistakes, and a forged cursor reveals nothing. */
export function fingerprintFilter(filter: object): string {
  return createHash('sha256').update(JSON.stringify(filter)).digest('base64url').slice(0, 8);
}

/** Cursors use the former name of a renamed field, because gateways from before and after the rename both know it. */
const getStableName = (field: SpaceField): string => field.renamedFrom ?? field.name;
const getPresentName = (field: SpaceField): string => field.name;

/** Returns a label such as `position,-salary`. A minus marks a field that is sorted against the direction of the first. */
function formatOrderLabel(order: Order, getName: (field: SpaceField) => string): string {
  const names = [getName(order.field)];
  for (const { field, isReversed } of order.thenBy ?? []) {
    names.push(isReversed ? `-${getName(field)}` : getName(field));
  }
  return names.join();
}

const isLabelForOrder = (label: string, order: Order): boolean =>
  label === formatOrderLabel(order, getStableName) || label === formatOrderLabel(order, getPresentName);

const collationPrefix = 'c';

/**
 * A release that adds or removes a collation sorts the rows anew, so an earlier cursor would skip or repeat rows. The stamp has a digit for
 * each string of the order that can have a collation. Returns an empty list if there is no such string.
 */
function createCollationStamps({ parts }: Order): readonly string[] {
  const strings = parts.filter(({ type, isKey }) => type === 'string' && !isKey);
  if (strings.length === 0) return [];
  return [collationPrefix + strings.map(({ collation }) => (collation === null ? 0 : 1)).join('')];
}

/** A cursor contains the sort key. Sorting by a long string thus gives long cursors, which a client must send by POST. */
export function encodeCursor(key: RowSortKey, { order, filterFingerprint }: CursorScope): string {
  const list = encodeList([formatOrderLabel(order, getStableName), filterFingerprint, ...key]);
  return [list, ...createEnumStamps(key, order), ...createCollationStamps(order)].join(stampSeparator);
}

/**
 * Returns the sort key in a cursor. `field` names the argument in errors.
 * @throws BadInputError for anything that `encodeCursor` did not make for this list
 */
export function decodeCursor(cursor: string, scope: CursorScope, field: 'after' | 'before'): RowSortKey {
  const [list = '', ...stamps] = cursor.split(stampSeparator);
  const [orderLabel, filterFingerprint, ...keyValues] = decodeList(list);
  if (typeof orderLabel !== 'string' || typeof filterFingerprint !== 'string') {
    throw new BadInputError(field, 'must be a cursor from edges or pageInfo');
  }
  if (!isLabelForOrder(orderLabel, scope.order))
    throw new BadInputError(field, 'must be a cursor from the same order');

  const key = parseSortKey(keyValues, scope.order);
  if (key === null) throw new BadInputError(field, 'must be a cursor from edges or pageInfo');
  if (!matchesEnumStamps(stamps, key, scope.order))
    throw new BadInputError(
      field,
      'must be a cursor from the same order: the values of an enum have changed',
    );
  const collationStamp = stamps.find((stamp) => stamp.startsWith(collationPrefix));
  if (collationStamp !== undefined && !createCollationStamps(scope.order).includes(collationStamp))
    throw new BadInputError(field, 'must be a cursor from the same order: a collation has changed');
  if (filterFingerprint !== scope.filterFingerprint) {
    throw new BadInputError(field, 'must be a cursor from the same filter');
  }
  return key;
}

export const encodeList = (list: readonly unknown[]): string =>
  Buffer.from(JSON.stringify(list)).toString('base64url');

/** The inverse of `encodeList`. Returns an empty list for invalid input. */
export function decodeList(cursor: string): readonly unknown[] {
  const value = parseJson(Buffer.from(cursor, 'base64url').toString());
  return Array.isArray(value) ? value : [];
}
