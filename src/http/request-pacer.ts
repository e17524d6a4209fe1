import { getHeapStatistics } from 'node:v8';
import type { FastifyReply, FastifyRequest, HookHandlerDoneFunction } from 'fastify';
import type { Clock } from '../base/clock.js';
import { describeOverload, noteRefusal } from '../base/queues.js';
import { sizePerShard } from '../base/waves.js';
import { GraphQLHttpError } from '../graphql/errors/http-error.js';
import type { ReplicaSetLoad } from '../replicaset/replica-set.js';
import { Throttle } from '../replicaset/throttle.js';
import { getCommonFailedKeys, type Shards } from '../shards/shards.js';
import { ClientAbortSignal } from './client-abort-signal.js';
import { estimateHeapBytes } from './request-size.js';
import { readRetryMarks } from './retry-marks.js';

/** Enough to fill two waves. An iteration of the event loop then takes some tens of milliseconds. */
const startsPerIteration = 2 * sizePerShard;
/** Reading, parsing and validating a body of this size takes about 2 ms. Only one such body starts in an iteration. */
const largeBodyBytes = 2 ** 18;
/** A request needs several iterations, so they must be short while it overtakes a backlog. */
const shortIteration = { maxMs: 4, maxStarts: 8, maxRestMs: 10 };
/** Enough requests in flight to keep the leader of one shard busy. Further requests mostly add to the latency. */
const busyLeaderRequests = 12;
/** How often a backlog that waits for busy leaders is tried again. About the time of a commit. */
const backlogPollMs = 2;
/** A flood of connections delays the next requests by this time at most, or by the duration of the last iteration if that is longer. */
const acceptingMs = 40;
/** More than a gateway serves within the longest wait. */
const maxWaitingRequests = 100_000;
/** The rest of the heap is for the schema, the caches and the requests in progress. */
const waitingHeapShare = 0.25;
/** A short request timeout must not make a harmless burst fail. */
const minWaitLimitMs = 10_000;
/** Without jitter, the requests of a surge would expire and return together, again and again. Our client waits 5 s longer. */
const maxJitterMs = 4_000;

interface PacerOptions {
  readonly clock: Clock;
  readonly requestTimeoutMs: number;
  readonly shards: Pick<Shards<ReplicaSetLoad>, 'all'>;
  /** The default is the limit of V8, which `--max-old-space-size` sets. */
  readonly heapLimitBytes?: number;
}

/**
 * Limits how many HTTP requests start in one iteration of the event loop. If a gateway without spare CPU time started all, they would
 * share that time until all miss their deadlines. With spare time, iterations are short, so any number of requests can be in progress.
 */
export class RequestPacer {
  readonly #options: PacerOptions;
  readonly #throttle: Throttle;
  readonly #largeBodyThrottle: Throttle;
  /** Shared, because thousands of requests can expire in a second, and each new error would record a stack trace. */
  readonly #overloadedError = createOverloadedError();
  /** How many requests start in an iteration that is to stay short. Follows the cost of the requests. */
  #startsPerShortIteration = 1;
  /** After a long iteration, an overtaken backlog rests for as long, so that the requests in progress get short iterations. */
  #restEndsAt = 0;
  readonly #maxWaitingBytes: number;
  #waitingBytes = 0;
  #isReleaseScheduled = false;
  #hasNewConnection = false;
  #pollTimer: NodeJS.Timeout | undefined;

