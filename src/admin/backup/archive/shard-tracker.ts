import { rm } from 'node:fs/promises';
import type { ArchiveMark } from '../../steps/step-results.js';
import { getShardFolder, getWorkFolder, getWorkRoot, listFolder, listGenerations } from './layout.js';
import { toMilliseconds } from './moment.js';
import {
  decideNewLists,
  findListAt,
  getShardListPath,
  readShardLists,
  type ShardList,
  writeShardList,
} from './shard-lists.js';

/** Keeps the shard lists of a running archive, from what the leaders say with their marks. */
export class ShardTracker {
  readonly #folder: string;
  readonly #homeShard: string;
  readonly #hasBuckets = new Map<string, boolean>();
  readonly #emptyAtMs = new Map<string, number>();
  #lists: readonly ShardList[];
  /** The newest list is known to be right until this time. */
  #confirmedMs: number;

  private constructor(
    folder: string,
    homeShard: string,
    stored: { lists: readonly ShardList[]; untilMs: number },
  ) {
    this.#folder = folder;
    this.#homeShard = homeShard;
    this.#lists = stored.lists;
    this.#confirmedMs = stored.untilMs;
  }

  /** Rejects with OperatorError if a list is damaged. */
  static async open(folder: string, homeShard: string): Promise<ShardTracker> {
    const generations = await listGenerations({ folder, shard: homeShard });
    const lastSegment = generations.flatMap(({ segments }) => segments).at(-1);
    const stored = { lists: await readShardLists(folder), untilMs: lastSegment?.untilMs ?? 0 };
    return new ShardTracker(folder, homeShard, stored);
  }

  /** The shards that a restore of the newest state needs. */
  get neededShards(): readonly string[] {
    return this.#lists.at(-1)?.shards ?? [this.#homeShard];
  }

  noteBuckets(shard: string, { at, hasBuckets }: ArchiveMark): void {
    this.#hasBuckets.set(shard, hasBuckets);
    if (!hasBuckets) this.#emptyAtMs.set(shard, toMilliseconds(at));
  }

  /** Writes new lists if a mark of the home shard shows that shards have come or gone. */
  async update({ at, weights = { [this.#homeShard]: 1 } }: ArchiveMark): Promise<void> {
    const timeMs = toMilliseconds(at);
    const report = {
      timeMs,
      previousTimeMs: this.#confirmedMs,
      weights,
      hasBuckets: this.#hasBuckets,
      emptyAtMs: this.#emptyAtMs,
    };
    for (const list of decideNewLists(this.#lists.at(-1), report)) {
      await writeShardList(this.#folder, list);
      this.#lists = [...this.#lists, list];
    }
    this.#confirmedMs = timeMs;
  }

  /** Removes the lists that no time from `cutoffMs` on needs, and all files of shards that are neither listed nor followed. */
  async removeExpired(cutoffMs: number, followedShards: readonly string[]): Promise<void> {
    const folder = this.#folder;
    const oldestNeededMs = findListAt(this.#lists, cutoffMs)?.sinceMs ?? 0;
    const expiredLists = this.#lists.filter(({ sinceMs }) => sinceMs < oldestNeededMs);
    for (const list of expiredLists) await rm(getShardListPath(folder, list), { force: true });
    this.#lists = this.#lists.slice(expiredLists.length);

    const keptShards = new Set([...followedShards, ...this.#lists.flatMap(({ shards }) => shards)]);
    const names = await listFolder(getWorkRoot(folder));
    for (const shard of names.filter((name) => !name.startsWith('.') && !keptShards.has(name))) {
      await rm(getShardFolder({ folder, shard }), { recursive: true, force: true });
      await rm(getWorkFolder({ folder, shard }), { recursive: true, force: true });
    }
  }
}
