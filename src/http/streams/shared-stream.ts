import type { Identity } from '../../auth/identity.js';
import type { Pipeline } from '../../graphql/pipeline.js';
import { ActiveOperations } from '../active-operations.js';
import { HttpRequestError } from '../operation-request.js';
import type { EventStream } from './event-stream.js';

// As for WebSockets without `connection_init`. Clients open their stream at once.
const openTimeoutMs = 3_000;

/**
 * An event stream for several operations: first reserved, then opened once. Results wait until it is open. It closes if it is not
 * opened in time, and when either side closes it.
 */
export class SharedStream {
  readonly subject: string;
  readonly operations = new ActiveOperations();
  readonly #closed = new AbortController();
  readonly #openTimer: NodeJS.Timeout;
  /** Null if the stream closes before it is open. */
  readonly #opened: Promise<EventStream | null>;
  #resolveOpened: (stream: EventStream | null) => void = () => {};
  #stream: EventStream | null = null;
  #expiresAt = Infinity;

  constructor(subject: string) {
    this.subject = subject;
    this.#opened = new Promise((resolve) => {
      this.#resolveOpened = resolve;
    });
    this.#openTimer = setTimeout(() => this.close(), openTimeoutMs);
  }

  get isOpen(): boolean {
    return this.#stream !== null;
  }

  get closed(): AbortSignal {
    return this.#closed.signal;
  }

  open(stream: EventStream): void {
    clearTimeout(this.#openTimer);
    this.#stream = stream;
    stream.closed.addEventListener('abort', () => this.close(), { once: true });
    this.#resolveOpened(stream);
  }

  close(): void {
    if (this.closed.aborted) return;
    this.#closed.abort();
    clearTimeout(this.#openTimer);
    this.operations.abortAll();
    this.#stream?.end();
    this.#resolveOpened(null);
  }

  /** Closes the stream when its queries and mutations are completed. */
  async drain(): Promise<void> {
    if (this.isOpen) await this.operations.drain();
    this.close();
  }

  /** Closes the stream when the first of the identities that use it expires. The client reconnects with a new token. */
  closeWith(identity: Identity, pipeline: Pipeline): void {
    const { expiresAt } = identity;
    if (expiresAt === null || expiresAt >= this.#expiresAt) return;
    this.#expiresAt = expiresAt;
    pipeline.onExpiry(identity, this.closed, () => this.close());
  }

  /**
   * Begins an operation. The signal is aborted when its client cancels it.
   * @throws HttpRequestError
   */
  begin(id: string): AbortSignal {
    if (this.operations.has(id)) {
      throw new HttpRequestError(409, 'BAD_REQUEST', 'An operation with this operationId is in progress');
    }
    return this.operations.open(id);
  }

  /** Sends a result, which is JSON, unless the signal of the operation is aborted. Resolves when the next one may be sent. */
  async next(id: string, signal: AbortSignal, result: string): Promise<void> {
    const stream = await this.#opened;
    if (!signal.aborted) await stream?.send('next', `{"id":${JSON.stringify(id)},"payload":${result}}`);
  }

  async complete(id: string, signal: AbortSignal): Promise<void> {
    const stream = await this.#opened;
    if (signal.aborted) return;
    void stream?.send('complete', JSON.stringify({ id }));
    this.operations.end(id);
  }
}
