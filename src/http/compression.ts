import { once } from 'node:events';
import type { IncomingHttpHeaders } from 'node:http';
import { constants, createGzip, gzip } from 'node:zlib';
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
    if (!acceptsGzip(headers)) return done();
    gzip(payload, { level }, (error, compressed) => {
      // The text is as good a response, and that of a mutation must not be lost.
      if (error !== null) return done();
      void reply.header('content-encoding', 'gzip');
      done(null, compressed);
    });
  });
}

export const acceptsGzip = (headers: IncomingHttpHeaders): boolean =>
  new Negotiator({ headers }).encoding(['gzip', 'identity']) === 'gzip';

/** Compresses a response part by part. A client can decompress each part when it arrives, also if the response is cut after it. */
export class GzipEncoder {
  readonly #stream = createGzip({ level, flush: constants.Z_SYNC_FLUSH });
  readonly #output: Buffer[] = [];

  constructor() {
    this.#stream.on('data', (bytes: Buffer) => this.#output.push(bytes));
    // The callback of `write` gets the error, too.
    this.#stream.on('error', () => {});
  }

  async encode(part: string | Uint8Array): Promise<Buffer> {
    await new Promise<void>((resolve, reject) => {
      this.#stream.write(part, (error) => (error == null ? resolve() : reject(error)));
    });
    return Buffer.concat(this.#output.splice(0));
  }

  /** Resolves to the last bytes, which tell the client that the response is complete. */
  async finish(): Promise<Buffer> {
    await once(this.#stream.end(), 'end');
    return Buffer.concat(this.#output.splice(0));
  }

  close(): void {
    this.#stream.destroy();
  }
}

export function addVary(reply: FastifyReply, name: string): void {
  void reply.header('vary', [reply.getHeader('vary') ?? [], name].flat().join(', '));
}
