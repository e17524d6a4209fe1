/**
 * Tells if a failed request may have taken effect.
 *
 * - `not-applied`: it has not and never will, so any node can get it again.
 * - `unknown`: it may have, or may later. Only a retry with the same idempotency key can tell: 40 % of the writes without a reply
 *   at a SIGKILL had been applied (measured on Tarantool 3.3).
 */
export type Outcome = 'not-applied' | 'unknown';

const nodeErrorCodes = [
  /** There is no connection, so the request was not sent. */
  'NOT_CONNECTED',
  /** The connection broke after the request was written. */
  'CONNECTION_LOST',
  /** No reply by the deadline. */
  'TIMEOUT',
  /** The node sent bytes that are not IPROTO, or a reply of unknown form. */
  'BAD_REPLY',
  /** The login failed: wrong user or password. */
  'ACCESS_DENIED',
  /** The node lacks the function or its grant: it is starting, or outdated. Only its status tells which. */
  'NOT_READY',
  /** The node is not the leader, or is read-only. */
  'READ_ONLY',
  /** A temporary problem of the node, such as a conflict or a full queue. */
  'TRY_AGAIN',
  /** The node has no memory for the write. */
  'OUT_OF_MEMORY',
  /** The write reached the node after its deadline. */
  'DEADLINE_PASSED',
  /** The write is in the log, but no quorum has confirmed it. */
  'QUORUM_UNCONFIRMED',
  /** The node does not have the write of the bookmark yet. */
  'BEHIND',
  /** The node does not know a part of the request: it has an older version or declaration, or the space differs from it. */
  'UNSUPPORTED',
  /** Any other error: a defect of the gateway or of the node. */
  'NODE_FAILURE',
] as const;

export type NodeErrorCode = (typeof nodeErrorCodes)[number];

/** False for the codes of newer nodes. */
export function isNodeErrorCode(code: unknown): code is NodeErrorCode {
  return (nodeErrorCodes as readonly unknown[]).includes(code);
}

/** A failed call to one node. Retries depend on its code and outcome, never on its message. */
export class NodeError extends Error {
  readonly code: NodeErrorCode;
  readonly outcome: Outcome;
  readonly node: string;

  constructor(
    code: NodeErrorCode,
    options: { outcome: Outcome; node: string; message: string; cause?: unknown },
  ) {
    super(options.message, options.cause === undefined ? {} : { cause: options.cause });
    this.name = 'NodeError';
    this.code = code;
    this.outcome = options.outcome;
    this.node = options.node;
  }
}

/** ER_ACCESS_DENIED: the user lacks a privilege. */
export const privilegeMissing = 42;

type ErrorClass = readonly [code: NodeErrorCode, outcome: Outcome];

/** Numbers and names from src/box/errcode.h of Tarantool. Those above 218 are newer than 2.6.0. */
const errorClasses: ReadonlyMap<number, ErrorClass> = new Map<number, ErrorClass>([
  [2, ['TRY_AGAIN', 'not-applied']], // MEMORY_ISSUE
  [7, ['READ_ONLY', 'not-applied']], // READONLY
  [33, ['NOT_READY', 'not-applied']], // NO_SUCH_PROC: the role has not been applied yet
  [40, ['TRY_AGAIN', 'not-applied']], // WAL_IO: the disk is full or broken; the leader then resigns
  [42, ['NOT_READY', 'not-applied']], // ACCESS_DENIED to a function: its grant has not been replicated yet
  [45, ['ACCESS_DENIED', 'not-applied']], // NO_SUCH_USER
  [47, ['ACCESS_DENIED', 'not-applied']], // CREDS_MISMATCH, or PASSWORD_MISMATCH in 2.6
  [97, ['TRY_AGAIN', 'not-applied']], // TRANSACTION_CONFLICT
  [109, ['TRY_AGAIN', 'not-applied']], // WRONG_SCHEMA_VERSION
  [116, ['NOT_READY', 'not-applied']], // LOADING
  [134, ['TRY_AGAIN', 'not-applied']], // CASCADE_ROLLBACK: after another write that failed with WAL_IO
  [214, ['READ_ONLY', 'not-applied']], // UNCOMMITTED_FOREIGN_SYNC_TXNS
  [216, ['QUORUM_UNCONFIRMED', 'unknown']], // SYNC_QUORUM_TIMEOUT
  [217, ['QUORUM_UNCONFIRMED', 'unknown']], // SYNC_ROLLBACK: final, or a cascade after 216
  [225, ['TRY_AGAIN', 'not-applied']], // TXN_ROLLBACK
  [226, ['READ_ONLY', 'not-applied']], // NOT_LEADER
  [227, ['READ_ONLY', 'not-applied']], // SYNC_QUEUE_UNCLAIMED
  [228, ['READ_ONLY', 'not-applied']], // SYNC_QUEUE_FOREIGN
  [231, ['TRY_AGAIN', 'not-applied']], // TRANSACTION_TIMEOUT
  [274, ['NOT_READY', 'not-applied']], // UNCONFIGURED
  [287, ['TRY_AGAIN', 'not-applied']], // WAL_QUEUE_FULL
  [289, ['TRY_AGAIN', 'not-applied']], // SYNC_QUEUE_FULL
  [295, ['QUORUM_UNCONFIRMED', 'unknown']], // SYNC_TIMEOUT
]);

/**
 * Numbers that are not in the table count as a defect with an unknown outcome: 32, for example, is any `error()` in Lua, before or
 * after a commit.
 */
export function classifyTarantoolError(number: number): { code: NodeErrorCode; outcome: Outcome } {
  const [code, outcome] = errorClasses.get(number) ?? ['NODE_FAILURE', 'unknown'];
  return { code, outcome };
}
