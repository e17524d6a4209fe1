import { randomUUID } from 'node:crypto';
import type { EmployeesApi } from '../../testkit/employees-api.js';
import { Traffic } from '../../testkit/traffic.js';
import type { Check } from '../checks/check.js';

const rowCount = 100;
const saturatingClients = 32;
const saturationMs = 2_000;
/** The best round counts, because the first ones warm up the compilers. */
const saturationRounds = 6;
/** A failover takes few milliseconds, so a longer tick would turn the steady load into bursts. */
const arrivalTickMs = 1;

const query = `mutation ($id: ID!) { updateEmployee(input: { id: $id, increment: { salary: 1 } }) { employee { id } } }`;

/** Updates that arrive at half of the rate that the gateway can serve, whether or not responses have come. */
export class HalfLoad {
  readonly #api: EmployeesApi;
  readonly #ids: readonly number[];
  readonly #traffic: Traffic;
  #perSecond = 0;

  private constructor(url: string, api: EmployeesApi, ids: readonly number[]) {
    this.#api = api;
    this.#ids = ids;
    const createRequest = (number: number) => {
      const body = JSON.stringify({ query, variables: { id: ids[number % ids.length] } });
      return { path: '/graphql', body, isWrite: true };
    };
    this.#traffic = new Traffic({ saturatingClients, createRequest }, [url]);
  }

  /** Measures the capacity, and begins the load. Rejects if the rows cannot be added. */
  static async start(url: string, api: EmployeesApi, signal: AbortSignal): Promise<HalfLoad> {
    const ids: number[] = [];
    while (ids.length < rowCount) {
      const added = await api.add({ name: `load ${ids.length}`, position: 'Load', salary: 0 }, randomUUID());
      if (added.kind !== 'ok' || added.value === null)
        throw new Error('The rows of the load could not be added');
      ids.push(added.value);
    }

    const load = new HalfLoad(url, api, ids);
    let mostRequests = 0;
    for (let round = 0; round < saturationRounds && !signal.aborted; round += 1)
      mostRequests = Math.max(mostRequests, await load.#traffic.saturate(saturationMs));
    load.#perSecond = Math.round(((mostRequests / saturationMs) * 1_000) / 2);
    load.resume();
    return load;
  }

  pause(): void {
    this.#traffic.pause();
  }

  resume(): void {
    this.#traffic.setRate(this.#perSecond, arrivalTickMs);
  }

  /** Idempotent. */
  stop(): Promise<void> {
    return this.#traffic.stop();
  }

  /** Stops the load, and compares its rows with its requests. */
  async finish(): Promise<Check> {
    await this.stop();
    const { arrivals, failures, problems } = this.#traffic;
    let sum = 0;
    for (const id of this.#ids) {
      const read = await this.#api.salaryOf(id, { consistency: 'LEADER' });
      sum += read.kind === 'ok' ? (read.value ?? 0) : 0;
    }
    return {
      name: 'half load',
      examined: arrivals.length,
      basis: `${arrivals.length} increments, ${this.#perSecond} a second during the faults: half of the measured capacity`,
      problems: [
        ...(sum === arrivals.length ? [] : [`the rows have ${sum} increments`]),
        ...[...failures].map(([code, count]) => `${count} requests failed: ${code}`),
        ...problems,
      ],
    };
  }
}