  constructor(options: PacerOptions) {
    this.#options = options;
    this.#maxWaitingBytes =
      waitingHeapShare * (options.heapLimitBytes ?? getHeapStatistics().heap_size_limit);
    this.#throttle = new Throttle({
      name: 'cpu',
      clock: options.clock,
      failedKeys: getCommonFailedKeys(options.shards),
      slots: startsPerIteration,
      hasSpareCapacity: () => this.#hasSpareCapacity(),
      countPassed: () => this.#countPendingRequests(),
    });
    this.#largeBodyThrottle = new Throttle({
      name: 'cpu',
      clock: options.clock,
      failedKeys: getCommonFailedKeys(options.shards),
      slots: 1,
      hasSpareCapacity: () => true,
      countPassed: () => 0,
    });
  }

  /** A hook of Fastify. Calls `done` when the request may start, or with the error OVERLOADED. Drops a request whose client has left. */
  readonly pace = (_request: FastifyRequest, reply: FastifyReply, done: HookHandlerDoneFunction): void => {
    this.#admit(this.#throttle, reply, done);
  };

  /** Like `pace`, but must run before the body is read. Other requests do not wait for the large bodies, which stay in their sockets. */
  readonly paceLargeBody = (
    request: FastifyRequest,
    reply: FastifyReply,
    done: HookHandlerDoneFunction,
  ): void => {
    const isLarge = Number(request.headers['content-length']) >= largeBodyBytes;
    if (isLarge) this.#admit(this.#largeBodyThrottle, reply, done);
    else done();
  };

  #admit(throttle: Throttle, reply: FastifyReply, done: HookHandlerDoneFunction): void {
    this.#scheduleRelease();
    if (throttle.tryAcquire()) return done();

    const bytes = estimateHeapBytes(reply.request);
    if (!this.#hasRoomFor(bytes)) return this.#refuse(done);
    void this.#waitForStart(reply, { throttle, bytes, done });
  }

  /** A request of any size can wait alone. */
  #hasRoomFor(bytes: number): boolean {
    const waitingCount = this.#throttle.waitingCount + this.#largeBodyThrottle.waitingCount;
    if (waitingCount === 0) return true;
    return waitingCount < maxWaitingRequests && this.#waitingBytes + bytes <= this.#maxWaitingBytes;
  }

  #refuse(done: HookHandlerDoneFunction): void {
    noteRefusal('cpu');
    done(this.#overloadedError);
  }

  async #waitForStart(
    { request, raw: response }: FastifyReply,
    { throttle, bytes, done }: { throttle: Throttle; bytes: number; done: HookHandlerDoneFunction },
  ): Promise<void> {
    const { clock, requestTimeoutMs } = this.#options;
    const deadlineAt = clock.now() + Math.max(requestTimeoutMs, minWaitLimitMs) + Math.random() * maxJitterMs;
    const signal = new ClientAbortSignal();
    response.once('close', () => signal.abort());
    this.#waitingBytes += bytes;
    const result = await throttle.acquire({ ...readRetryMarks(request), deadlineAt, signal });
    this.#waitingBytes -= bytes;
    if (result === 'acquired') done();
    if (result === 'expired') this.#refuse(done);
  }

  /**
   * Must be called for each accepted connection. Node.js accepts only one in an iteration, so a busy gateway would leave a surge in the
   * kernel's queue, where nobody can overtake it. Therefore the pacer keeps the iterations short while connections arrive.
   */
  noteConnection(): void {
    this.#hasNewConnection = true;
  }

  /** A backlog that started faster than the leaders commit would move to their queues, and get before the new requests. */
  #hasSpareCapacity(): boolean {
    if (this.#throttle.usedSlots >= this.#startsPerShortIteration) return false;
    if (this.#options.clock.now() < this.#restEndsAt) return false;
    return this.#countPendingRequests() < busyLeaderRequests * this.#options.shards.all.length;
  }

  #countPendingRequests(): number {
    const { shards } = this.#options;
    return shards.all.reduce((sum, { replicaSet }) => sum + replicaSet.pendingRequests, 0);
  }

  #scheduleRelease(): void {
    if (this.#isReleaseScheduled) return;
    this.#isReleaseScheduled = true;
    const { clock } = this.#options;
    const scheduledAt = clock.now();
    setImmediate(() => {
      const now = clock.now();
      const iterationMs = now - scheduledAt;
      this.#adaptShortIterations(iterationMs);
      this.#releaseAfterConnections(now + Math.max(acceptingMs, iterationMs));
    });
  }

  /** Additive increase, multiplicative decrease. Only an iteration that has used its starts shows that there is time for more. */
  #adaptShortIterations(iterationMs: number): void {
    const starts = this.#startsPerShortIteration;
    if (iterationMs > shortIteration.maxMs) {
      this.#startsPerShortIteration = Math.floor(starts / 2);
      this.#restEndsAt = this.#options.clock.now() + Math.min(iterationMs, shortIteration.maxRestMs);
    } else if (this.#throttle.usedSlots >= starts) {
      this.#startsPerShortIteration = Math.min(starts + 1, shortIteration.maxStarts);
    }
  }

  #releaseAfterConnections(latestAt: number): void {
    if (this.#hasNewConnection && this.#options.clock.now() < latestAt) {
      this.#hasNewConnection = false;
      setImmediate(() => this.#releaseAfterConnections(latestAt));
      return;
    }
    this.#isReleaseScheduled = false;
    this.#throttle.release(this.#throttle.usedSlots);
    this.#largeBodyThrottle.release(this.#largeBodyThrottle.usedSlots);
    clearTimeout(this.#pollTimer);
    if (this.#throttle.usedSlots > 0 || this.#largeBodyThrottle.usedSlots > 0) {
      this.#scheduleRelease();
    } else if (this.#throttle.waitingCount > 0) {
      this.#pollTimer = setTimeout(() => this.#scheduleRelease(), backlogPollMs);
    }
  }
}

const createOverloadedError = (): Error =>
  new GraphQLHttpError(
    describeOverload('cpu'),
    { code: 'OVERLOADED', queue: 'cpu' },
    { status: 503, headers: { 'retry-after': '1' } },
  );
