import { join } from 'node:path';
import { z } from 'zod';
import { shardNameSchema } from '../manifest.js';
import { formatFileTime, listFolder, publishJsonFile, readJsonFile } from './layout.js';

/* Shards come and go. Each shard list of an archive names the shards that a restore needs, from its time until that of the next list. */

const shardListSchema = z.object({ sinceMs: z.number(), shards: z.array(shardNameSchema).min(1) });
export type ShardList = z.infer<typeof shardListSchema>;

export const getShardListPath = (folder: string, { sinceMs }: ShardList): string =>
  join(folder, `shards-${formatFileTime(sinceMs)}.json`);

/** Resolves to the lists, oldest first. Rejects with OperatorError if one is damaged. */
export async function readShardLists(folder: string): Promise<readonly ShardList[]> {
  const names = (await listFolder(folder)).filter((name) => /^shards-.+\.json$/.test(name));
  const lists = await Promise.all(names.map((name) => readJsonFile(join(folder, name), shardListSchema)));
  return lists.toSorted((a, b) => a.sinceMs - b.sinceMs);
}

export const writeShardList = (folder: string, list: ShardList): Promise<void> =>
  publishJsonFile(getShardListPath(folder, list), list);

/** Returns the list that applies at a time. Returns undefined for a time before all lists. */
export const findListAt = (lists: readonly ShardList[], timeMs: number): ShardList | undefined =>
  lists.findLast(({ sinceMs }) => sinceMs <= timeMs);

/** What the nodes have said about the shards. */
export interface ShardReport {
  readonly timeMs: number;
  /** The time of the report before this one. */
  readonly previousTimeMs: number;
  /** The weight of each shard in the config.yaml of the nodes, by its name. */
  readonly weights: Readonly<Record<string, number>>;
  /** Whether a shard has buckets, by its name. A shard without a leader can be missing. */
  readonly hasBuckets: ReadonlyMap<string, boolean>;
  /** The last time at which a shard had no buckets, by its name. */
  readonly emptyAtMs: ReadonlyMap<string, number>;
}

/**
 * Returns the lists to add after `newest`. A shard is needed while it has buckets, or can get some. A new shard may have got buckets at any
 * time since the previous report, or since it was last empty, and a shard that has gone may have had some until now, unless it was empty.
 */
export function decideNewLists(newest: ShardList | undefined, report: ShardReport): readonly ShardList[] {
  const before = newest?.shards ?? [];
  const isNeeded = (name: string, weight: number) =>
    weight > 0 || (report.hasBuckets.get(name) ?? (newest === undefined || before.includes(name)));
  const needed = Object.entries(report.weights)
    .filter(([name, weight]) => isNeeded(name, weight))
    .map(([name]) => name)
    .toSorted();
  if (newest === undefined) return [{ sinceMs: report.timeMs, shards: needed }];

  const lists: ShardList[] = [];
  function addList(timeMs: number, shards: readonly string[]): void {
    // The clock of a new leader can be behind, but the lists must ascend.
    const previousMs = lists.at(-1)?.sinceMs ?? newest?.sinceMs ?? 0;
    lists.push({ sinceMs: Math.max(timeMs, previousMs + 1), shards: shards.toSorted() });
  }

  const added = needed.filter((name) => !before.includes(name));
  if (added.length > 0) {
    const allEmptyAtMs = Math.min(...added.map((name) => report.emptyAtMs.get(name) ?? 0));
    addList(Math.max(report.previousTimeMs, allEmptyAtMs) + 1, [...before, ...added]);
  }

  const removed = before.filter((name) => !needed.includes(name));
  const findEndOfNeed = (name: string) =>
    report.hasBuckets.get(name) === false ? (report.emptyAtMs.get(name) ?? report.timeMs) : report.timeMs;
  if (removed.length > 0) addList(Math.max(...removed.map(findEndOfNeed)), needed);
  return lists;
}
