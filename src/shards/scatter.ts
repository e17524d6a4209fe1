import type { WriteOptions } from '../replicaset/replica-set.js';
import type { BucketRouter } from './bucket-router.js';
import type { BucketSet } from './bucket-set.js';
import type { Shard } from './shards.js';

/* Reads from several shards, so that each bucket is covered by exactly one reply, also while buckets move. */

export interface Question {
  readonly shard: Shard;
  /** Ranges, or true for all that the shard has. */
  readonly buckets: string | true;
  /** True if only the leader may reply: followers can disagree about buckets for as long as they lag. */
  readonly needsLeader: boolean;
}

interface Result {
  /** The ranges that it covers. */
  readonly buckets?: string | undefined;
}

export interface Answer<T> {
  readonly shard: Shard;
  /** Those that the result covers. */
  readonly buckets: BucketSet;
  /** True if it is from the first round. */
  readonly isWholeShard: boolean;
  readonly result: T;
}

/** One read of many buckets. Methods reject like `ask`, or like `BucketRouter.retry`. */
export class Scatter<T extends Result> {
  readonly #router: BucketRouter;
  readonly #options: WriteOptions;
  readonly #ask: (question: Question) => Promise<T>;

  constructor(router: BucketRouter, options: WriteOptions, ask: (question: Question) => Promise<T>) {
    this.#router = router;
    this.#options = options;
    this.#ask = ask;
  }

  /**
   * Asks each shard for all that it has, until no two results have the same bucket. So no bucket was read on one shard and
   * changed on another before that replied: their positions in the change logs miss nothing. Moving buckets can be absent.
   */
  firstRound(): Promise<readonly Answer<T>[]> {
    return this.#router.retry(this.#options, async (failures) => {
      const { owners } = this.#router.map;
      if (owners === null) return undefined;
      const answers = await this.#askEach(
        owners.map((shard) => ({ shard, buckets: true, needsLeader: failures > 0 })),
      );
      const overlap = answers.some((one, at) =>
        answers.slice(0, at).some((other) => !one.buckets.intersection(other.buckets).isEmpty),
      );
      return overlap || answers.length === 0 ? undefined : answers;
    });
  }

  /** Covers all buckets. */
  async all(): Promise<readonly Answer<T>[]> {
    return this.#complete(this.#router.map.all, await this.firstRound());
  }

  /** Covers these buckets, which were last seen on `shard`. */
  async some(wanted: BucketSet, shard: Shard | null): Promise<readonly Answer<T>[]> {
    const questions = shard === null ? [] : [{ shard, buckets: String(wanted), needsLeader: false }];
    return this.#complete(wanted, await this.#askEach(questions));
  }

  #complete(wanted: BucketSet, first: readonly Answer<T>[]): Promise<readonly Answer<T>[]> {
    const answers = [...first];
    let missing = uncovered(wanted, first);
    return this.#router.retry(this.#options, async () => {
      if (missing.isEmpty) return answers;
      const parts = [...this.#router.map.divide(missing)];
      const further = await this.#askEach(
        parts.map(([shard, part]) => ({ shard, buckets: String(part), needsLeader: true })),
      );
      answers.push(...further);
      missing = uncovered(missing, further);
      return missing.isEmpty ? answers : undefined;
    });
  }

  async #askEach(questions: readonly Question[]): Promise<readonly Answer<T>[]> {
    const answers = questions.map(async (question) => {
      const { shard } = question;
      const result = await this.#ask(question).catch(this.#router.ignoreIfRemoved(shard));
      if (result === undefined || result.buckets === '') return [];
      const buckets = this.#router.map.parse(result.buckets);
      return [{ shard, buckets, isWholeShard: question.buckets === true, result }];
    });
    return (await Promise.all(answers)).flat();
  }
}

const uncovered = (wanted: BucketSet, answers: readonly Answer<unknown>[]): BucketSet =>
  answers.reduce((rest, { buckets }) => rest.difference(buckets), wanted);
