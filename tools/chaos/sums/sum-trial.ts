import { z } from 'zod';
import { GraphQLClient } from '../../testkit/graphql-client.js';
import type { PrivateCluster } from '../../testkit/private-cluster.js';
import { SeededRandom } from '../../testkit/random.js';
import { repeatUntilAborted } from '../../testkit/repeat-until-aborted.js';
import { waitFor } from '../../testkit/wait-for.js';
import type { Check } from '../checks/check.js';
import { passingCodes, patienceMs, readPatiently } from './patient-reads.js';

/* Transfers keep the total of all jars. So each sum and each export must have that total, whatever happens while it is read. */

export const jarSpaces = {
  jars: {
    fields: [
      { name: 'id', type: 'unsigned' },
      { name: 'balance', type: 'integer', index: true },
    ],
  },
};

/** A sum of this many rows takes several calls, and an export ten pages. */
const jarCount = 10_000;
const firstBalance = 1_000;
const total = jarCount * firstBalance;
const rowsPerFill = 1_000;
const transferClientCount = 2;
const pausesMs = { transfer: 10, sum: 100, export: 500 };

const fillJars = `box.atomic(function(first)
    for id = first, first + ${rowsPerFill - 1} do box.space.jars:replace({id, ${firstBalance}}) end
  end, ...)`;

const transferMutation = `mutation ($from: ID!, $to: ID!, $paid: Int!, $received: Int!) @transaction {
  from: updateJar(input: { id: $from, increment: { balance: $paid } }) { __typename }
  to: updateJar(input: { id: $to, increment: { balance: $received } }) { __typename }
}`;

const groupSchema = z.object({ count: z.number(), sum: z.object({ balance: z.coerce.number() }) });
const sumSchema = z.object({ jars: z.object({ groups: z.tuple([groupSchema]) }) });
const jarSchema = z.object({ id: z.string(), balance: z.number() });

interface TrialOptions {
  readonly cluster: PrivateCluster;
  /** Of a gateway that no fault stops. */
  readonly url: string;
  readonly seed: number;
}

/** Sums and exports the jars during the faults, while transfers change them. */
export class SumTrial {
  readonly #url: string;
  readonly #client: GraphQLClient;
  readonly #random: SeededRandom;
  readonly #problems: string[] = [];
  readonly #counts = { transfers: 0, sums: 0, exports: 0 };
  #loops: Promise<unknown> = Promise.resolve();

  private constructor({ url, seed }: TrialOptions) {
    this.#url = url;
    this.#client = new GraphQLClient(url);
    this.#random = new SeededRandom(seed);
  }

  /** Resolves when all nodes have the jars. */
  static async start(options: TrialOptions): Promise<SumTrial> {
    const { cluster } = options;
    for (let first = 1; first <= jarCount; first += rowsPerFill)
      await cluster.evaluate(await cluster.waitForLeader(), fillJars, first);
    const isFilled = async (node: string) =>
      (await cluster.evaluate(node, 'return box.space.jars:len()')) === jarCount;
    for (const node of cluster.names) await waitFor(`${node} has all jars`, () => isFilled(node));
    return new SumTrial(options);
  }

  /** Transfers and reads until `work` settles, and then settles like it. The last reads end in `finish`. */
  async readDuring<T>(work: Promise<T>): Promise<T> {
    const ended = new AbortController();
    const { signal } = ended;
    const transferClients = Array.from({ length: transferClientCount }, () =>
      repeatUntilAborted(signal, pausesMs.transfer, () => this.#transfer()),
    );
    this.#loops = Promise.all([
      ...transferClients,
      repeatUntilAborted(signal, pausesMs.sum, () => this.#noteFailure(this.#checkSum())),
      repeatUntilAborted(signal, pausesMs.export, () => this.#noteFailure(this.#checkExport())),
    ]);
    try {
      return await work;
    } finally {
      ended.abort();
    }
  }

  /** For a cluster that has recovered. */
  async finish(): Promise<Check> {
    await this.#loops;
    await this.#client.stop();
    const { transfers, sums, exports } = this.#counts;
    return {
      name: 'one moment',
      examined: Math.min(sums, exports, transfers),
      basis: `${sums} sums and ${exports} exports of ${jarCount} rows, during ${transfers} transfers`,
      problems: this.#problems,
    };
  }

  async #transfer(): Promise<void> {
    const amount = this.#random.between(1, 100);
    // In different halves, so that a read has passed one jar before it reaches the other.
    const from = this.#random.between(1, jarCount / 2);
    const to = this.#random.between(jarCount / 2 + 1, jarCount);
    const result = await this.#client.ask({
      query: transferMutation,
      variables: { from, to, paid: -amount, received: amount },
      signal: AbortSignal.timeout(patienceMs),
    });
    if (result.kind === 'data') this.#counts.transfers += 1;
  }

  async #checkSum(): Promise<void> {
    const consistency = this.#random.pick(['LEADER', 'REPLICA']);
    // The condition matches all rows, and makes the sum follow the index in which the transfers move them.
    const filter = this.#random.pick(['{}', `{ balance: { lt: ${total} } }`]);
    const query = `{ jars(filter: ${filter}, read: { consistency: ${consistency} }) { groups { count sum { balance } } } }`;
    const data = await readPatiently(this.#client, query);
    if (data === null) return;

    const [{ count, sum }] = sumSchema.parse(data).jars.groups;
    this.#counts.sums += 1;
    assertComplete(`a sum of ${filter} on ${consistency}`, count, sum.balance);
  }

  async #checkExport(): Promise<void> {
    const field = this.#random.pick(['ID', 'BALANCE']);
    const search = new URLSearchParams({ 'order-by': JSON.stringify({ field }) });
    const response = await fetch(`${this.#url}/export/jars.jsonl?${search.toString()}`, {
      signal: AbortSignal.timeout(patienceMs),
    });
    const text = await response.text().catch((cause: unknown) => {
      throw new Error(`an export by ${field} has broken off`, { cause });
    });
    if (!response.ok && [...passingCodes].some((code) => text.includes(code))) return;
    if (!response.ok) throw new Error(`an export has failed: ${text}`);

    const lines = text.trimEnd().split('\n');
    const jars = lines.map((line) => jarSchema.parse(JSON.parse(line)));
    const distinctCount = new Set(jars.map(({ id }) => id)).size;
    const sum = jars.reduce((balances, { balance }) => balances + balance, 0);
    this.#counts.exports += 1;
    if (distinctCount < jars.length) throw new Error(`an export by ${field} repeats rows`);
    assertComplete(`an export by ${field}`, jars.length, sum);
  }

  async #noteFailure(work: Promise<void>): Promise<void> {
    try {
      await work;
    } catch (error) {
      this.#problems.push(error instanceof Error ? error.message : String(error));
    }
  }
}

function assertComplete(read: string, count: number, sum: number): void {
  if (count === jarCount && sum === total) return;
  throw new Error(`${read} has ${count} rows with a total of ${sum}, not ${jarCount} rows with ${total}`);
}
