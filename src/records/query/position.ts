import { createHmac, timingSafeEqual } from 'node:crypto';
import { GraphQLError } from 'graphql';
import { z } from 'zod';
import { BadInputError } from '../../base/errors.js';
import { isNameOfSpace } from '../model/former-names.js';
import type { Space } from '../model/space.js';
import { decodeList, encodeList } from './cursor.js';
import type { RuleStamp } from './rule-stamps.js';

/*
 * Each space has a change log on each of its shards. This module has the positions in those logs, and the cursors that encode them, by
 * which a client resumes a subscription.
 */

/**
 * Identifies an entry of a change log. The number alone is not enough: after a backup is restored, a new entry can get
 * the number of a lost entry. The time tells the two entries apart.
 */
export interface ChangeLogPosition {
  /** The number of the entry. Numbers ascend in commit order, with gaps. */
  readonly number: number;
  /** The wall clock of the leader, in microseconds. */
  readonly at: number;
}

export const isSamePosition = (a: ChangeLogPosition, b: ChangeLogPosition): boolean =>
  a.number === b.number && a.at === b.at;

/** Parses the serialized form `[number, at]`. Returns null for anything else. */
export function parsePosition(value: unknown): ChangeLogPosition | null {
  if (!Array.isArray(value) || value.length !== 2) return null;
  const [number, at] = value;
  const isValid = Number.isSafeInteger(number) && number >= 0 && Number.isSafeInteger(at);
  return isValid ? { number, at } : null;
}

/**
 * Positions in several logs. For a sharded space, the keys are shard names; a missing shard held no part of the data at
 * that time. For a space whose access rules depend on other spaces, the keys are the names of those spaces, and
 * `ownLogName`.
 */
export type ChangeLogPositions = ReadonlyMap<string, ChangeLogPosition>;

/** Learns how far a subscription has come. Each call implies that the subscriber has taken all earlier events. */
export interface ProgressListener {
  /** The event with this cursor is next. */
  noteEvent(cursor: string): void;
  /** The subscription has started, or has advanced without an event. `encodeCursor` is valid until the next call of this listener. */
  notePosition(encodeCursor: () => string): void;
}

/**
 * A "stamp" says where the change logs of a shard ended while a node built one reply. Both lists have one entry number for
 * each requested log: `first` as of the start of the reply, and `last` as of its end.
 */
export interface LogEndStamp {
  readonly first: readonly number[];
  readonly last: readonly number[];
}

/** Stands in a stamp for the end of a log that was incomplete at the time. */
export const unknownLogEnd = -1;

/** The key in `ChangeLogPositions` for the log of the subscribed space itself. */
export const ownLogName = '';

/** The key in `ChangeLogPositions` for the time of the rules, if these lead into a space with `expires`. No space or shard has this name. */
export const ruleTimeName = '@';

/** Stores the time of the rules (expiry.ts) like a position, so that it is signed and passed on with the others. */
export const toRuleTimePosition = (timeMs: number): ChangeLogPosition => ({ number: 0, at: 1000 * timeMs });

/** The inverse of `toRuleTimePosition`. */
export const toRuleTime = ({ at }: ChangeLogPosition): number => Math.floor(at / 1000);

/** The position before all entries, for a shard whose changes are all new to a subscriber. Compared with `===`, so never copy it. */
export const logBeginning: ChangeLogPosition = { number: 0, at: 0 };

/** A position that no log has. A cursor with it expires. */
export const lostPosition: ChangeLogPosition = { number: 0, at: 1 };

const isSinglePosition = (position: ChangeLogPosition | ChangeLogPositions): position is ChangeLogPosition =>
  'number' in position;

/** What a cursor has besides its positions. */
export interface CursorSeal {
  readonly stamp: RuleStamp;
  /** See store/changes/cursor-keys.ts. Null leaves the cursor unsigned. */
  readonly secret: string | null;
}

/** The index of the stamp and of the signature in the first position, after its number, time and log. */
const stampIndex = 3;
const signatureIndex = 4;

/** 96 bits. */
const signatureLength = 16;

/** Encodes the name of the space, a position for each log, the stamp of the read rules, and a signature. The cursor is valid with any filter. */
export function encodeChangesCursor(
  { name }: Space,
  position: ChangeLogPosition | ChangeLogPositions,
  { stamp, secret }: CursorSeal,
): string {
  const positions = isSinglePosition(position) ? [[ownLogName, position] as const] : [...position];
  const sortedByName = positions.toSorted(([nameA], [nameB]) => (nameA < nameB ? -1 : 1));
  const entries = sortedByName.map(([logName, { number, at }]): unknown[] => [number, at, logName]);
  const list = [name, ...entries];
  entries[0]?.push([...stamp]);
  if (secret !== null) entries[0]?.push(sign(list, secret));
  return encodeList(list);
}

const sign = (list: readonly unknown[], secret: string): string =>
  createHmac('sha256', secret).update(JSON.stringify(list)).digest('base64url').slice(0, signatureLength);

