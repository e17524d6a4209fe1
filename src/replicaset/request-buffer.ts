/**
 * Queues requests for which no node is available. Each target (the leader, any replica, or a named node) has its own queue,
 * because targets can wait for different nodes.
 *
 * | state of a queue | meaning | entered when | left when |
 * | --- | --- | --- | --- |
 * | idle | requests pass without queueing | at first; the last resumed request has been answered | a request is queued |
 * | buffering | requests wait for a node | there is no node for a request; the serving node is lost | there is a node |
 * | draining | requests resume, first in, first out; new ones are queued behind them | there is a node | all are answered, or the serving node is lost or replaced |
 *
 * A drain is the gradual release of a queue. Its window, the limit of requests in flight, starts at {@link initialWindow} and grows
 * by one with each answer, as in TCP slow start. So a new leader, whose caches are cold and whose followers are still connecting,
 * does not get thousands of requests at once. A drain belongs to one leader in one term.
 *
 * No wake-up is lost: a request is queued and checked in one synchronous block, and `wake()` follows each change of the nodes.
 */
import type { Clock } from '../base/clock.js';
import { refuseAsOverloaded, StoppingError } from './errors.js';
import type { ReadTarget } from './replica-set.js';
import { WaitList, type GiveUpReason, type WaitLimits } from './wait-list.js';

export interface QueuedRequest extends WaitLimits {
  readonly target: ReadTarget;
  /** Approximate size in memory. */
  readonly bytes: number;
  /** `admitted` if the request was sent or queued before. A full buffer refuses only `new` requests. */
  readonly admission: 'new' | 'admitted';
}

/** A `released` request can be sent now. When its call has settled, the caller must call `answered` to free its place in the window. */
export type WaitResult =
  | { readonly kind: 'released'; readonly answered: () => void }
  | { readonly kind: 'expired' }
  | { readonly kind: 'cancelled' };

/** buffered = waiting + drained + expired + cancelled + aborted. Refused requests were never buffered. */
export interface BufferCounts {
  readonly buffered: number;
  readonly waiting: number;
  readonly waitingBytes: number;
  readonly drained: number;
  readonly expired: number;
  readonly cancelled: number;
  /** The number of requests that were rejected because the gateway was stopping. */
  readonly aborted: number;
  /** The number of requests that were rejected because the buffer was full. */
  readonly refused: number;
}

interface RequestBufferOptions {
  readonly clock: Clock;
  readonly maxRequests: number;
  readonly maxBytes: number;
  /** Returns a label for the node that would serve a target now, or null if no node would. Another label starts a new drain. */
  readonly servingNode: (target: ReadTarget) => string | null;
}

/** The number of requests that a drain releases first. At about 50 µs for a write, a leader finishes them within one round trip. */
export const initialWindow = 8;

interface Waiter extends QueuedRequest {
  readonly resolve: (result: WaitResult) => void;
  readonly reject: (error: Error) => void;
}

interface Drain {
  /** The result of `servingNode` when the drain started. */
  readonly node: string;
  /** The limit of `inFlight`. */
  window: number;
  /** The number of resumed requests that have not been answered yet. */
  inFlight: number;
}

interface Queue {
  readonly target: ReadTarget;
  readonly waiters: WaitList<Waiter>;
  /** Null unless the queue is draining. */
  drain: Drain | null;
}

export class RequestBuffer {
  readonly #options: RequestBufferOptions;
  readonly #queues = new Map<string, Queue>();
  readonly #counts = { buffered: 0, drained: 0, expired: 0, cancelled: 0, aborted: 0, refused: 0 };
  #waiting = 0;
  #waitingBytes = 0;
  #isStopped = false;

  constructor(options: RequestBufferOptions) {
    this.#options = options;
  }

