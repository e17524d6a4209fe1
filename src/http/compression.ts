import { once } from 'node:events';
import type { IncomingHttpHeaders } from 'node:http';
import { constants, createGzip, gzip } from 'node:zlib';
import type { FastifyInstance, FastifyReply } from 'fastify';
import Negotiator from 'negotiator';

// Any compression costs 0.2 ms, so small responses are not compressed. Level 3 shrinks a list from 222 to 50 kB in 2.6 ms,
// and level 6 takes twice as long for 47 kB.
const minLengthToCompress = 8 * 1024;
const gzipLevel = 3;

/** The buffers that may be compressed, each with its compressed form as soon as a client has asked for that. */
const compressedBuffers = new WeakMap<Buffer, Promise<Buffer | null> | null>();

/** Marks a buffer as text that may be compressed. It is compressed once, however often it is sent, and so must never change. */
export function allowCompression(text: Buffer): Buffer {
  if (!compressedBuffers.has(text)) compressedBuffers.set(text, null);
  return text;
}

/**
 * Compresses large responses for clients that accept gzip, in the thread pool. Only strings and marked buffers are compressed, so
 * event streams and files pass unchanged.
 */
export function addCompression(app: FastifyInstance): void {
  app.addHook('onSend', ({ headers }, reply, payload, done) => {
    if (!isText(payload) || payload.length < minLengthToCompress) return done();
    addVary(reply, 'accept-encoding');
    if (!acceptsGzip(headers)) return done();

    const send = (compressed: Buffer | null): void => {
      // If compression fails, send the uncompressed payload: the result of a mutation must not be lost.
      if (compressed === null) return done();
      void reply.header('content-encoding', 'gzip');
      done(null, compressed);
    };
    void compressOnce(payload).then(send);
  });
}

const isText = (payload: unknown): payload is string | Buffer =>
  typeof payload === 'string' || (Buffer.isBuffer(payload) && compressedBuffers.has(payload));

function compressOnce(text: string | Buffer): Promise<Buffer | null> {
  if (typeof text === 'string') return compress(text);

  const compressing = compressedBuffers.get(text) ?? compress(text);
  compressedBuffers.set(text, compressing);
  return compressing;
}

/** Resolves to null if compression fails. */
const compress = (text: string | Buffer): Promise<Buffer | null> =>
  new Promise((resolve) => {
    gzip(text, { level: gzipLevel }, (error, compressed) => resolve(error === null ? compressed : null));
  });

export const acceptsGzip = (headers: IncomingHttpHeaders): boolean =>
  new Negotiator({ headers }).encoding(['gzip', 'identity']) === 'gzip';

/** Compresses a response part by part. A client can decompress each part when it arrives, even if the rest never follows. */
export class GzipEncoder {
  readonly #stream = createGzip({ level: gzipLevel, flush: constants.Z_SYNC_FLUSH });
  readonly #output: Buffer[] = [];

  constructor() {
    this.#stream.on('data', (bytes: Buffer) => this.#output.push(bytes));
    // An error without a listener would crash the process. `encode` gets the error through the callback of `write`.
    this.#stream.on('error', () => {});
  }

  /** Resolves to the compressed bytes of the next part. */
  async encode(part: string | Uint8Array): Promise<Buffer> {
    await new Promise<void>((resolve, reject) => {
      this.#stream.write(part, (error) => (error == null ? resolve() : reject(error)));
    });
    return this.#takeOutput();
  }

  /** Resolves to the last bytes, which tell the client that the response is complete. */
  async finish(): Promise<Buffer> {
    this.#stream.end();
    await once(this.#stream, 'end');
    return this.#takeOutput();
  }

  close(): void {
    this.#stream.destroy();
  }

  /** Removes and returns the compressed bytes that have accumulated. */
  #takeOutput(): Buffer {
    return Buffer.concat(this.#output.splice(0));
  }
}

/** Appends a header name to the `Vary` header of a response. */
export function addVary(reply: FastifyReply, name: string): void {
  const currentNames = reply.getHeader('vary') ?? [];
  const allNames = [currentNames, name].flat();
  void reply.header('vary', allNames.join(', '));
}
