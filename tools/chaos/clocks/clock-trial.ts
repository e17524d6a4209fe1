import type { IncomingMessage, ServerResponse } from 'node:http';
import { setTimeout as delay } from 'node:timers/promises';
import { SeededRandom } from '../../testkit/random.js';
import { waitFor } from '../../testkit/wait-for.js';
import { WallClocks } from '../../testkit/wall-clocks.js';
import type { Check } from '../checks/check.js';
import { sendMutation, startTaskProject, type TrialOptions } from '../tasks/task-project.js';
import { checkTimes, holdOperations, listMissingEvents, type TimedEvent } from './holds.js';

/** The host of all gateways that run tasks. */
export const gatewayHost = 'gateways';

const stepsSeconds = [3_600, 86_400, 30 * 86_400] as const;
/** Shorter and longer than the time after which the nodes count a clock again. */
const wrongMs = { min: 2_000, max: 25_000 };
/** A corrected clock takes effect before the next one steps, so that a majority is always right. */
const rightMs = 3_000;
const holdMs = { min: 2_000, max: 15_000 };
const holdPauseMs = 300;
const drainTimeoutMs = 90_000;

/** Steps the clock of one node after another, and that of the gateways, while rows expire and tasks become due. */
export class ClockTrial {
  readonly #options: TrialOptions;
  readonly #clocks: WallClocks;
  readonly #events: TimedEvent[] = [];
  readonly #holdTimesMs: number[] = [];
  #gatewayUrl = '';
  #stepCount = 0;
  #beganMs = 0;

  constructor(options: TrialOptions) {
    this.#options = options;
    this.#clocks = new WallClocks(options.cluster.directory);
  }

  async start(): Promise<void> {
    const project = {
      name: 'holds',
      operations: holdOperations,
      receive: this.#receive.bind(this),
      gatewayCount: 1,
    };
    const [gateway] = await startTaskProject(project, this.#options);
    this.#gatewayUrl = gateway?.url ?? '';
    await waitFor('the schedule runs', () => this.#events.length > 0, { timeoutMs: drainTimeoutMs });
    this.#beganMs = Date.now();
  }

  /** Steps the clocks until `work` settles, and then settles like it. */
  async disturbDuring<T>(work: Promise<T>): Promise<T> {
    const { cluster, seed } = this.#options;
    const ended = new AbortController();
    const { signal } = ended;
    const loops = [
      this.#stepClocks(cluster.names, { random: new SeededRandom(seed), signal }),
      this.#stepClocks([gatewayHost], { random: new SeededRandom(seed + 1), signal }),
      this.#placeHolds(new SeededRandom(seed + 2), signal),
    ];
    try {
      return await work;
    } finally {
      ended.abort();
      await Promise.all(loops);
    }
  }

  /** For a cluster that has recovered: waits for the time of the last hold. */
  async finish(): Promise<Check> {
    const record = { holdTimesMs: this.#holdTimesMs, events: this.#events };
    const isDone = () => listMissingEvents(record).length === 0;
    // The check reports what is left.
    await waitFor('all holds have ended', isDone, { timeoutMs: drainTimeoutMs }).catch(() => {});
    return checkTimes({ ...record, stepCount: this.#stepCount, beganMs: this.#beganMs, endedMs: Date.now() });
  }

  async #stepClocks(
    hosts: readonly string[],
    { random, signal }: { random: SeededRandom; signal: AbortSignal },
  ): Promise<void> {
    while (!signal.aborted) {
      const host = hosts[random.between(0, hosts.length - 1)] ?? '';
      this.#clocks.set(host, random.pick([1, -1]) * random.pick(stepsSeconds));
      // The delay rejects only at the signal.
      await delay(random.between(wrongMs.min, wrongMs.max), undefined, { signal }).catch(() => {});
      this.#clocks.set(host, 0);
      this.#stepCount += 2;
      await delay(rightMs);
    }
  }

  async #placeHolds(random: SeededRandom, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const until = new Date(Date.now() + random.between(holdMs.min, holdMs.max));
      const isAcknowledged = await sendMutation(
        this.#gatewayUrl,
        `placeHold(until: "${until.toISOString()}")`,
      );
      if (isAcknowledged) this.#holdTimesMs.push(until.getTime());
      await delay(holdPauseMs);
    }
  }

  #receive(request: IncomingMessage, response: ServerResponse): void {
    const [, kind = '', dueMs] = (request.url ?? '').split('/');
    this.#events.push({ kind, dueMs: Number(dueMs), receivedMs: Date.now() });
    response.end();
  }
}
