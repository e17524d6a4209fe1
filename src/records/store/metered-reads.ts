import { ReadNotRepeatableError } from '../model/errors.js';
import { maxRepeatedRows } from '../protocol/repeated-reads.js';
import type { Read, ReadKind, ReadResults } from '../query/read.js';
import type { ReadMeter, StoreOperation } from './operation.js';
import type { StoreServices } from './store-services.js';
import type { DryRunSender } from './writer.js';

/*
 * Custom code can start thousands of reads at once, and their work is known only from the replies. So the reads are sent a few at a
 * time, and a `ReadMeter` can stop the rest. They wait below the transaction, where each already has its place among the writes.
 */

/** The total weight of the reads in flight: 200 rows by id, 20 lists, or 2 counts that each need a call. */
const maxWeightInFlight = 200;

function weighRead({ kind, mode }: Read): number {
  if (kind === 'row') return 1;
  // A count of a serializable transaction has its own call, which waits in no queue of the scheduler.
  const needsOwnCall = kind !== 'page' && mode.hasDigests === true;
  return needsOwnCall ? 100 : 10;
}

interface WaitingRead {
  readonly weight: number;
  readonly start: () => void;
}

/** Sends reads in their order. The owner of the meter limits their number. Each waits only for reads with the same deadline. */
export class MeteredReader {
  readonly #reader: StoreServices['reader'];
  readonly #meter: ReadMeter;
  #waiting: WaitingRead[] = [];
  /** The index of the next read in `#waiting`. `shift` would copy a long array each time. */
  #nextIndex = 0;
  #weightInFlight = 0;

  constructor(reader: StoreServices['reader'], meter: ReadMeter) {
    this.#reader = reader;
    this.#meter = meter;
  }

  /** Rejects like `Reader.read`, or with the error of the meter. */
  async read<Kind extends ReadKind>(read: Read<Kind>, operation: StoreOperation): Promise<ReadResults[Kind]>;
  async read(read: Read, operation: StoreOperation): Promise<ReadResults[ReadKind]> {
    const weight = weighRead(read);
    const mustWait = this.#meter.isEnforced && this.#weightInFlight >= maxWeightInFlight;
    if (mustWait) await new Promise<void>((start) => this.#waiting.push({ weight, start }));
    else this.#weightInFlight += weight;

    try {
      if (this.#meter.error !== null) throw this.#meter.error;
      return await this.#reader.read(read, operation);
    } finally {
      this.#weightInFlight -= weight;
      this.#startWaitingReads();
    }
  }

  #startWaitingReads(): void {
    while (this.#weightInFlight < maxWeightInFlight) {
      const next = this.#waiting[this.#nextIndex];
      if (next === undefined) {
        this.#waiting = [];
        this.#nextIndex = 0;
        return;
      }
      this.#nextIndex += 1;
      this.#weightInFlight += next.weight;
      next.start();
    }
  }
}

/** Dry runs need no queue here, because a transaction sends one at a time. */
function meterDryRuns(send: DryRunSender, meter: ReadMeter): DryRunSender {
  return async (write, permissions, options) => {
    const { reads = [] } = write;
    if (reads.length > 0 && meter.error !== null) throw meter.error;

    const reply = await send(write, permissions, options);
    if (reply instanceof ReadNotRepeatableError) meter.addExamined(maxRepeatedRows);
    if (reply instanceof Error) return reply;
    for (const { examined } of reply.answers) meter.addExamined(examined);
    return reply;
  };
}

export const meterServices = (services: StoreServices, meter: ReadMeter): StoreServices => ({
  ...services,
  reader: new MeteredReader(services.reader, meter),
  sendDryRun: meterDryRuns(services.sendDryRun, meter),
});

/** Returns the part of an operation whose reads report to a meter. Their bytes still count for the whole operation. */
export const meterOperation = (whole: StoreOperation, meter: ReadMeter): StoreOperation => ({
  ...whole,
  meter,
  recentTallies: [],
  get bytes() {
    return whole.bytes;
  },
  set bytes(bytes) {
    whole.bytes = bytes;
  },
});