  get counts(): BufferCounts {
    return { ...this.#counts, waiting: this.#waiting, waitingBytes: this.#waitingBytes };
  }

  get waiting(): number {
    return this.#waiting;
  }

  getQueueState(target: ReadTarget): 'idle' | 'buffering' | 'draining' {
    const queue = this.#queues.get(toQueueKey(target));
    if (queue === undefined) return 'idle';
    if (queue.drain !== null) return 'draining';
    return queue.waiters.size > 0 ? 'buffering' : 'idle';
  }

  /**
   * Resolves when the request can be sent, at its deadline, or when its client cancels. Rejects with OverloadedError if the
   * buffer is full and the request is new, and with StoppingError.
   */
  wait(request: QueuedRequest): Promise<WaitResult> {
    if (this.#isStopped) return Promise.reject(new StoppingError('The gateway is stopping'));
    if (request.admission === 'new' && !this.#hasRoomFor(request)) {
      this.#counts.refused += 1;
      return Promise.reject(refuseAsOverloaded('node'));
    }

    return new Promise((resolve, reject) => {
      const queue = this.#getOrCreateQueue(request.target);
      const waiter: Waiter = { ...request, resolve, reject };
      queue.waiters.add(waiter);
      this.#counts.buffered += 1;
      this.#waiting += 1;
      this.#waitingBytes += waiter.bytes;

      if (request.signal?.aborted === true) queue.waiters.giveUp(waiter, 'cancelled');
      else if (request.deadlineAt <= this.#options.clock.now()) queue.waiters.giveUp(waiter, 'expired');
      else this.#resumeWaiters(queue);
    });
  }

  /** Resumes requests for which there is a node now. Must be called whenever the state of the nodes changes. */
  wake(): void {
    for (const queue of this.#queues.values()) this.#resumeWaiters(queue);
  }

  /** Rejects all queued and later requests with StoppingError. */
  stop(): void {
    this.#isStopped = true;
    for (const { waiters } of this.#queues.values()) {
      for (const waiter of waiters) {
        waiters.delete(waiter);
        this.#countEnd(waiter, 'aborted');
        waiter.reject(new StoppingError('The gateway is stopping'));
      }
    }
  }

  #hasRoomFor({ bytes }: QueuedRequest): boolean {
    const { maxRequests, maxBytes } = this.#options;
    return this.#waiting < maxRequests && this.#waitingBytes + bytes <= maxBytes;
  }

  #getOrCreateQueue(target: ReadTarget): Queue {
    const key = toQueueKey(target);
    const existingQueue = this.#queues.get(key);
    if (existingQueue !== undefined) return existingQueue;

    const waiters = new WaitList<Waiter>('node', this.#options.clock, (waiter, kind) => {
      this.#countEnd(waiter, kind);
      waiter.resolve({ kind });
    });
    const queue: Queue = { target, waiters, drain: null };
    this.#queues.set(key, queue);
    return queue;
  }

  #countEnd({ bytes }: Waiter, outcome: GiveUpReason | 'drained' | 'aborted'): void {
    this.#counts[outcome] += 1;
    this.#waiting -= 1;
    this.#waitingBytes -= bytes;
  }

  /** Resumes as many requests as the window allows. Ends the drain when all requests have been answered. */
  #resumeWaiters(queue: Queue): void {
    const drain = this.#updateDrain(queue);
    if (drain === null) return;
    for (const waiter of queue.waiters) {
      if (drain.inFlight >= drain.window) return;
      this.#resume(waiter, queue, drain);
    }
    if (drain.inFlight === 0) queue.drain = null;
  }

  /** Starts a new drain if the serving node has changed. Returns the drain, or null if there is no node or no request. */
  #updateDrain(queue: Queue): Drain | null {
    const node = this.#options.servingNode(queue.target);
    if (queue.drain?.node === node) return queue.drain;

    const canStart = node !== null && queue.waiters.size > 0;
    queue.drain = canStart ? { node, window: initialWindow, inFlight: 0 } : null;
    return queue.drain;
  }

  #resume(waiter: Waiter, queue: Queue, drain: Drain): void {
    queue.waiters.delete(waiter);
    this.#countEnd(waiter, 'drained');
    drain.inFlight += 1;

    const answered = (): void => {
      drain.inFlight -= 1;
      drain.window += 1;
      if (queue.drain === drain) this.#resumeWaiters(queue);
    };
    waiter.resolve({ kind: 'released', answered });
  }
}

const toQueueKey = (target: ReadTarget): string =>
  target.kind === 'node' ? `node ${target.name}` : target.kind;
