import type { Clock } from '../../base/clock.js';
import { runInSlices, type SlicedWork } from '../../base/slices.js';
import { CancelledError } from '../../replicaset/errors.js';
import { WaitList, type WaitLimits } from '../../replicaset/wait-list.js';

/** An introspection is charged only when its size is known, so the rate limit alone does not bound the queue. */
const maxBuilds = 1_000;

interface Request<Result> {
  /** Requests with the same key share one result. Null shares nothing. */
  readonly key: string | null;
  readonly work: SlicedWork<Result>;
}

interface Build<Result> extends Request<Result> {
  readonly waiters: Set<Waiter<Result>>;
}

interface Waiter<Result> extends WaitLimits {
  readonly build: Build<Result>;
  readonly resolve: (result: Result | null) => void;
  readonly reject: (error: unknown) => void;
}

/** Builds one response at a time, in the order of arrival, and only while a request waits for it. */
export class BuildQueue<Result> {
  /** By their keys, or by their work if they have none. The first build is running. */
  readonly #builds = new Map<unknown, Build<Result>>();
  /** The requests whose builds have not begun. A build that has begun takes as long as it needs, or a large schema could never be read. */
  readonly #waitList: WaitList<Waiter<Result>>;
  #running: Build<Result> | null = null;

  constructor(clock: Clock) {
    this.#waitList = new WaitList('introspection', clock, (waiter, reason) => {
      const { build } = waiter;
      build.waiters.delete(waiter);
      if (build.waiters.size === 0) this.#builds.delete(getBuildKey(build));
      if (reason === 'expired') waiter.resolve(null);
      else waiter.reject(createCancelledError());
    });
  }

  /**
   * Resolves to null if the queue is full, or if the build has not begun by the deadline. Rejects like the work, or with CancelledError if
   * the client leaves.
   */
  async run(request: Request<Result>, { deadlineAt, signal }: WaitLimits): Promise<Result | null> {
    if (signal?.aborted === true) throw createCancelledError();
    const known = this.#builds.get(getBuildKey(request));
    if (known === undefined && this.#builds.size >= maxBuilds) return null;

    const build = known ?? { ...request, waiters: new Set() };
    this.#builds.set(getBuildKey(build), build);
    const { promise, resolve, reject } = Promise.withResolvers<Result | null>();
    const waiter = { build, deadlineAt, signal, resolve, reject };
    build.waiters.add(waiter);
    if (build !== this.#running) this.#waitList.add(waiter);
    if (this.#running === null) void this.#runBuilds();
    return promise;
  }

  /** Never rejects. The loop also finds the builds that arrive meanwhile. */
  async #runBuilds(): Promise<void> {
    for (const [key, build] of this.#builds) {
      this.#running = build;
      for (const waiter of build.waiters) this.#waitList.delete(waiter);
      try {
        const result = await runInSlices(this.#workWhileWanted(build));
        for (const { resolve } of build.waiters) resolve(result);
      } catch (error) {
        for (const { reject } of build.waiters) reject(error);
      }
      this.#builds.delete(key);
    }
    this.#running = null;
  }

  /** A shared build outlasts its clients as long as no other build waits: a client that has timed out then finds the result when it retries. */
  *#workWhileWanted({ key, work, waiters }: Build<Result>): SlicedWork<Result> {
    for (;;) {
      const mayOutlastClients = key !== null && this.#builds.size === 1;
      if (!mayOutlastClients && haveAllLeft(waiters)) throw createCancelledError();
      const step = work.next();
      if (step.done === true) return step.value;
      yield;
    }
  }
}

const getBuildKey = ({ key, work }: Request<unknown>): unknown => key ?? work;

function haveAllLeft(waiters: Iterable<WaitLimits>): boolean {
  for (const { signal } of waiters) if (signal?.aborted !== true) return false;
  return true;
}

const createCancelledError = (): Error => new CancelledError('The client disconnected');
