import { getErrorMessage } from '../../../src/base/errors.js';
import { GraphQLClient } from '../../testkit/graphql-client.js';
import { SeededRandom } from '../../testkit/random.js';
import { repeatUntilAborted } from '../../testkit/repeat-until-aborted.js';
import { basketAnswerSchema, BasketComparison, buildBasketQuery } from '../checks/check-baskets.js';
import type { Check } from '../checks/check.js';
import { patienceMs, readPatiently } from './patient-reads.js';

const basketCount = 5;
const basketIds = Array.from({ length: basketCount }, (_, index) => index + 1);
/** Each basket has one good with its own id, whose price rises, and sometimes a second good with this price. */
const extraPrice = 7;
const pausesMs = { write: 10, read: 50 };

const key = { name: 'id', type: 'unsigned' };

export const basketSpaces = {
  baskets: { fields: [key, { name: 'total', type: 'integer' }], rows: basketIds.map((id) => [id, 0]) },
  goods: {
    singular: 'good',
    fields: [
      key,
      { name: 'basket_id', type: 'unsigned', references: 'baskets' },
      { name: 'price', type: 'integer' },
    ],
    rows: basketIds.map((id) => [id, id, 0]),
  },
};

/** Reads baskets with their goods during the faults, from the leader and from followers, while two clients change both. */
export class BasketTrial {
  readonly #client: GraphQLClient;
  readonly #random: SeededRandom;
  readonly #comparison = new BasketComparison();
  #writeCount = 0;
  #loops: Promise<unknown> = Promise.resolve();

  /** `url` is that of a gateway that no fault stops. */
  constructor(url: string, seed: number) {
    this.#client = new GraphQLClient(url);
    this.#random = new SeededRandom(seed);
  }

  /** Writes and reads until `work` settles, and then settles like it. The last reads end in `finish`. */
  async readDuring<T>(work: Promise<T>): Promise<T> {
    const ended = new AbortController();
    const { signal } = ended;
    this.#loops = Promise.all([
      repeatUntilAborted(signal, pausesMs.write, () => this.#raisePrice()),
      repeatUntilAborted(signal, pausesMs.write, () => this.#addAndRemoveGood()),
      repeatUntilAborted(signal, pausesMs.read, () => this.#read('LEADER')),
      repeatUntilAborted(signal, pausesMs.read, () => this.#read('REPLICA')),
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
    return this.#comparison.toCheck(this.#writeCount);
  }

  #raisePrice(): Promise<void> {
    const id = this.#random.between(1, basketCount);
    return this.#write(`updateGood(input: { id: ${id}, increment: { price: 1 } })`, { id, total: 1 });
  }

  /** If a fault has prevented one of these writes, the next one for that good is refused as a whole. */
  async #addAndRemoveGood(): Promise<void> {
    const id = this.#random.between(1, basketCount);
    const goodId = basketCount + id;
    const addition = `addGood(input: { id: ${goodId}, basketId: ${id}, price: ${extraPrice} })`;
    await this.#write(addition, { id, total: extraPrice });
    await this.#write(`removeGood(input: { id: ${goodId} })`, { id, total: -extraPrice });
  }

  /** Changes a good, and increments the total of its basket in the same transaction. */
  async #write(goodMutation: string, { id, total }: { id: number; total: number }): Promise<void> {
    const query = `mutation @transaction {
      ${goodMutation} { __typename }
      updateBasket(input: { id: ${id}, increment: { total: ${total} } }) { __typename }
    }`;
    const result = await this.#client.ask({ query, signal: AbortSignal.timeout(patienceMs) });
    if (result.kind === 'data') this.#writeCount += 1;
  }

  async #read(consistency: 'LEADER' | 'REPLICA'): Promise<void> {
    try {
      const data = await readPatiently(this.#client, buildBasketQuery(consistency));
      if (data !== null) this.#comparison.compare(basketAnswerSchema.parse(data));
    } catch (error) {
      this.#comparison.noteFailure(getErrorMessage(error));
    }
  }
}