/** Tells whether `encodeChangesCursor` has made a cursor with this secret. */
export function inspectSignature(cursor: string, secret: string): 'valid' | 'invalid' | 'missing' {
  const [name, firstPosition, ...otherPositions] = decodeList(cursor);
  const items: readonly unknown[] = Array.isArray(firstPosition) ? firstPosition : [];
  const signature = items[signatureIndex];
  if (typeof signature !== 'string') return 'missing';

  const given = Buffer.from(signature);
  const expected = Buffer.from(sign([name, items.slice(0, signatureIndex), ...otherPositions], secret));
  return given.length === expected.length && timingSafeEqual(given, expected) ? 'valid' : 'invalid';
}

/** True if a subscription after this cursor begins with the first entry of some log. Throws like `decodeChangesCursor`. */
export function readsWholeLog(space: Space, cursor: string): boolean {
  const position = decodeChangesCursor(space, cursor);
  return isSinglePosition(position)
    ? space.shardingKey !== null
    : [...position.values()].includes(logBeginning);
}

const stampEntries = z.array(z.tuple([z.string(), z.array(z.string())]));

/** Returns the stamp of the read rules in a cursor. Null for a cursor without a stamp. */
export function decodeRuleStamp(cursor: string): RuleStamp | null {
  const [, firstPosition] = decodeList(cursor);
  const entries = stampEntries.safeParse(Array.isArray(firstPosition) ? firstPosition[stampIndex] : null);
  return entries.success ? new Map(entries.data) : null;
}

/**
 * The inverse of `encodeChangesCursor`.
 * @throws BadInputError if the cursor is malformed, or belongs to another space
 * @throws CursorExpiredError if it has several positions without the names of their logs
 */
export function decodeChangesCursor(space: Space, cursor: string): ChangeLogPosition | ChangeLogPositions {
  const [name, ...values] = decodeList(cursor);
  const position = parsePosition(values[0]) ?? parsePositions(values);
  if (!isNameOfSpace(name, space) || position === null) {
    const reason = `must be the changesCursor of a list of ${space.names.many}, or the cursor of one of their changes`;
    throw new BadInputError('after', reason);
  }
  if (!isSinglePosition(position)) return toSingleIfOwnLog(position);
  if (values.length > 1) throw new CursorExpiredError();
  return position;
}

function toSingleIfOwnLog(positions: ChangeLogPositions): ChangeLogPosition | ChangeLogPositions {
  const ownPosition = positions.get(ownLogName);
  const isOnlyLog = positions.size === 1 && ownPosition !== undefined && ownPosition !== logBeginning;
  return isOnlyLog ? ownPosition : positions;
}

/** Parses a list of `[number, at, logName]`. Returns null if the list is empty or malformed. */
function parsePositions(values: readonly unknown[]): ChangeLogPositions | null {
  const positions = new Map<string, ChangeLogPosition>();
  for (const value of values) {
    const [number, at, logName] = Array.isArray(value) ? value : [];
    const position = parsePosition([number, at]);
    if (position === null || typeof logName !== 'string') return null;
    positions.set(logName, isSamePosition(position, logBeginning) ? logBeginning : position);
  }
  return positions.size === 0 ? null : positions;
}

/**
 * Returns the one position of a cursor, for a space without sharding. The cursor can still name a shard: sharding is
 * enabled on one gateway after the other, and they share cursors meanwhile.
 * @throws CursorExpiredError unless there is exactly one position, other than `logBeginning`
 */
export function requireSinglePosition(position: ChangeLogPosition | ChangeLogPositions): ChangeLogPosition {
  const positions = isSinglePosition(position) ? [position] : [...position.values()];
  const [first] = positions;
  if (first === undefined || first === logBeginning || positions.length > 1) throw new CursorExpiredError();
  return first;
}

/**
 * Ends a subscription because the gateway has switched to a new declaration of its spaces, with which the subscription
 * is to continue.
 */
export class DeclarationReplacedError extends Error {
  override readonly name = 'DeclarationReplacedError';
  /** The position to resume after. Null if the subscription has no position yet. */
  readonly after: ChangeLogPosition | ChangeLogPositions | null;

  constructor(after: ChangeLogPosition | ChangeLogPositions | null = null) {
    super('The gateway serves another declaration');
    this.after = after;
  }
}

/** Replaces `DeclarationReplacedError` above the store: unlike a position, a cursor tells under which rules the subscription has run. */
export class SubscriptionMovedError extends Error {
  override readonly name = 'SubscriptionMovedError';
  /** The cursor to resume after. Null if the subscription has no position yet. */
  readonly cursor: string | null;

  constructor({ after }: DeclarationReplacedError, space: Space, seal: CursorSeal) {
    super('The subscription must continue with another declaration');
    const hasPosition = after !== null && (isSinglePosition(after) || after.size > 0);
    this.cursor = hasPosition ? encodeChangesCursor(space, after, seal) : null;
  }
}

export class CursorExpiredError extends GraphQLError {
  constructor() {
    super('The changes after this cursor are not available: load the list again, and use its changesCursor', {
      extensions: { code: 'CURSOR_EXPIRED' },
    });
  }
}
