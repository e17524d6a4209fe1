/**
 * Tells if a failed request may have taken effect.
 *
 * - `not-applied`: the request has had no effect and never will, so it can be sent again to any node.
 * - `unknown`: the request may have taken effect, or may do so later. Only a retry with the same idempotency key can tell:
 *   40 % of the writes without a reply at a SIGKILL had been applied (measured on Tarantool 3.3).
 */
export type FailureOutcome = 'not-applied' | 'unknown';

const nodeErrorCodes = [
  /** There is no connection, so the request was not sent. */
  'NOT_CONNECTED',
  /** The connection broke after the request was written. */
  'CONNECTION_LOST',
  /** No reply by the deadline. */
  'TIMEOUT',
  /** The node sent bytes that are not Tarantool's binary protocol, or a reply of unknown form. */
  'BAD_REPLY',
  /** The login failed: wrong user or password. */
  'ACCESS_DENIED',
  /** The node lacks the function or its grant: it is starting, or outdated. Only its status tells which. */
  'NOT_READY',
  /** The node is not the leader, or is read-only. */
  'READ_ONLY',
  /** A temporary problem of the node, such as a conflict or a full queue. */
  'TRY_AGAIN',
  /** The write could break a unique key or a reference whose index is not built yet. The message is meant for clients. */
  'CONSTRAINT_PENDING',
  /** The write would change a row that the turn of a serializable call holds. The node ends this wait within a second. */
  'TURN_PENDING',
  /** The node has no memory for the write. */
  'OUT_OF_MEMORY',
  /** The write reached the node after its deadline. */
  'DEADLINE_PASSED',
  /** The write is in the write-ahead log, but no quorum has confirmed it. */
  'QUORUM_UNCONFIRMED',
  /** The read must see an earlier write (named by its bookmark), which the node has not replicated yet. */
  'BEHIND',
  /**
   * The node does not know a part of the request: it has older code or an older config.yaml, or a stored space differs from what
   * config.yaml declares.
   */
  'UNSUPPORTED',
  /** A complete release has replaced the rules or permissions of the declaration that the request names. */
  'RULES_REPLACED',
  /** Any other error: a defect of the gateway or of the node. */
  'NODE_FAILURE',
] as const;

export type NodeErrorCode = (typeof nodeErrorCodes)[number];

/** True if this gateway knows the code. A node with a newer version can send other codes. */
export function isNodeErrorCode(code: unknown): code is NodeErrorCode {
  return (nodeErrorCodes as readonly unknown[]).includes(code);
}

/** A failed call to one node. Retries depend on its code and outcome, never on its message. */
export class NodeError extends Error {
  readonly code: NodeErrorCode;
  readonly outcome: FailureOutcome;
  readonly node: string;

  constructor(
    code: NodeErrorCode,
    options: { outcome: FailureOutcome; node: string; message: string; cause?: unknown },
  ) {
    super(options.message, options.cause === undefined ? {} : { cause: options.cause });
    this.name = 'NodeError';
    this.code = code;
    this.outcome = options.outcome;
    this.node = options.node;
  }
}

/** Tarantool's error number ER_ACCESS_DENIED: the user lacks a privilege. */
export const accessDeniedErrorNumber = 42;

interface ErrorClass {
  readonly code: NodeErrorCode;
  readonly outcome: FailureOutcome;
}

/** Classes by error number. Numbers and names are from src/box/errcode.h of Tarantool. Numbers above 218 are newer than 2.6.0. */
const errorClasses: ReadonlyMap<number, ErrorClass> = new Map<number, ErrorClass>([
  [2, { code: 'TRY_AGAIN', outcome: 'not-applied' }], // MEMORY_ISSUE
  [7, { code: 'READ_ONLY', outcome: 'not-applied' }], // READONLY
  [33, { code: 'NOT_READY', outcome: 'not-applied' }], // NO_SUCH_PROC: the Lua application has not started yet
  [40, { code: 'TRY_AGAIN', outcome: 'not-applied' }], // WAL_IO: the disk is full or broken; the leader then resigns
  [42, { code: 'NOT_READY', outcome: 'not-applied' }], // ACCESS_DENIED to a function: its grant has not been replicated yet
  [45, { code: 'ACCESS_DENIED', outcome: 'not-applied' }], // NO_SUCH_USER
  [47, { code: 'ACCESS_DENIED', outcome: 'not-applied' }], // CREDS_MISMATCH, or PASSWORD_MISMATCH in 2.6
  [97, { code: 'TRY_AGAIN', outcome: 'not-applied' }], // TRANSACTION_CONFLICT
  [109, { code: 'TRY_AGAIN', outcome: 'not-applied' }], // WRONG_SCHEMA_VERSION
  [116, { code: 'NOT_READY', outcome: 'not-applied' }], // LOADING
  [134, { code: 'TRY_AGAIN', outcome: 'not-applied' }], // CASCADE_ROLLBACK: after another write that failed with WAL_IO
  [135, { code: 'TRY_AGAIN', outcome: 'not-applied' }], // VY_QUOTA_TIMEOUT
  [214, { code: 'READ_ONLY', outcome: 'not-applied' }], // UNCOMMITTED_FOREIGN_SYNC_TXNS
  [216, { code: 'QUORUM_UNCONFIRMED', outcome: 'unknown' }], // SYNC_QUORUM_TIMEOUT
  [217, { code: 'QUORUM_UNCONFIRMED', outcome: 'unknown' }], // SYNC_ROLLBACK: can be final, or a consequence of error 216
  [225, { code: 'TRY_AGAIN', outcome: 'not-applied' }], // TXN_ROLLBACK
  [226, { code: 'READ_ONLY', outcome: 'not-applied' }], // NOT_LEADER
  [227, { code: 'READ_ONLY', outcome: 'not-applied' }], // SYNC_QUEUE_UNCLAIMED
  [228, { code: 'READ_ONLY', outcome: 'not-applied' }], // SYNC_QUEUE_FOREIGN
  [231, { code: 'TRY_AGAIN', outcome: 'not-applied' }], // TRANSACTION_TIMEOUT
  [274, { code: 'NOT_READY', outcome: 'not-applied' }], // UNCONFIGURED
  [287, { code: 'TRY_AGAIN', outcome: 'not-applied' }], // WAL_QUEUE_FULL
  [289, { code: 'TRY_AGAIN', outcome: 'not-applied' }], // SYNC_QUEUE_FULL
  [295, { code: 'QUORUM_UNCONFIRMED', outcome: 'unknown' }], // SYNC_TIMEOUT
]);

/**
 * Maps an error number of Tarantool to a code and an outcome. An unlisted number counts as a defect with an unknown outcome: 32, for
 * example, is any `error()` in Lua, before or after a commit.
 */
export function classifyTarantoolError(errorNumber: number): ErrorClass {
  return errorClasses.get(errorNumber) ?? { code: 'NODE_FAILURE', outcome: 'unknown' };
}

/**
 * True if Tarantool has ended a fiber that did not yield for a second. A busy machine can cause that, and a repetition finds warm caches.
 * The text counts, because the error can arise outside of the step, where it gets no code.
 */
export const hasExceededSlice = (message: string): boolean => message.includes('fiber slice is exceeded');
