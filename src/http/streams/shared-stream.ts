import type { Identity } from '../../auth/identity.js';
import type { Pipeline } from '../../graphql/pipeline.js';
import { ActiveOperations } from '../active-operations.js';
import { HttpRequestError } from '../operation-request.js';
import type { EventStream } from './event-stream.js';

/** How long a reservation lasts. Clients open their stream immediately. */
const openTimeoutMs = 3_000;

/**
 * A stream of server-sent events that carries the results of several GraphQL operations. The client reserves the stream
 * with one request, and opens it with another; results wait until then. The stream closes if it is not opened in time.
 */
export class SharedStream {
  /** The user or client network that has reserved the stream, and alone may use it. */
  readonly owner: Identity;
  readonly operations = new ActiveOperations();
  readonly #closed = new AbortController();
  readonly #openTimer: NodeJS.Timeout;
  /** Resolves to the response once the client opens the stream, or to null if the stream closes first. */
  readonly #opened: Promise<EventStream | null>;
  #resolveOpened: (stream: EventStream | null) => void = () => {};
  #stream: EventStream | null = null;
  /** The time at which the first of the authentication tokens used with this stream expires. */
  #earliestExpiry = Infinity;

  constructor(owner: Identity) {
    this.owner = owner;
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

  /** Attaches the response that carries the events, and lets waiting results continue. */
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
  closeOnExpiry(identity: Identity, pipeline: Pipeline): void {
    const { expiresAt } = identity;
    if (expiresAt === null || expiresAt >= this.#earliestExpiry) return;
    this.#earliestExpiry = expiresAt;
    pipeline.onExpiry(identity, this.closed, () => this.close());
  }

  /**
   * Registers an operation, and returns a signal that is aborted when the operation is canceled.
   * @throws HttpRequestError if the id is in use
   */
  beginOperation(id: string): AbortSignal {
    if (this.operations.has(id)) {
      throw new HttpRequestError(409, 'BAD_REQUEST', 'An operation with this operationId is in progress');
    }
    return this.operations.open(id);
  }

  /** Sends a result, unless the operation was canceled. Resolves when the next result may be sent. */
  async sendResult(id: string, signal: AbortSignal, resultJson: string): Promise<void> {
    const stream = await this.#opened;
    if (signal.aborted) return;
    await stream?.send('next', `{"id":${JSON.stringify(id)},"payload":${resultJson}}`);
  }

  /** Sends `complete` and removes the operation, unless the operation was canceled. */
  async completeOperation(id: string, signal: AbortSignal): Promise<void> {
    const stream = await this.#opened;
    if (signal.aborted) return;
    void stream?.send('complete', JSON.stringify({ id }));
    this.operations.end(id);
  }
}
