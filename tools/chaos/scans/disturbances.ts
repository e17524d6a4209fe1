import { releaseSpaces } from '../../testkit/project-commands.js';
import type { SeededRandom } from '../../testkit/random.js';
import {
  type Shape,
  createItem,
  declareSpaces,
  extraValue,
  families,
  firstShape,
  getId,
  itemsPerOwner,
  rankCount,
  toRow,
} from './dataset.js';
import { type Site, ask, toLiteral } from './site.js';

const releaseCycle: readonly Partial<Shape>[] = [
  { extraField: 'present' },
  { hasRankIndex: false },
  { isWeightRenamed: true },
  { hasRankIndex: true },
  { extraField: 'erased' },
  { isWeightRenamed: false },
];
/** An index build holds writes for 3 s, and then each write aborts it. After this time, the writer pauses, as an operator would. */
const contestedBuildMs = 10_000;

/** Changes the rows and the declaration under the scans. Each method makes one change, and rejects if that fails. */
export class Disturbances {
  readonly #site: Site;
  readonly #random: SeededRandom;
  /** The families and owners whose volatile items are removed. */
  readonly #removed = new Set<string>();
  #shape = firstShape;
  #releaseCount = 0;
  /** The change of the release in flight. */
  #change: Partial<Shape> | undefined;
  #hasExtraField = false;
  #pauseWritesAt = Infinity;

  constructor(site: Site, random: SeededRandom) {
    this.#site = site;
    this.#random = random;
  }

  /** Different for each pause between two releases; null during a release. */
  get schemaVersion(): number | null {
    return this.#change === undefined ? this.#releaseCount : null;
  }

  /** True from the end of the release that adds the field to the start of the release that erases it. */
  get hasExtraField(): boolean {
    return this.#hasExtraField;
  }

  get isChangingRankIndex(): boolean {
    return this.#change?.hasRankIndex !== undefined;
  }

  get areWritesPaused(): boolean {
    return performance.now() >= this.#pauseWritesAt;
  }

  async release(): Promise<void> {
    const change = releaseCycle[this.#releaseCount++ % releaseCycle.length];
    this.#shape = { ...this.#shape, ...change };
    this.#change = change;
    if (change?.extraField === 'erased') this.#hasExtraField = false;
    if (change?.hasRankIndex === true) this.#pauseWritesAt = performance.now() + contestedBuildMs;
    try {
      await releaseSpaces(this.#site, declareSpaces(this.#shape));
      this.#hasExtraField = this.#shape.extraField === 'present';
    } finally {
      this.#change = undefined;
      this.#pauseWritesAt = Infinity;
    }
  }

  /** Updates, removes or adds the volatile items of one owner, which are in one bucket. */
  async write(): Promise<void> {
    const { ownerCount, operator } = this.#site;
    const random = this.#random;
    const family = random.pick(families);
    const ownerIndex = random.between(0, ownerCount - 1);
    const items = Array.from({ length: itemsPerOwner / 2 }, (_, index) =>
      createItem(2 * (ownerIndex + index * ownerCount) + 1, {
        ownerCount,
        rank: random.between(0, rankCount - 1),
      }),
    );
    const send = (verb: string, rows: readonly object[]) => {
      const type = family === 'plain' ? 'PlainItems' : 'ShardedItems';
      return ask(
        operator,
        `mutation { ${verb}${type}(input: { ${family}Items: ${toLiteral(rows)} }) { bookmark } }`,
      );
    };

    const key = `${family} ${ownerIndex}`;
    if (!this.#removed.has(key) && random.next() < 0.5) {
      this.#removed.add(key);
      await send(
        'remove',
        items.map((item) => ({ id: getId(family, item) })),
      );
      return;
    }
    const extra = this.#hasExtraField ? { extra: extraValue } : {};
    await send(
      'upsert',
      items.map((item) => ({ ...toRow(family, item), ...extra })),
    );
    this.#removed.delete(key);
  }
}
