import { GraphQLError } from 'graphql';
import { BadInputError } from '../../base/errors.js';
import { isNameOfSpace } from '../model/former-names.js';
import type { Space } from '../model/space.js';
import { decodeList, encodeList } from './cursor.js';

/** An entry of the change log of a space. After a restored backup, a number can come again, but not with the same time. */
export interface Position {
  /** Ascends in commit order, with gaps. */
  readonly number: number;
  /** The wall clock of the leader, in microseconds. */
  readonly at: number;
}

export const isSamePosition = (a: Position, b: Position): boolean => a.number === b.number && a.at === b.at;

/** Null for anything but `[number, at]`. */
export function parsePosition(value: unknown): Position | null {
  if (!Array.isArray(value) || value.length !== 2) return null;
  const [number, at] = value;
  return Number.isSafeInteger(number) && number >= 0 && Number.isSafeInteger(at) ? { number, at } : null;
}

/**
 * Of a sharded space, by the name of the shard; a shard that is missing had no buckets at that time. Of a space whose rules have
 * relations, by the name of the related space, and its own as `ownLog`.
 */
export type Positions = ReadonlyMap<string, Position>;

/** Where some logs of a shard ended when a node began a reply, and when it had finished it. */
export interface Stamp {
  readonly first: readonly number[];
  readonly last: readonly number[];
}

/** In a stamp, for a log that is incomplete at the time. */
export const unknownEnd = -1;

export const ownLog = '';

/** The position of a shard whose changes are all new to a subscriber. */
export const beginning: Position = { number: 0, at: 0 };

/** A cursor is the name of the space, and a position for each replica set. It is valid with any filter. */
export function encodeChangesCursor({ name }: Space, position: Position | Positions): string {
  if ('number' in position) return encodeList([name, [position.number, position.at]]);
  const sorted = [...position].toSorted(([a], [b]) => (a < b ? -1 : 1));
  return encodeList([name, ...sorted.map(([shard, { number, at }]) => [number, at, shard])]);
}

/** @throws BadInputError, or CursorExpiredError for several positions without their shards */
export function decodeChangesCursor(space: Space, cursor: string): Position | Positions {
  const [name, ...values] = decodeList(cursor);
  const position = parsePosition(values[0]) ?? parsePositions(values);
  if (!isNameOfSpace(name, space) || position === null) {
    const reason = `must be the changesCursor of a list of ${space.names.many}, or the cursor of one of their changes`;
    throw new BadInputError('after', reason);
  }
  if ('number' in position && values.length > 1) throw new CursorExpiredError();
  return position;
}

function parsePositions(values: readonly unknown[]): Positions | null {
  const positions = new Map<string, Position>();
  for (const value of values) {
    const [number, at, shard] = Array.isArray(value) ? value : [];
    const position = parsePosition([number, at]);
    if (position === null || typeof shard !== 'string') return null;
    positions.set(shard, isSamePosition(position, beginning) ? beginning : position);
  }
  return positions.size === 0 ? null : positions;
}

/** Gateways get `sharding` one after the other, and share cursors meanwhile. @throws CursorExpiredError for several shards */
export function onlyPosition(position: Position | Positions): Position {
  const [only = beginning, ...others] = 'number' in position ? [position] : position.values();
  if (only === beginning || others.length > 0) throw new CursorExpiredError();
  return only;
}

/** Ends a subscription that is to continue with the new declaration. `after` is null if it has no position yet. */
export class DeclarationReplacedError extends Error {
  override readonly name = 'DeclarationReplacedError';
  readonly after: Position | Positions | null;

  constructor(after: Position | Positions | null = null) {
    super('The gateway serves another declaration');
    this.after = after;
  }
}

export class CursorExpiredError extends GraphQLError {
  constructor() {
    super('The changes after this cursor are not available: load the list again, and use its changesCursor', {
      extensions: { code: 'CURSOR_EXPIRED' },
    });
  }
}
