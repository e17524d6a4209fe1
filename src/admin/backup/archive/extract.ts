import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { OperatorError } from '../../../base/errors.js';
import type { Terminal } from '../../../base/terminal.js';
import { findBucketProblems, measureFile, type ShardBackup, writeManifest } from '../manifest.js';
import { assertSameMajorVersion, type OpenBackupOptions } from '../scratch-copy.js';
import { describeMoment, describeStep, formatTime } from './archive-text.js';
import { decideSettlement, findMissingReceivers } from './bucket-owners.js';
import { chooseIntactRoutes, getTime, type ShardRoute } from './choose-routes.js';
import { getReplicaFolder, readArchiveManifest } from './layout.js';
import {
  type ExtractedState,
  findShardPosition,
  formatPosition,
  type Moment,
  type ShardPosition,
  toMilliseconds,
} from './moment.js';
import { replayLogs, type ReplayResult, settleBuckets } from './replay.js';
import { BrokenLogError, DamagedLogError, readNewPieces } from './segments.js';
import { locateTime, type TimeLocation } from './timeline.js';

/* Turns one moment of an archive into an ordinary backup in a temporary folder. From there on, a restore is that of any backup. */

export interface ExtractOptions extends OpenBackupOptions {
  readonly moment: Moment;
  /** The empty temporary folder that becomes the backup. */
  readonly scratch: string;
  readonly terminal: Terminal;
}

interface ReplayedShard extends ReplayResult {
  readonly name: string;
  readonly position: ShardPosition;
  /** The time of the last transaction that has one. */
  readonly timeMs: number;
  /** False if the log ends before the moment. */
  readonly hasReachedMoment: boolean;
  /** Undefined unless the moment is a time. */
  readonly location: TimeLocation | undefined;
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
  const { homeShard } = await readArchiveManifest(folder);
  const routes = await terminal.showProgress('Checking the archive', chooseIntactRoutes(folder, moment));
  const bases = routes.map(({ route }) => route.base);
  for (const base of bases) assertSameMajorVersion(options.tarantool, base.tarantool);

  const replayedShards = await replayShards(routes, options);
  assertClearTime(replayedShards, options);
  const timeMs = Math.min(...replayedShards.map((shard) => shard.timeMs));
  const refuse = (problems: readonly string[]) =>
    new OperatorError(`${folder} cannot restore ${describeMoment(moment)}`, [
      ...problems,
      `the newest time that works is --at ${formatTime(timeMs)}`,
    ]);
  const shortShards = replayedShards.filter(({ hasReachedMoment }) => !hasReachedMoment);
  if (shortShards.length > 0)
    throw refuse(
      shortShards.map(({ name, damage }) => damage ?? `the log of ${name} ends without reaching it`),
    );
  const missingReceivers = findMissingReceivers(replayedShards);
  if (missingReceivers.length > 0)
    throw new OperatorError(`${folder} cannot restore ${describeMoment(moment)}`, [
      `buckets had been sent to ${missingReceivers.join(', ')}, which the archive lacks at that time`,
      'choose a time before that move, or after the buckets had left that shard again',
    ]);

  const shards: ShardBackup[] = [];
  for (const shard of replayedShards) shards.push(await completeShard(shard, replayedShards, options));
  const position = formatPosition(replayedShards.map((shard) => shard.position));
  const manifest = {
    format: 1 as const,
    // The UUIDs of the restored nodes are derived from this, so that nodes from different positions cannot replicate.
    id: [homeShard.dataId, ...bases.map((base) => base.timeMs), position].join('/'),
    tarantool: bases[0]?.tarantool ?? options.tarantool.version,
    bucketCount: replayedShards.find(({ bucketCount }) => bucketCount !== undefined)?.bucketCount ?? null,
    shards,
  };
  const bucketProblems = findBucketProblems(manifest);
  if (bucketProblems.length > 0) throw refuse(bucketProblems);

  await writeManifest(scratch, manifest);
  return { timeMs, position };
}

/** @throws OperatorError with the positions that the wanted time can mean, if a clock has stepped around that time */
function assertClearTime(shards: readonly ReplayedShard[], { folder, moment }: ExtractOptions): void {
  for (const shard of shards) {
    const { name, location } = shard;
    if (location?.kind !== 'unclear') continue;

    const listPositions = (count: number) =>
      shards.map((other) => (other === shard ? { ...other.position, count } : other.position));
    throw new OperatorError(`${folder} cannot restore ${describeMoment(moment)}`, [
      ...location.steps.map((step) => `the clock of ${name} ${describeStep(step)}`),
      'choose another time, or one of these states, of which the first is the oldest:',
      ...location.counts.map((count) => `--position ${formatPosition(listPositions(count))}`),
    ]);
  }
}

