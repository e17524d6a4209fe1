import { createHash } from 'node:crypto';
import { OperationTypeNode } from 'graphql';
import type { Logger } from 'pino';
import type { Clock } from '../base/clock.js';
import { withDeprecatedKeys } from '../base/deprecated-names.js';
import { kindOf } from '../base/operation-kind.js';
import type { ObservedOperation, OperationObserver, OperationResult } from './operation-observer.js';

interface OperationLogOptions {
  readonly logger: Logger;
  readonly clock: Clock;
  /** Queries and mutations that take this long are logged; 0 for none. */
  readonly slowMs: number;
}

/** In an outage, thousands of operations fail alike. The metrics count all of them. */
const maxLinesPerSecond = 20;
/** A limit of their own: scans can go on all day, and must not suppress failures. */
const maxReadsPerSecond = 5;
/** Ten calls of a node for one page, and below the budget at which a filter is refused. */
const minScannedRows = 5_000;
/** Clients choose the names of their operations. */
const maxNameLength = 100;

/** Errors that the operator has to fix, not the client. */
const serviceErrors: ReadonlySet<string> = new Set([
  'CLUSTER_UNAVAILABLE',
  'DEADLINE_EXCEEDED',
  'INTERNAL_SERVER_ERROR',
  'OUTCOME_UNKNOWN',
  'OVERLOADED',
]);

/**
 * Logs operations that failed because of the service, slow ones, and expensive reads, up to a number of lines per second; all others at the
 * level `debug`. Never logs documents or variables: they can contain personal data.
 */
export function logOperations({ logger, clock, slowMs }: OperationLogOptions): OperationObserver {
  const slowAfterMs = slowMs === 0 ? Infinity : slowMs;
  const limitedTo = (linesPerSecond: number) => {
    const limiter = new LogRateLimiter(clock, linesPerSecond);
    return (level: 'info' | 'warn', details: () => object, message: string): void => {
      if (!logger.isLevelEnabled(level)) return;
      const suppressed = limiter.take();
      if (suppressed === null) return;
      logger[level]({ ...details(), ...(suppressed > 0 && withDeprecatedKeys({ suppressed })) }, message);
    };
  };
  const [write, writeRead] = [limitedTo(maxLinesPerSecond), limitedTo(maxReadsPerSecond)];

  return {
    readEnded(operation, read, durationMs) {
      if (slowMs === 0 || (durationMs < slowMs && read.rowsExamined < minScannedRows)) return;
      const details = () => ({
        ...describeOperation(operation),
        ...read.describe(),
        durationMs: Math.round(durationMs),
      });
      writeRead('info', details, 'Expensive read');
    },
    eventSent(operation, codes) {
      if (codes.some((code) => serviceErrors.has(code)))
        write('warn', () => ({ ...describeOperation(operation), codes }), 'Subscription event failed');
    },
    completed(operation, result) {
      const { codes, durationMs } = result;
      const details = () => ({ ...describeOperation(operation), ...describeResult(result) });
      if (codes.some((code) => serviceErrors.has(code))) write('warn', details, 'Operation failed');
      else if (durationMs >= slowAfterMs && !isSubscription(operation))
        write('info', details, 'Slow operation');
      else if (logger.isLevelEnabled('debug')) logger.debug(details(), 'Operation completed');
    },
  };
}

/** The log fields that identify an operation. */
export function describeOperation(operation: ObservedOperation): object {
  const { requestId, transport, definition, text, subject } = operation;
  return {
    requestId,
    transport,
    subject,
    kind: definition?.operation ?? null,
    operation: definition?.name?.value.slice(0, maxNameLength) ?? null,
    // The same hash as in persisted queries.
    documentHash: text === null ? null : createHash('sha256').update(text).digest('hex'),
  };
}

const describeResult = ({ durationMs, codes }: OperationResult): object => ({
  durationMs: Math.round(durationMs * 10) / 10,
  codes,
});

const isSubscription = ({ definition }: ObservedOperation): boolean =>
  definition !== null && kindOf(definition) === OperationTypeNode.SUBSCRIPTION;

/** Limits log lines per second and counts the suppressed ones. */
class LogRateLimiter {
  readonly #clock: Clock;
  readonly #max: number;
  #second = 0;
  #written = 0;
  #suppressed = 0;

  constructor(clock: Clock, max: number) {
    this.#max = max;
    this.#clock = clock;
  }

  /** Returns how many lines were suppressed since the last one; null if this one must be, too. */
  take(): number | null {
    const second = Math.floor(this.#clock.now() / 1_000);
    if (second !== this.#second) {
      this.#second = second;
      this.#written = 0;
    }
    if (this.#written >= this.#max) {
      this.#suppressed++;
      return null;
    }
    this.#written++;
    const suppressed = this.#suppressed;
    this.#suppressed = 0;
    return suppressed;
  }
}
