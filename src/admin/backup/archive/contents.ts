import { type Damage, describeMissingSegments } from './damage.js';
import { type Generation, listGenerations } from './layout.js';
import { joinPeriods, listPeriods, listRoutes, type Period, type Route } from './routes.js';
import { readShardLists, type ShardList } from './shard-lists.js';

/* What an archive has of all its shards, and the times that it can restore with that. */

export interface ArchiveContents {
  readonly lists: readonly ShardList[];
  /** By the name of each shard that is in a list. */
  readonly generations: ReadonlyMap<string, readonly Generation[]>;
  /** The files that are known to be damaged. */
  readonly damage: Damage;
}

/** Lists the files, and does not look for damage. Rejects with OperatorError. */
export async function readContents(folder: string): Promise<ArchiveContents> {
  const lists = await readShardLists(folder);
  const generations = new Map<string, readonly Generation[]>();
  for (const shard of new Set(lists.flatMap(({ shards }) => shards)))
    generations.set(shard, await listGenerations({ folder, shard }));
  return { lists, generations, damage: new Map() };
}

export const listAllGenerations = ({ generations }: ArchiveContents): readonly Generation[] =>
  [...generations.values()].flat();

export const listShardRoutes = ({ generations, damage }: ArchiveContents, shard: string): readonly Route[] =>
  listRoutes(generations.get(shard) ?? [], new Set(damage.keys()));

export const listProblems = (contents: ArchiveContents): readonly string[] => [
  ...contents.damage.values(),
  ...listAllGenerations(contents).flatMap(describeMissingSegments),
];

/**
 * Returns the periods in which each needed shard can be restored, oldest first. `logsEndMs` is the time that the logs of the present
 * shards are known to reach, beyond their last segments.
 */
export function listRestorablePeriods(contents: ArchiveContents, logsEndMs = 0): Period[] {
  const { lists } = contents;
  const presentShards = lists.at(-1)?.shards ?? [];

  function listShardPeriods(shard: string): Period[] {
    const extend = (route: Route) =>
      route.isOpen && presentShards.includes(shard)
        ? { ...route, untilMs: Math.max(route.untilMs, logsEndMs) }
        : route;
    return listPeriods(listShardRoutes(contents, shard).map(extend));
  }

  const periods = lists.flatMap(({ sinceMs, shards }, index) => {
    const nextListMs = lists[index + 1]?.sinceMs ?? Infinity;
    const timeOfList = { fromMs: sinceMs, untilMs: nextListMs - 1 };
    return shards.map(listShardPeriods).reduce(intersectPeriods, [timeOfList]);
  });
  return joinPeriods(periods);
}

function intersectPeriods(first: readonly Period[], second: readonly Period[]): Period[] {
  const overlaps = first.flatMap((a) =>
    second.map((b) => ({ fromMs: Math.max(a.fromMs, b.fromMs), untilMs: Math.min(a.untilMs, b.untilMs) })),
  );
  return overlaps.filter(({ fromMs, untilMs }) => fromMs <= untilMs);
}