async function replayShards(
  routes: readonly ShardRoute[],
  options: ExtractOptions,
): Promise<readonly ReplayedShard[]> {
  const { moment } = options;
  if (moment.kind === 'before') return replayUntilTransaction(routes, options);

  const shards: ReplayedShard[] = [];
  for (const route of routes) shards.push(await replayShard(route, options));
  return shards;
}

/** Stops the shard that has run a transaction just before it, and the other shards at its time. */
async function replayUntilTransaction(
  routes: readonly ShardRoute[],
  options: ExtractOptions,
): Promise<readonly ReplayedShard[]> {
  const { folder, moment } = options;
  const sameTime: Moment = { kind: 'time', timeMs: getTime(moment) ?? 0 };
  for (const candidate of routes) {
    const owner = await replayShard(candidate, options);
    if (!owner.hasReachedMoment) continue;

    const shards: ReplayedShard[] = [];
    for (const route of routes)
      shards.push(route === candidate ? owner : await replayShard(route, { ...options, moment: sameTime }));
    return shards;
  }
  throw new OperatorError(`${folder} cannot restore ${describeMoment(moment)}`, [
    'its log has no such transaction. `backup --verify` lists the times that it has',
  ]);
}

async function replayShard(shardRoute: ShardRoute, options: ExtractOptions): Promise<ReplayedShard> {
  const { shard, route, segments } = shardRoute;
  const { moment, scratch } = options;
  const { base, generation } = route;
  const target = join(scratch, shard);

  const needsTail = route.isOpen && segments.length === route.segments.length;
  const tail = needsTail ? await copyTail(shardRoute, options) : { paths: [] };
  const logs = [...segments.map(({ path }) => path), ...tail.paths];
  const replay = (afterCount: number) =>
    replayLogs({ shard, base, logs, moment, afterCount, target }, options);

  let result = await replay(0);
  const location = moment.kind === 'time' ? locateTime(result.stretches, moment.timeMs) : undefined;
  const hasStoppedAtWrongTime = location?.kind === 'found' && location.afterCount > result.count;
  if (hasStoppedAtWrongTime) result = await replay(location.afterCount);

  const { count, time, damage = tail.damage } = result;
  const timeMs = time === undefined ? base.timeMs : toMilliseconds(time);
  const endsAtNewest = moment.kind === 'newest' && damage === undefined;
  const endsAtTime = moment.kind === 'time' && moment.timeMs <= timeMs;
  const endsAtPosition = findShardPosition(moment, shard)?.count === count;
  return {
    ...result,
    name: shard,
    position: { shard, generation, base: base.firstSegment, count },
    timeMs,
    location,
    damage,
    hasReachedMoment: result.hasMetStop || endsAtNewest || endsAtTime || endsAtPosition,
  };
}

/** Copies the part of the replica's log that is in no segment yet, up to any damage. Resolves to the paths of the copies. */
async function copyTail(
  { shard, route }: ShardRoute,
  { folder, scratch }: ExtractOptions,
): Promise<{ paths: string[]; damage?: string }> {
  const replicaFolder = getReplicaFolder({ folder, shard }, route.generation);
  const paths: string[] = [];
  try {
    for await (const { source, content } of readNewPieces(replicaFolder, route.segments.at(-1))) {
      const path = join(scratch, source);
      await writeFile(path, content, { mode: 0o600 });
      paths.push(path);
    }
  } catch (error) {
    if (error instanceof DamagedLogError) return { paths, damage: error.damage };
    // A copy of an archive has no files of the replica, or outdated ones.
    if (!(error instanceof BrokenLogError)) throw error;
  }
  return { paths };
}

/** Ends the moves of the shard's buckets, and describes its files. */
async function completeShard(
  shard: ReplayedShard,
  allShards: readonly ReplayedShard[],
  options: ExtractOptions,
): Promise<ShardBackup> {
  const { name, timeMs, declaration } = shard;
  const target = join(options.scratch, name);
  const settlement = decideSettlement(shard, allShards);
  const isSettled = settlement.activate.length === 0 && settlement.discard.length === 0;
  const fileNames = isSettled
    ? shard.files
    : await options.terminal.showProgress(
        `Ending the moves of buckets in ${name}`,
        settleBuckets(target, settlement, options),
      );

  const files = [];
  for (const file of fileNames) files.push({ name: file, ...(await measureFile(join(target, file))) });
  const buckets = String(settlement.owned);
  return { name, node: 'the archive', time: formatTime(timeMs), declaration, buckets, rows: {}, files };
}
