import { gzip } from 'node:zlib';
import type { FastifyInstance, FastifyReply } from 'fastify';
import Negotiator from 'negotiator';

// The reasons for both: docs/performance.md#compression.
const minLength = 8 * 1024;
const level = 3;

/** Compresses large responses for clients that accept gzip, in the thread pool. Event streams and files are no texts, and pass. */
export function addCompression(app: FastifyInstance): void {
  app.addHook('onSend', ({ headers }, reply, payload, done) => {
    if (typeof payload !== 'string' || payload.length < minLength) return done();
    addVary(reply, 'accept-encoding');
    if (new Negotiator({ headers }).encoding(['gzip', 'identity']) !== 'gzip') return done();
    gzip(payload, { level }, (error, compressed) => {
      // The text is as good a response, and that of a mutation must not be lost.
      if (error !== null) return done();
      void reply.header('content-encoding', 'gzip');
      done(null, compressed);
    });
  });
}

export function addVary(reply: FastifyReply, name: string): void {
  void reply.header('vary', [reply.getHeader('vary') ?? [], name].flat().join(', '));
}
