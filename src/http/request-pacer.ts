import type { FastifyReply, FastifyRequest, HookHandlerDoneFunction } from 'fastify';
import type { Clock } from '../base/clock.js';
import { asObject } from '../base/json.js';
import { GraphQLHttpError } from '../graphql/errors/http-error.js';
import { isIdempotencyKey } from '../records/query/idempotency-keys.js';
import { Throttle } from '../replicaset/throttle.js';
import { ClientAbortSignal } from './client-abort-signal.js';

/** Enough to fill two waves (base/waves.ts). An iteration of the event loop then takes some tens of milliseconds. */
const startsPerIteration = 32;
/** A flood of connections delays the next requests by this time at most. */
const maxAcceptingMs = 40;
/** More than a gateway serves within the longest wait. */
const maxWaitingRequests = 100_000;
/** A short request timeout must not make a harmless burst fail. */
const minWaitLimitMs = 10_000;

declare module 'fastify' {
  interface FastifyRequest {
    /** How long the request has waited for its start, if at all. */
    queuedMs?: number;
  }
}

interface PacerOptions {
  readonly clock: Clock;
  readonly requestTimeoutMs: number;
}

/**
 * Limits how many HTTP requests start in one iteration of the event loop. If a gateway without spare CPU time started all, they would
 * share that time until all miss their deadlines. With spare time, iterations are short, so any number of requests can be in progress.
 */
export class RequestPacer {
  readonly #options: PacerOptions;
  readonly #throttle: Throttle;
  #isReleaseScheduled = false;
  #hasNewConnection = false;

  constructor(options: PacerOptions) {
    this.#options = options;
    this.#throttle = new Throttle({ clock: options.clock, slots: startsPerIteration });
  }

  /** A hook of Fastify. Calls `done` when the request may start, or with the error OVERLOADED. Drops a request whose client has left. */
  readonly pace = (_request: FastifyRequest, reply: FastifyReply, done: HookHandlerDoneFunction): void => {
    this.#scheduleRelease();
    if (this.#throttle.tryAcquire()) return done();
    if (this.#throttle.waitingCount >= maxWaitingRequests) return done(createOverloadedError());
    void this.#waitForStart(reply, done);
  };

  async #waitForStart(
    { request, raw: response }: FastifyReply,
    done: HookHandlerDoneFunction,
  ): Promise<void> {
    const { clock, requestTimeoutMs } = this.#options;
    const queuedAt = clock.now();
    const deadlineAt = queuedAt + Math.max(requestTimeoutMs, minWaitLimitMs);
    const signal = new ClientAbortSignal();
    response.once('close', () => signal.abort());
    const result = await this.#throttle.acquire({ key: findIdempotencyKey(request), deadlineAt, signal });
    request.queuedMs = clock.now() - queuedAt;
    if (result === 'acquired') done();
    if (result === 'expired') done(createOverloadedError());
  }

  /**
   * Must be called for each accepted connection. Node.js accepts only one in an iteration, so a busy gateway would leave a surge in the
   * kernel's queue, where nobody can overtake it. Therefore the pacer keeps the iterations short while connections arrive.
   */
  noteConnection(): void {
    this.#hasNewConnection = true;
  }

  #scheduleRelease(): void {
    if (this.#isReleaseScheduled) return;
    this.#isReleaseScheduled = true;
    setImmediate(() => this.#releaseAfterConnections(this.#options.clock.now() + maxAcceptingMs));
  }

  #releaseAfterConnections(latestAt: number): void {
    if (this.#hasNewConnection && this.#options.clock.now() < latestAt) {
      this.#hasNewConnection = false;
      setImmediate(() => this.#releaseAfterConnections(latestAt));
      return;
    }
    this.#isReleaseScheduled = false;
    this.#throttle.release(this.#throttle.usedSlots);
    if (this.#throttle.usedSlots > 0) this.#scheduleRelease();
  }
}

function findIdempotencyKey({ headers, body }: FastifyRequest): string | null {
  const extensions = asObject(asObject(body)['extensions']);
  const key = extensions['idempotencyKey'] ?? headers['idempotency-key'];
  return isIdempotencyKey(key) ? key : null;
}

const createOverloadedError = (): Error =>
  new GraphQLHttpError(
    'The gateway gets more requests than it can serve; this attempt was not applied. Retry later',
    { code: 'OVERLOADED' },
    { status: 503, headers: { 'retry-after': '1' } },
  );
