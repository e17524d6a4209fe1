import { setTimeout as delay } from 'node:timers/promises';
import { z } from 'zod';
import type { PrivateCluster } from '../../testkit/private-cluster.js';
import { startGateway } from '../../testkit/project-commands.js';
import { SeededRandom } from '../../testkit/random.js';
import { waitFor } from '../../testkit/wait-for.js';
import type { Check } from '../checks/check.js';
import { checkReceipts } from '../checks/check-receipts.js';
import { LargeClient, LargeWriteError } from './large-client.js';
import {
  addCrate,
  addParts,
  blobCount,
  buildPartsFile,
  partsOfImport,
  partsOfTransaction,
  removeCrate,
  replaceBlob,
} from './large-writes.js';

/** The results of a burst stay in memory for more than a minute. More bursts would fill it: docs/limits.md. */
const burstPauseMs = { min: 8_000, max: 20_000 };
const cratePauseMs = { min: 2_000, max: 12_000 };
/** The rows of each mutation of a burst: some mutations near the limit of a row, and some near their own. */
const rowsOfMutations = [1, 2, 1, 2, 1, 2, 1, 2];

const readReceipts = `
  local names = setmetatable({}, {__serialize = 'seq'})
  for _, row in box.space.large_receipts:pairs() do table.insert(names, row.name) end
  return names`;

interface TrialOptions {
  readonly cluster: PrivateCluster;
  readonly seed: number;
  readonly releases: AsyncDisposableStack;
}

/** Sends the largest writes during the faults. Their gateway has its own process, so that it does not stall the proxies of the links. */
export class LargeWriteTrial {
  readonly #options: TrialOptions;
  readonly #client: LargeClient;
  readonly #problems: string[] = [];
  #loops: Promise<unknown> = Promise.resolve();
  /** Null between two bursts. */
  #burst: Promise<unknown> | null = null;
  #burstCount = 0;
  #lastBurstAt = 0;
  #crateCount = 0;

  private constructor(options: TrialOptions, url: string) {
    this.#options = options;
    this.#client = new LargeClient(url);
  }

  static async start(options: TrialOptions): Promise<LargeWriteTrial> {
    const project = {
      configPath: options.cluster.gatewayDefinition.path,
      signal: new AbortController().signal,
    };
    const url = await startGateway(project, { releases: options.releases, settings: {} });
    return new LargeWriteTrial(options, url);
  }

  /** Sends many large mutations at once. Waits for the end of the previous burst, but not for these mutations. */
  async startBurst(): Promise<void> {
    while (this.#burst !== null) await this.#burst;
    this.#burstCount += 1;
    const freeIds = Array.from({ length: blobCount }, (_, index) => index + 1);
    const writes = rowsOfMutations.map(async (rowCount, index) => {
      const receipt = `burst-${this.#burstCount}-${index}`;
      const steps = freeIds.splice(0, rowCount).map((id) => replaceBlob(id, receipt));
      await this.#noteFailure(this.#client.write(receipt, steps));
    });
    this.#burst = Promise.all(writes).finally(() => {
      this.#burst = null;
      this.#lastBurstAt = performance.now();
    });
  }

  /** Writes until `work` settles, and then settles like it. The last writes end in `finish`. */
  async writeDuring<T>(work: Promise<T>): Promise<T> {
    const ended = new AbortController();
    const { seed } = this.#options;
    this.#loops = Promise.all([
      this.#sendBursts(new SeededRandom(seed + 1), ended.signal),
      this.#fillAndRemoveCrates(new SeededRandom(seed + 2), ended.signal),
    ]);
    try {
      return await work;
    } finally {
      ended.abort();
    }
  }

  /** For a cluster that has recovered. */
  async finish(): Promise<Check> {
    const { cluster } = this.#options;
    const { receipts } = this.#client;
    await this.#loops;
    await this.#burst;

    const findProblems = async () => {
      const problems: string[] = [];
      for (const node of cluster.names) {
        const stored = z.array(z.string()).parse(await cluster.evaluate(node, readReceipts));
        problems.push(...checkReceipts(receipts, stored).map((problem) => `${node}: ${problem}`));
      }
      return problems;
    };
    // A follower can lack the last writes for a moment.
    await waitFor('all nodes have all receipts', async () => (await findProblems()).length === 0).catch(
      () => {},
    );
    const problems = await findProblems().catch((error: unknown) => [String(error)]);
    return {
      name: 'large writes',
      examined: receipts.length,
      basis: `${this.#burstCount} bursts, ${this.#crateCount} crates, ${receipts.length} transactions on each node; ${this.#client.repeatedCount} requests repeated`,
      problems: [...this.#problems, ...problems],
    };
  }

  async #sendBursts(random: SeededRandom, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const pauseMs = random.between(burstPauseMs.min, burstPauseMs.max);
      await pause(pauseMs, signal);
      // A fault can have started a burst meanwhile.
      const isDue = this.#burst === null && performance.now() >= this.#lastBurstAt + burstPauseMs.min;
      if (isDue && !signal.aborted) await this.startBurst();
    }
  }

  async #fillAndRemoveCrates(random: SeededRandom, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      this.#crateCount += 1;
      await this.#noteFailure(this.#fillAndRemoveCrate(this.#crateCount));
      await pause(random.between(cratePauseMs.min, cratePauseMs.max), signal);
    }
  }

  /** Fills the crates in turn by an import, and by one transaction. */
  async #fillAndRemoveCrate(id: number): Promise<void> {
    const client = this.#client;
    await client.write(`add-${id}`, [addCrate(id)]);
    if (id % 2 === 1) {
      await client.importParts(`import-${id}`, buildPartsFile(id));
      await this.#expectParts(id, partsOfImport);
    } else {
      await client.write(`fill-${id}`, addParts(id));
      await this.#expectParts(id, partsOfTransaction);
    }
    await client.write(`remove-${id}`, [removeCrate(id)]);
    await this.#expectParts(id, 0);
  }

  async #expectParts(crateId: number, expected: number): Promise<void> {
    const count = await this.#client.countParts(crateId);
    if (count !== expected) throw new LargeWriteError(`crate ${crateId} has ${count} parts, not ${expected}`);
  }

  async #noteFailure(work: Promise<void>): Promise<void> {
    try {
      await work;
    } catch (error) {
      this.#problems.push(error instanceof LargeWriteError ? error.message : String(error));
    }
  }
}

/** A delay rejects only at the signal. */
const pause = (ms: number, signal: AbortSignal): Promise<void> =>
  delay(ms, undefined, { signal }).catch(() => {});
