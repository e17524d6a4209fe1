import { noteWait } from '../../base/queues.js';
import { CancelledError, ClusterUnavailableError, OverloadedError } from '../../replicaset/errors.js';
import { ReadNotRepeatableError, ScanUnfinishedError } from '../model/errors.js';
import { readCosts, type Read, type ReadKind, type ReadResults } from '../query/read.js';
import type { ReadMeter, StoreOperation } from './operation.js';
import type { StoreServices } from './store-services.js';
import type { DryRunSender } from './writer.js';

/*
 * Custom code can start thousands of reads at once, and their work is known only from the replies. So the reads are sent a few at a
 * time, and a `ReadMeter` can stop the rest. They wait below the transaction, where each already has its place among the writes.
 */

/** 200 rows by id, 20 pages, or 2 counts. More scans would only lengthen the queues that all callers share. */
const maxCostInFlight = 200;

/** After such an error, each waiting read would fail in the same way, and add load until then. */
const sharedErrors = [
  CancelledError,
  ClusterUnavailableError,
  OverloadedError,
  ReadNotRepeatableError,
  ScanUnfinishedError,
];

interface WaitingRead {
  readonly cost: number;
  readonly start: () => void;
  readonly refuse: (error: unknown) => void;
}

/** Sends reads in their order. The owner of the meter limits their number. Each waits only for reads with the same deadline. */
export class MeteredReader {
  readonly #reader: StoreServices['reader'];
  readonly #meter: ReadMeter;
  #waiting: WaitingRead[] = [];
  /** The index of the next read in `#waiting`. `shift` would copy a long array each time. */
  #nextIndex = 0;
  #costInFlight = 0;

  constructor(reader: StoreServices['reader'], meter: ReadMeter) {
    this.#reader = reader;
    this.#meter = meter;
  }

  /** Rejects like `Reader.read`, or with the error of the meter. */
  async read<Kind extends ReadKind>(read: Read<Kind>, operation: StoreOperation): Promise<ReadResults[Kind]>;
  async read(read: Read, operation: StoreOperation): Promise<ReadResults[ReadKind]> {
    const cost = readCosts[read.kind];
    const mustWait = this.#meter.isEnforced && this.#costInFlight >= maxCostInFlight;
    if (mustWait) {
      const starting = new Promise<void>((start, refuse) => this.#waiting.push({ cost, start, refuse }));
      await starting.finally(noteWait('code_reads'));
    } else {
      this.#costInFlight += cost;
    }

    try {
      if (this.#meter.error !== null) throw this.#meter.error;
      if (mustWait && operation.signal?.aborted === true)
        throw new CancelledError('The operation was canceled');
      return await this.#reader.read(read, operation);
    } catch (error) {
      if (sharedErrors.some((errorClass) => error instanceof errorClass)) {
        for (const { refuse } of this.#waiting.splice(this.#nextIndex)) refuse(error);
      }
      throw error;
    } finally {
      this.#costInFlight -= cost;
      this.#startWaitingReads();
    }
  }

  #startWaitingReads(): void {
    while (this.#costInFlight < maxCostInFlight) {
      const next = this.#waiting[this.#nextIndex];
      if (next === undefined) {
        this.#waiting = [];
        this.#nextIndex = 0;
        return;
      }
      this.#nextIndex += 1;
      this.#costInFlight += next.cost;
      next.start();
    }
  }
}

/** Dry runs need no queue here, because a transaction sends one at a time. */
function meterDryRuns(send: DryRunSender, meter: ReadMeter): DryRunSender {
  return async (write, permissions, options) => {
    const { reads } = write;
    if (reads.length > 0 && meter.error !== null) throw meter.error;

    const reply = await send(write, permissions, options);
    if (reply instanceof Error) return reply;
    for (const [index, { examined }] of reply.answers.entries())
      meter.addExamined(examined, reads[index]?.read);
    return reply;
  };
}

export const meterServices = (services: StoreServices, meter: ReadMeter): StoreServices => ({
  ...services,
  reader: new MeteredReader(services.reader, meter),
  sendDryRun: meterDryRuns(services.sendDryRun, meter),
});

/** All metered operations share these functions. New accessors for each would keep its request in memory until a full garbage collection. */
const bytesOfWhole: PropertyDescriptor & ThisType<{ readonly whole: StoreOperation }> = {
  enumerable: true,
  get() {
    return this.whole.bytes;
  },
  set(bytes: number) {
    this.whole.bytes = bytes;
  },
};

/** Returns the part of an operation whose reads report to a meter. Their bytes still count for the whole operation. */
export function meterOperation(whole: StoreOperation, meter: ReadMeter): StoreOperation {
  const part = Object.assign({}, whole, { whole, meter, recentTallies: [] });
  return Object.defineProperty(part, 'bytes', bytesOfWhole);
}
