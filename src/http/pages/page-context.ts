import type { FastifyReply, FastifyRequest } from 'fastify';
import type { Clock } from '../../base/clock.js';
import { OperationTracker } from '../../graphql/operation-tracker.js';
import type { ServedApi } from '../../graphql/served-api.js';
import type { RecordContext } from '../../records/context.js';
import { buildOperationSource } from '../operation-request.js';

export interface PageContextOptions {
  readonly api: ServedApi;
  readonly clock: Clock;
}

/** Creates the context in which a route of the pages reads rows as its client. The request does not count as a GraphQL operation. */
export function createPageContext(
  request: FastifyRequest,
  reply: FastifyReply,
  { api, clock }: PageContextOptions,
): RecordContext {
  const closed = new AbortController();
  reply.raw.once('close', () => closed.abort());

  const { identity, id: requestId } = request;
  const tracker = new OperationTracker({ ...identity, requestId, transport: 'http', clock, observers: [] });
  return api.current.pipeline.createContext({
    ...buildOperationSource(request, 'http', closed.signal),
    tracker,
  });
}
