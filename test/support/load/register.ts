import { randomUUID } from 'node:crypto';
import { setImmediate } from 'node:timers/promises';
import { systemClock } from '../../../src/base/clock.js';
import { MutationOutcomeUnknownError } from '../../../src/records/model/errors.js';
import { decodeBookmark } from '../../../src/records/query/bookmark.js';
import type { ReadMode } from '../../../src/records/query/read-mode.js';
import type { OpenReplicaSet } from '../../../src/replicaset/open-replica-set.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import type { TestCluster } from '../cluster.js';
import { leaderMode, nodeMode, replicaMode } from '../read-modes.js';
import { openTestReplicaSet } from '../replica-set.js';
import { EmployeeStore, type WrittenEmployee } from './employee-store.js';

/** Longer than any fault in a test, so that no request times out. */
const deadlineMs = 30_000;

/** Number of results by reader, and the stale results. */
export interface RegisterReport {
  readonly answers: ReadonlyMap<string, number>;
  readonly stale: readonly string[];
}

/**
 * One employee whose salary grows by one with each write, and a reader for each read mode with a consistency guarantee. A read
 * must return at least the salary that was acknowledged before it. Readers with a bookmark use that of the last acknowledged
 * write, on a replica and on each node by name.
 */
export class Register {
  readonly #replicaSet: OpenReplicaSet;
  readonly #store: EmployeeStore;
  readonly #answers = new Map<string, number>();
  readonly #stale: string[] = [];
  #id = 0;
  #acknowledged: { salary: number; bookmark: string } = { salary: 0, bookmark: '' };
  #clients: Promise<unknown> = Promise.resolve();
  #stopped = false;

  /** Adds the employee and starts the writer and the readers. */
  static async start(cluster: TestCluster): Promise<Register> {
    const register = new Register(cluster);
    await register.#begin(cluster.names);
    return register;
  }

  private constructor(cluster: TestCluster) {
    this.#replicaSet = openTestReplicaSet(cluster, { maxWaitingRequests: 100 });
    this.#replicaSet.start();
    this.#store = new EmployeeStore(cluster, this.#replicaSet);
  }

  /** Resolves when each reader has `count` more results, except the readers of nodes in `away`. */
  async waitForAnswers(count: number, { away = [] }: { away?: readonly string[] } = {}): Promise<void> {
    const before = new Map(this.#answers);
    const enough = () =>
      [...this.#answers].every(
        ([reader, answers]) => away.includes(reader) || answers >= (before.get(reader) ?? 0) + count,
      );
    await waitFor(`every reader was given ${count} answers`, enough, { timeoutMs: 60_000 });
  }

  /** Stops the clients. Rejects if a request has failed unexpectedly. */
  async stop(): Promise<RegisterReport> {
    this.#stopped = true;
    try {
      await this.#clients;
    } finally {
      await this.#replicaSet.stop();
    }
    return { answers: this.#answers, stale: this.#stale };
  }

  async #begin(nodes: readonly string[]): Promise<void> {
    const added = await this.#store.add(`register ${randomUUID()}`, 0, this.#writeCall());
    this.#id = added.id;
    this.#acknowledge(added);
    this.#clients = Promise.all([
      this.#write(),
      this.#read('leader', () => leaderMode),
      this.#read('linearizable', () => ({ ...leaderMode, assurance: 'linearizable' })),
      this.#read('replica', () => this.#withBookmark(replicaMode)),
      ...nodes.map((name) => this.#read(name, () => this.#withBookmark(nodeMode(name)))),
    ]);
    // Awaited by `stop`; this prevents an unhandled rejection until then.
    this.#clients.catch(() => undefined);
  }

  async #write(): Promise<void> {
    for (let salary = 1; !this.#stopped; salary += 1) {
      try {
        this.#acknowledge(await this.#store.setSalary(this.#id, salary, this.#writeCall()));
      } catch (error) {
        // Whether it was applied does not matter: the next write sets a greater salary.
        if (!(error instanceof MutationOutcomeUnknownError)) throw error;
      }
      await setImmediate();
    }
  }

  async #read(reader: string, mode: () => ReadMode): Promise<void> {
    this.#answers.set(reader, 0);
    while (!this.#stopped) {
      const { salary: floor } = this.#acknowledged;
      const call = { mode: mode(), deadlineAt: systemClock.now() + deadlineMs };
      const seen = await this.#store.salaryOf(this.#id, call).catch((error: unknown) => {
        // A read that names an unavailable node fails without waiting.
        if (call.mode.target.kind === 'node' && Object(error).name === 'ClusterUnavailableError')
          return undefined;
        throw error;
      });
      if (seen !== undefined) {
        if ((seen ?? -1) < floor)
          this.#stale.push(`${reader} was told ${seen} when ${floor} was acknowledged`);
        this.#answers.set(reader, (this.#answers.get(reader) ?? 0) + 1);
      }
      await setImmediate();
    }
  }

  #acknowledge({ salary, bookmark }: WrittenEmployee): void {
    this.#acknowledged = { salary, bookmark };
  }

  #withBookmark(mode: ReadMode): ReadMode {
    return { ...mode, bookmark: decodeBookmark(this.#acknowledged.bookmark, '') };
  }

  #writeCall() {
    return { idempotencyKey: randomUUID(), deadlineAt: systemClock.now() + deadlineMs };
  }
}
