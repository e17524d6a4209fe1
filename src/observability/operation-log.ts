import { createHash } from 'node:crypto';
import { OperationTypeNode } from 'graphql';
import type { Logger } from 'pino';
import type { Clock } from '../base/clock.js';
import { getOperationKind } from '../base/operation-kind.js';
import type { ObservedOperation, OperationObserver, OperationResult } from './operation-observer.js';

interface OperationLogOptions {
  readonly logger: Logger;
  readonly clock: Clock;
  /** Queries and mutations that take this long are logged; 0 turns off the lines for slow operations and expensive reads. */
  readonly slowMs: number;
}

/** Limits the log in an outage, when thousands of operations fail in the same way. The metrics still count every failure. */
const maxOperationLinesPerSecond = 20;
/** Expensive reads have a separate limit: they can go on all day, and must not suppress the lines about failures. */
const maxReadLinesPerSecond = 5;
/** A read that examines this many rows is expensive, however fast it is: it takes a node several milliseconds. */
const expensiveReadRows = 5_000;
/** Each request needs some time until its operation begins. */
const minLoggedQueueMs = 50;
/** Clients choose the names of their operations, so names are truncated. */
const maxNameLength = 100;

const conflictMessage =
  'Other writes kept changing the rows that custom code reads. Make the code faster, write with increment, or use fewer fields: copying or returning a row uses all of them';

/** Errors that the operator has to fix, not the client. */
const serviceErrors: ReadonlySet<string> = new Set([
  'CLUSTER_UNAVAILABLE',
  'DEADLINE_EXCEEDED',
  'INTERNAL_SERVER_ERROR',
  'OUTCOME_UNKNOWN',
  'OVERLOADED',
]);

/**
 * Returns an observer that logs GraphQL operations that were slow or failed because of the service, and expensive database reads,
 * up to a number of lines per second. All other operations are logged at the level `debug`.
 * It never logs documents or variables: they can contain personal data.
 */
export function logOperations({ logger, clock, slowMs }: OperationLogOptions): OperationObserver {
  const logsSlowOperations = slowMs !== 0;
  const logOperation = createRateLimitedLog(logger, new LogRateLimiter(clock, maxOperationLinesPerSecond));
  const logRead = createRateLimitedLog(logger, new LogRateLimiter(clock, maxReadLinesPerSecond));

  return {
    readEnded(operation, read, durationMs) {
      const isCheap = durationMs < slowMs && read.rowsExamined < expensiveReadRows;
      if (!logsSlowOperations || isCheap) return;

      const buildDetails = () => ({
        ...describeOperation(operation),
        ...read.describe(),
        durationMs: Math.round(durationMs),
      });
      logRead('info', buildDetails, 'Expensive read');
    },

    conflicted(operation, { name, space, outcome }) {
      if (outcome !== 'failed') return;
      const buildDetails = () => ({
        ...describeOperation(operation),
        customOperation: name,
        space,
        ...operation.contention?.describe(),
      });
      logOperation('warn', buildDetails, conflictMessage);
    },

    eventSent(operation, codes) {
      if (!hasServiceError(codes)) return;
      logOperation('warn', () => ({ ...describeOperation(operation), codes }), 'Subscription event failed');
    },

    completed(operation, result) {
      const buildDetails = () => ({ ...describeOperation(operation), ...describeResult(operation, result) });
      const isSlow = logsSlowOperations && result.durationMs >= slowMs;
      const hasRouteFailed = operation.route != null && operation.route.status >= 500;
      if (hasServiceError(result.codes) || hasRouteFailed) {
        logOperation('warn', buildDetails, 'Operation failed');
      } else if (isSlow && !isSubscription(operation)) {
        logOperation('info', buildDetails, 'Slow operation');
      } else if (logger.isLevelEnabled('debug')) {
        logger.debug(buildDetails(), 'Operation completed');
      }
    },
  };
}

const hasServiceError = (codes: readonly string[]): boolean => codes.some((code) => serviceErrors.has(code));

/** Returns a function that logs a line if the limiter allows it. The details are built only for a line that is written. */
function createRateLimitedLog(logger: Logger, limiter: LogRateLimiter) {
  return (level: 'info' | 'warn', buildDetails: () => object, message: string): void => {
    if (!logger.isLevelEnabled(level)) return;
    if (!limiter.tryAdmitLine()) return;

    const suppressed = limiter.takeSuppressedCount();
    const suppressionDetails = suppressed > 0 ? { suppressed } : {};
    logger[level]({ ...buildDetails(), ...suppressionDetails }, message);
  };
}

/** Returns the log fields that identify an operation. */
export function describeOperation(operation: ObservedOperation): object {
  const { requestId, transport, definition, text, subject, route } = operation;
  if (route != null) {
    const { name, method, status } = route;
    return {
      requestId,
      transport,
      subject,
      kind: 'route',
      operation: name,
      method,
      ...(status !== 0 && { status }),
    };
  }
  return {
    requestId,
    transport,
    subject,
    kind: definition?.operation ?? null,
    operation: definition?.name?.value.slice(0, maxNameLength) ?? null,
    // Persisted queries are also identified by SHA-256, so a logged hash can be looked up among them.
    documentHash: text === null ? null : createHash('sha256').update(text).digest('hex'),
  };
}

const describeResult = (
  { queuedMs, contention }: ObservedOperation,
  { durationMs, codes }: OperationResult,
): object => ({
  durationMs: Math.round(durationMs * 10) / 10,
  ...(queuedMs >= minLoggedQueueMs && { beforeStartMs: Math.round(queuedMs) }),
  ...contention?.describe(),
  codes,
});

const isSubscription = ({ definition }: ObservedOperation): boolean =>
  definition !== null && getOperationKind(definition) === OperationTypeNode.SUBSCRIPTION;

/** Limits log lines per second and counts the suppressed ones. */
class LogRateLimiter {
  readonly #clock: Clock;
  readonly #linesPerSecond: number;
  #currentSecond = 0;
  #writtenThisSecond = 0;
  #suppressed = 0;

  constructor(clock: Clock, linesPerSecond: number) {
    this.#linesPerSecond = linesPerSecond;
    this.#clock = clock;
  }

  /** True if another line may be written in this second. Counts the line as written or as suppressed. */
  tryAdmitLine(): boolean {
    const second = Math.floor(this.#clock.now() / 1_000);
    if (second !== this.#currentSecond) {
      this.#currentSecond = second;
      this.#writtenThisSecond = 0;
    }
    if (this.#writtenThisSecond >= this.#linesPerSecond) {
      this.#suppressed++;
      return false;
    }
    this.#writtenThisSecond++;
    return true;
  }

  /** Returns the number of suppressed lines, and resets it. */
  takeSuppressedCount(): number {
    const suppressed = this.#suppressed;
    this.#suppressed = 0;
    return suppressed;
  }
}
