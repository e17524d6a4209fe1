import { LRUCache } from 'lru-cache';
import type { Logger } from 'pino';
import { findOperatorAdvice } from './format-error.js';

/** A missing index can fail thousands of requests in a second, all with the same advice. */
const repeatAfterMs = 60_000;
const maxRememberedLines = 100;

const recentAdviceByLogger = new WeakMap<Logger, LRUCache<string, true>>();

/** Logs the advice that is withheld from the client of a failed request. Does nothing for other errors. */
export function logOperatorAdvice(error: unknown, logger: Logger, request: object): void {
  const advice = findOperatorAdvice(error);
  if (advice === null) return;

  const recentAdvice = recentAdviceByLogger.getOrInsertComputed(
    logger,
    () => new LRUCache({ max: maxRememberedLines, ttl: repeatAfterMs }),
  );
  if (recentAdvice.has(advice)) return;
  recentAdvice.set(advice, true);
  logger.warn({ ...request, isAdvice: true }, `A request has failed: ${advice}`);
}
