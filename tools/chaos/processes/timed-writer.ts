import { randomUUID } from 'node:crypto';
import type { EmployeesApi } from '../../testkit/employees-api.js';
import { waitFor } from '../../testkit/wait-for.js';
import { checkCounters } from '../checks/check-counters.js';
import { retryUntilKnown } from '../clients/client-context.js';
import { ServiceProcess, toOwnTime } from './messages.js';
import type { TimedWrite, WriterService } from './writer-service.js';

export interface WriterResults {
  readonly writes: readonly TimedWrite[];
  readonly endedAt: number;
  readonly failedRequests: number;
  /** Lost and doubled writes, and responses that no client should get. */
  readonly problems: readonly string[];
}

interface WriterSite {
  readonly url: string;
  readonly requestTimeoutMs: number;
  /** Adds and reads the row of the writer. */
  readonly api: EmployeesApi;
  readonly releases: AsyncDisposableStack;
}

const name = 'timed writer';
const writesTimeoutMs = 15_000;

/** One client that sends one write after another. It has a process of its own, so that nothing else delays its replies. */
export class TimedWriter {
  readonly #process = new ServiceProcess<WriterService>('writer-service.js');
  readonly #api: EmployeesApi;
  readonly #id: number;

  private constructor(api: EmployeesApi, id: number) {
    this.#api = api;
    this.#id = id;
  }

  /** Rejects if its row cannot be added. */
  static async start({ url, requestTimeoutMs, api, releases }: WriterSite): Promise<TimedWriter> {
    const key = randomUUID();
    const added = await retryUntilKnown(() => api.add({ name, position: 'Timed', salary: 0 }, key));
    if (added.kind !== 'ok' || added.value === null)
      throw new Error(`The row of the ${name} could not be added`);

    const writer = new TimedWriter(api, added.value);
    releases.defer(() => writer.#process.kill());
    await writer.#process.call('start', { url, requestTimeoutMs, id: added.value });
    return writer;
  }

  /** Resolves to false unless `count` more writes are acknowledged in time. */
  async waitForWrites(count: number): Promise<boolean> {
    const countAcknowledged = () => this.#process.call('countAcknowledged');
    const wanted = (await countAcknowledged()) + count;
    const hasWritten = async () => (await countAcknowledged()) >= wanted;
    return waitFor('writes are acknowledged', hasWritten, { timeoutMs: writesTimeoutMs }).catch(() => false);
  }

  /** Stops the writer, and compares its row with its replies. */
  async finish(): Promise<WriterResults> {
    const { responses, writes } = await this.#process.call('finish');
    const endedAt = performance.now();
    await this.#process.kill();

    const read = await this.#api.salaryOf(this.#id, { consistency: 'LINEARIZABLE' });
    const increments = writes.map(({ outcome }) => ({ counter: name, outcome }));
    const wrongCounts =
      read.kind === 'ok'
        ? checkCounters(increments, new Map([['the leader', new Map([[name, read.value ?? 0]])]]))
        : [`the row of the ${name} cannot be read: ${read.code}`];
    return {
      writes: writes.map((write) => ({
        ...write,
        sentAt: toOwnTime(write.sentAt),
        answeredAt: toOwnTime(write.answeredAt),
      })),
      endedAt,
      failedRequests: responses.failed,
      problems: [...wrongCounts, ...responses.unexpected],
    };
  }
}
