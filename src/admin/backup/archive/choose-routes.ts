import { OperatorError } from '../../../base/errors.js';
import { describeMoment, formatTime } from './archive-text.js';
import {
  type ArchiveContents,
  listAllGenerations,
  listProblems,
  listRestorablePeriods,
  listShardRoutes,
  readContents,
} from './contents.js';
import { findAllDamage, findDamage } from './damage.js';
import type { Segment } from './layout.js';
import { findShardPosition, type Moment, toMilliseconds } from './moment.js';
import { findNearestTime, findRouteTo, type Route } from './routes.js';
import { findListAt } from './shard-lists.js';

/* Chooses the files from which a moment is restored. */

export interface ShardRoute {
  readonly shard: string;
  readonly route: Route;
  /** The segments of the route that the moment can need. */
  readonly segments: readonly Segment[];
}

/** A transaction is in the log at most this long after the time in its id. */
const maxCommitDelayMs = 60_000;

/**
 * Resolves to a route for each shard of the moment. Usually checks only the files that are needed. After finding damage, it checks all, and
 * takes other routes if there are any. Rejects with OperatorError, which names the nearest time that works.
 */
export async function chooseIntactRoutes(folder: string, moment: Moment): Promise<readonly ShardRoute[]> {
  const contents = await readContents(folder);
  const routes = chooseRoutes(contents, { folder, moment });
  const damage = await findDamage({
    bases: routes.map(({ route }) => route.base),
    segments: routes.flatMap(({ segments }) => segments),
  });
  if (damage.size === 0) return routes;

  const allDamage = await findAllDamage(listAllGenerations(contents));
  return chooseRoutes({ ...contents, damage: allDamage }, { folder, moment });
}

function chooseRoutes(
  contents: ArchiveContents,
  { folder, moment }: { folder: string; moment: Moment },
): readonly ShardRoute[] {
  const shards = listNeededShards(contents, moment);
  const routes = shards.flatMap((shard) => {
    const route = findRoute(listShardRoutes(contents, shard), moment, shard);
    return route === undefined ? [] : [{ shard, route, segments: selectSegments(route, moment) }];
  });
  if (shards.length > 0 && routes.length === shards.length) return routes;

  const wantedMs = getTime(moment);
  const periods = listRestorablePeriods(contents);
  const nearestMs = wantedMs === undefined ? periods.at(-1)?.untilMs : findNearestTime(periods, wantedMs);
  const advice =
    nearestMs === undefined
      ? 'it has no complete base. A new archive has one when `archive` has printed "New base" for each shard'
      : `the nearest time that works is --at ${formatTime(nearestMs)}`;
  throw new OperatorError(`${folder} cannot restore ${describeMoment(moment)}`, [
    ...listProblems(contents),
    advice,
  ]);
}

function listNeededShards({ lists }: ArchiveContents, moment: Moment): readonly string[] {
  if (moment.kind === 'position') return moment.shards.map(({ shard }) => shard).toSorted();
  return findListAt(lists, getTime(moment) ?? Infinity)?.shards ?? [];
}

function findRoute(routes: readonly Route[], moment: Moment, shard: string): Route | undefined {
  const timeMs = getTime(moment);
  if (timeMs !== undefined) return findRouteTo(routes, timeMs);

  const position = findShardPosition(moment, shard);
  if (position === undefined) return routes.findLast(({ isOpen }) => isOpen);
  return routes.find(
    ({ generation, base }) => generation === position.generation && base.firstSegment === position.base,
  );
}

/** Returns a time that the route to a moment must include, if that is known. */
export function getTime(moment: Moment): number | undefined {
  if (moment.kind === 'time') return moment.timeMs;
  // A base of the same millisecond can already have the transaction.
  return moment.kind === 'before' ? toMilliseconds(moment.at) - 1 : undefined;
}

/** Leaves out the segments after a time. Those until a later mark stay, which tells the replay that it has passed the time. */
function selectSegments({ segments }: Route, moment: Moment): readonly Segment[] {
  const timeMs = getTime(moment);
  if (timeMs === undefined) return segments;

  const lastTimeMs = moment.kind === 'before' ? timeMs + maxCommitDelayMs : timeMs;
  const lastEarlier = segments.findLastIndex(({ untilMs }) => untilMs <= lastTimeMs);
  // Where the clock goes back, the later times before it can be wrong.
  const lastStepBack = segments.findLastIndex(
    ({ untilMs }, index) => untilMs < (segments[index - 1]?.untilMs ?? 0),
  );
  const lastNeeded = Math.max(lastEarlier + 1, lastStepBack);
  return segments.slice(0, lastNeeded + 1);
}
