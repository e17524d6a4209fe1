import type { FastifyInstance } from 'fastify';
import { decideWritableShare, type ObservedShards } from '../shards/observed-shards.js';

interface WriteStatusOptions {
  readonly shards: ObservedShards;
  /** True if the nodes refuse this gateway, because it has missed a release. */
  readonly isOutdated: () => boolean;
}

/**
 * Adds the route that tells the pages whether `all`, `some` or `none` of the rows can be written now. Like `/readyz`, it needs no
 * token, and reads memory only. Its status is always 200, because browsers log a 503 as an error, and proxies count it as a failure.
 */
export function addWriteStatusRoute(app: FastifyInstance, { shards, isOutdated }: WriteStatusOptions): void {
  app.get('/write-status.json', async (_request, reply) => {
    void reply.header('cache-control', 'no-store');
    return { writable: isOutdated() ? 'none' : decideWritableShare(shards) };
  });
}
