import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { OperatorError } from '../../../base/errors.js';
import type { Terminal } from '../../../base/terminal.js';
import { measureFile, writeManifest } from '../manifest.js';
import { assertSameMajorVersion, type OpenBackupOptions } from '../scratch-copy.js';
import { formatTime } from './archive-text.js';
import { type Damage, describeMissingSegments, findAllDamage, findDamage } from './damage.js';

import {
  type Generation,
  getReplicaFolder,
  listGenerations,
  readArchiveManifest,
  type Segment,
  type ShardLocation,
} from './layout.js';
import { type ExtractedState, formatPosition, type Moment, toMilliseconds } from './moment.js';
import { replayLogs, type ReplayResult } from './replay.js';
import { findNearestTime, findRouteTo, listPeriods, listRoutes, type Route } from './routes.js';
import { BrokenLogError, readNewPieces } from './segments.js';

/* Turns one moment of an archive into an ordinary backup in a temporary folder. From there on, a restore is that of any backup. */

export interface ExtractOptions extends OpenBackupOptions {
  readonly moment: Moment;
  /** The empty temporary folder that becomes the backup. */
  readonly scratch: string;
  readonly terminal: Terminal;
}

/** @throws OperatorError if the operator has chosen a moment. For a folder that is no archive. */
export function assertNoMoment({ folder, moment }: Pick<ExtractOptions, 'folder' | 'moment'>): void {
  if (moment.kind === 'newest') return;
  throw new OperatorError(`${folder} is no archive`, [
    '--at, --before and --position need the folder of `employee-gateway archive`. A backup has only one moment',
  ]);
}

/** Rejects with OperatorError, which names the nearest time that works, if the archive cannot restore the moment. */
export async function extractBackup(options: ExtractOptions): Promise<ExtractedState> {
  const { folder, moment, scratch, terminal } = options;
  const { shard } = await readArchiveManifest(folder);
  const location = { folder, shard: shard.name };
  const generations = await listGenerations(location);
  const route = await terminal.showProgress('Checking the archive', chooseIntactRoute(generations, options));
  const { base } = route;
  assertSameMajorVersion(options.tarantool, base.tarantool);

  const segments = selectSegments(route, moment);
  const needsTail = route.isOpen && segments.length === route.segments.length;
  const tail = needsTail ? await copyTail(route, location, scratch) : [];
  const logs = [...segments.map(({ path }) => path), ...tail];
  const target = join(scratch, shard.name);
  const result = await replayLogs({ base, logs, moment, target }, options);

  const timeMs = result.time === undefined ? base.timeMs : toMilliseconds(result.time);
  assertReached(moment, { ...result, timeMs }, folder);

  const position = formatPosition({
    generation: route.generation,
    base: base.firstSegment,
    count: result.count,
  });
  const files = [];
  for (const name of result.files) files.push({ name, ...(await measureFile(join(target, name))) });
  const { declaration } = result;
  await writeManifest(scratch, {
    format: 1,
    // The UUIDs of the restored nodes are derived from this, so that nodes from different positions cannot replicate.
    id: `${shard.uuid}/${base.timeMs}/${position}`,
    tarantool: base.tarantool,
    bucketCount: null,
    shards: [
      {
        name: shard.name,
        node: 'the archive',
        time: formatTime(timeMs),
        declaration,
        buckets: '',
        rows: {},
        files,
      },
    ],
  });
  return { timeMs, position };
}

/** Usually checks only the files that are needed. After finding damage, it checks all, and takes another route if there is one. */
async function chooseIntactRoute(
  generations: readonly Generation[],
  options: ExtractOptions,
): Promise<Route> {
  const route = chooseRoute(generations, new Map(), options);
  const damage = await findDamage({ bases: [route.base], segments: selectSegments(route, options.moment) });
  if (damage.size === 0) return route;
  return chooseRoute(generations, await findAllDamage(generations), options);
}

function chooseRoute(
  generations: readonly Generation[],
  damage: Damage,
  { folder, moment }: ExtractOptions,
): Route {
  const routes = listRoutes(generations, new Set(damage.keys()));
  const route = findRoute(routes, moment);
  if (route !== undefined) return route;

  const wantedMs = getTime(moment);
  const periods = listPeriods(routes);
  const nearestMs = wantedMs === undefined ? periods.at(-1)?.untilMs : findNearestTime(periods, wantedMs);
  const advice =
    nearestMs === undefined
      ? 'it has no complete base. A new archive has one when `archive` prints "New base"'
      : `the nearest time that works is --at ${formatTime(nearestMs)}`;
  const problems = [...damage.values(), ...generations.flatMap(describeMissingSegments)];
  throw new OperatorError(`${folder} cannot restore ${describeMoment(moment)}`, [...problems, advice]);
}

function findRoute(routes: readonly Route[], moment: Moment): Route | undefined {
  const timeMs = getTime(moment);
  if (timeMs !== undefined) return findRouteTo(routes, timeMs);
  if (moment.kind !== 'position') return routes.findLast(({ isOpen }) => isOpen);
  return routes.find(
    ({ generation, base }) => generation === moment.generation && base.firstSegment === moment.base,
  );
}

/** Returns a time that the route to a moment must include, if that is known. */
function getTime(moment: Moment): number | undefined {
  if (moment.kind === 'time') return moment.timeMs;
  // A base of the same millisecond can already have the transaction.
  return moment.kind === 'before' ? toMilliseconds(moment.at) - 1 : undefined;
}

/** Leaves out the segments after a time. Those until a later mark stay, which tells the replay that it has passed the time. */
function selectSegments({ segments }: Route, moment: Moment): readonly Segment[] {
  if (moment.kind !== 'time') return segments;
  const lastNeeded = segments.findIndex(({ untilMs }) => untilMs > moment.timeMs);
  return lastNeeded === -1 ? segments : segments.slice(0, lastNeeded + 1);
}

/** Copies the part of the replica's log that is in no segment yet. Resolves to the paths of the copies. */
async function copyTail(route: Route, location: ShardLocation, scratch: string): Promise<string[]> {
  const replicaFolder = getReplicaFolder(location, route.generation);
  const paths: string[] = [];
  try {
    for await (const { source, content } of readNewPieces(replicaFolder, route.segments.at(-1))) {
      const path = join(scratch, source);
      await writeFile(path, content, { mode: 0o600 });
      paths.push(path);
    }
  } catch (error) {
    // A copy of an archive has no files of the replica, or outdated ones.
    if (!(error instanceof BrokenLogError)) throw error;
  }
  return paths;
}

/** @throws OperatorError if the log has ended before the moment */
function assertReached(moment: Moment, result: ReplayResult & { timeMs: number }, folder: string): void {
  const endsAtTime = moment.kind === 'time' && moment.timeMs <= result.timeMs;
  const endsAtPosition = moment.kind === 'position' && moment.count === result.count;
  if (result.hasMetStop || moment.kind === 'newest' || endsAtTime || endsAtPosition) return;

  throw new OperatorError(`${folder} cannot restore ${describeMoment(moment)}`, [
    `its log ends without reaching it. The newest time that works is --at ${formatTime(result.timeMs)}`,
  ]);
}

function describeMoment(moment: Moment): string {
  if (moment.kind === 'time') return formatTime(moment.timeMs);
  if (moment.kind === 'before')
    return `the state before that transaction of ${formatTime(toMilliseconds(moment.at))}`;
  if (moment.kind === 'position') return `the position ${formatPosition(moment)}`;
  return 'the newest state';
}
