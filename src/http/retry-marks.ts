import type { FastifyRequest } from 'fastify';
import { asObject } from '../base/json.js';
import { isIdempotencyKey } from '../records/query/idempotency-keys.js';
import type { ThrottledRequest } from '../replicaset/throttle.js';

/**
 * Returns what tells a retry from a new request, which may overtake a backlog (base/fast-lane.ts). A write repeats its idempotency key.
 * A query has no key, and its URL must stay cacheable, so its retries have the header `Retry-Attempt` with a number from 1.
 * The header needs no proof, because it can only delay its own request.
 */
export function readRetryMarks({
  headers,
  body,
}: FastifyRequest): Pick<ThrottledRequest, 'key' | 'isDeclaredRetry'> {
  const extensions = asObject(asObject(body)['extensions']);
  const key = extensions['idempotencyKey'] ?? headers['idempotency-key'];
  return {
    key: isIdempotencyKey(key) ? key : null,
    isDeclaredRetry: Number(headers['retry-attempt']) > 0,
  };
}
