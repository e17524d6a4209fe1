import { mkdir, rm, statfs } from 'node:fs/promises';
import { getErrorMessage, OperatorError } from '../../../base/errors.js';
import type { TarantoolBinary } from '../../../node-setup/tarantool-binary.js';
import type { ArchiveGap } from '../../../tarantool/archive-status.js';
import type { NodeSteps } from '../../node-steps.js';
import type { ArchivedShard, ArchiveMark } from '../../steps/step-results.js';
import { explainFileError } from '../scratch-copy.js';
import { ReplicaFollower } from './follow.js';
import { GenerationWriter } from './generation-writer.js';
import { getWorkFolder, listFolder, listGenerations, type ShardLocation } from './layout.js';
import { toMilliseconds } from './moment.js';
import { FailureReport, repeat } from './repeat.js';
import { ArchiveReplica, type ReplicaSettings } from './replica.js';
import { findOldestKeptRoute, listPathsBefore } from './retention.js';
import { BrokenLogError } from './segments.js';

/*
 * Keeps the archive of one replica set. layout.ts describes the files: generations, bases and segments.
 *
 * Two loops run side by side. One has the leader write a mark every second, which puts the time into the log. The other runs an
 * anonymous replica, which receives that log. No variable holds the state of the archive. The state follows from the files, so a
 * restart of the command continues like a restart of the replica.
 *
 * | state | what happens | next state |
 * | --- | --- | --- |
 * | copying | The replica has no snapshot. A new generation begins, and the replica copies all data from a node. | following |
 * | loading | The replica has a snapshot, and loads its files to continue the newest generation. | following |
 * | following | follow.ts copies the log into segments, and adds bases. From the first base on, each received mark can be restored. | stopped or broken |
 * | stopped | A failure, such as a full disk, has ended the replica. Its files stay. | loading; copying without a snapshot |
 * | broken | The log can never be continued (`BrokenLogError`). The files of the replica are removed. | copying |
 *
 * Copying and loading can also end as stopped or broken. Unreachable nodes do not end following, because the replica reconnects.
 *
 * The log is broken if the nodes cannot supply its next rows (replica-health.ts), if the files of the replica are damaged, or if the
 * replica set was replaced. Earlier generations can still be restored. The time from their end to the next base is a gap.
 */

/** The precision of a restore for the writes that only marks can date. */
const markIntervalMs = 1_000;
const restartDelayMs = 2_000;
/** If the replica fails this often in a row to load its own files, they are damaged. */
const maxFailedLoads = 3;
/** Room for a log of the replica, and for its copy. */
const minFreeMegabytes = 64;

export interface ShardArchiverOptions {
  readonly location: ShardLocation;
  readonly shard: NodeSteps['shards']['all'][number];
  readonly nodes: NodeSteps;
  readonly tarantool: TarantoolBinary;
  readonly project: string;
  readonly keepMs: number;
  /** Returns the nodes to replicate from. */
  readonly listSources: () => ReplicaSettings['nodes'];
  /** Rejects unless the nodes are those of the archived cluster. */
  readonly assertSameCluster: () => Promise<void>;
  /** Returns the newest time that the whole archive can restore, in microseconds, if that is known. */
  readonly getRestorableUntil: () => number | undefined;
  readonly getGap: () => ArchiveGap | undefined;
  readonly onMark: (mark: ArchiveMark) => Promise<void>;
  readonly onBase: (timeMs: number) => Promise<void>;
  readonly report: (text: string) => void;
}

export class ShardArchiver {
  readonly #options: ShardArchiverOptions;
  readonly #markFailures: FailureReport;
  readonly #replicaFailures: FailureReport;
  #writtenMark: ArchiveMark | undefined;
  #archivedUntil: number | undefined;
  #keptSinceMs = 0;
  #failedLoads = 0;

  constructor(options: ShardArchiverOptions) {
    this.#options = options;
    this.#markFailures = new FailureReport(options.report);
    this.#replicaFailures = new FailureReport(options.report);
  }

  /** The time of the newest mark that can be restored, in microseconds. */
  get archivedUntil(): number | undefined {
    return this.#archivedUntil;
  }

  /** The times before this one have expired. */
  get keptSinceMs(): number {
    return this.#keptSinceMs;
  }

  /** Resolves when the signal has aborted, and the last segment is closed. Reports all failures, and never rejects. */
  run(signal: AbortSignal): Promise<void> {
    const options = { pauseMs: restartDelayMs, signal, failures: this.#markFailures };
    return repeat(() => this.#followData(signal), options);
  }

  /** Follows the replica set until the signal aborts, or its nodes have other data. */
  async #followData(stopSignal: AbortSignal): Promise<void> {
    const { nodes, shard, assertSameCluster } = this.#options;
    const { result: identity } = await nodes.runOnLeader(shard, 'archive.identify');
    await assertSameCluster();

    const replaced = new AbortController();
    const signal = AbortSignal.any([stopSignal, replaced.signal]);
    const writeMark = () => this.#writeMark(identity, { onOtherData: () => replaced.abort() });
    const runReplica = () => this.#runReplica(identity, signal).catch(explainFileError);
    await Promise.all([
      repeat(writeMark, { pauseMs: markIntervalMs, signal, failures: this.#markFailures }),
      repeat(runReplica, { pauseMs: restartDelayMs, signal, failures: this.#replicaFailures }),
    ]);
  }

  async #writeMark({ dataId }: ArchivedShard, { onOtherData }: { onOtherData: () => void }): Promise<void> {
    const { nodes, shard, getRestorableUntil, getGap, onMark } = this.#options;
    const request = { dataId, archivedUntil: getRestorableUntil(), gap: getGap() };
    const { result: mark } = await nodes.runOnLeader(shard, 'archive.mark', request);
    if (mark === null) return onOtherData();

    this.#writtenMark = mark;
    await onMark(mark).catch(explainFileError);
    this.#markFailures.clear();
  }

  /** Runs the replica once. Resolves if its log is broken, and rejects if it has stopped for another reason. */
  async #runReplica(identity: ArchivedShard, signal: AbortSignal): Promise<void> {
    const { location, tarantool, project, keepMs, listSources, onBase, report } = this.#options;
    // On a full disk, this can make room for the replica.
    await this.#removeExpiredFiles();
    await assertFreeSpace(location.folder);
    const { writer, hasData } = await this.#openGeneration();
    const replica = ArchiveReplica.spawn(tarantool, { folder: writer.replicaFolder, project });
    const stopReplica = () => void replica.stop();
    signal.addEventListener('abort', stopReplica);
    try {
      signal.throwIfAborted();
      const isRetry = this.#replicaFailures.isFailing;
      if (!isRetry) report(hasData ? 'Continuing the log' : 'Copying the data for a new base');
      await this.#startReplica(replica, { ...identity, hasData });
      await new ReplicaFollower({
        replica,
        writer,
        tarantoolVersion: tarantool.version,
        keepMs,
        signal,
        listSources,
        getWrittenMark: () => this.#writtenMark,
        onArchived: (markAt) => this.#noteArchived(markAt),
        onBase,
        onFiles: () => this.#removeExpiredFiles(),
      }).run();
    } catch (error) {
      if (!(error instanceof BrokenLogError)) throw error;
      report(error.message);
      await replica.stop();
      await rm(getWorkFolder(location), { recursive: true });
    } finally {
      signal.removeEventListener('abort', stopReplica);
      await replica.stop();
    }
  }

  /** Continues the newest generation if the replica still has its files. Otherwise begins a new one. */
  async #openGeneration(): Promise<{ writer: GenerationWriter; hasData: boolean }> {
    const { location } = this.#options;
    const generations = await listGenerations(location);
    const newest = new GenerationWriter(location, generations.at(-1)?.number ?? 0);
    const replicaFiles = await listFolder(newest.replicaFolder);
    if (replicaFiles.some((name) => name.endsWith('.snap'))) return { writer: newest, hasData: true };

    const writer = new GenerationWriter(location, newest.number + 1);
    await rm(getWorkFolder(location), { recursive: true, force: true });
    await mkdir(writer.replicaFolder, { recursive: true, mode: 0o700 });
    return { writer, hasData: false };
  }

  async #startReplica(
    replica: ArchiveReplica,
    { replicaSetUuid, replicationTimeout, hasData }: ArchivedShard & { hasData: boolean },
  ): Promise<void> {
    const settings = { nodes: this.#options.listSources(), replicationTimeout, hasData };
    const copiedUuid = await replica.start(settings).catch((error: unknown) => {
      this.#failedLoads = hasData ? this.#failedLoads + 1 : 0;
      const isDiskFull = getErrorMessage(error).includes('No space left');
      if (this.#failedLoads < maxFailedLoads || isDiskFull) throw error;
      throw new BrokenLogError(getErrorMessage(error));
    });
    this.#failedLoads = 0;
    if (copiedUuid !== replicaSetUuid) throw new BrokenLogError('the replica set has been replaced');
  }

  #noteArchived(markAt: number): void {
    const isProgress = this.#archivedUntil !== undefined && markAt > this.#archivedUntil;
    if (isProgress && this.#replicaFailures.isFailing) {
      this.#replicaFailures.clear();
      this.#options.report('The archive grows again');
    }
    this.#archivedUntil = markAt;
  }

  async #removeExpiredFiles(): Promise<void> {
    if (this.#writtenMark === undefined) return;
    const { location, keepMs } = this.#options;
    const retention = { keepMs, leaderTimeMs: toMilliseconds(this.#writtenMark.at), hostTimeMs: Date.now() };
    const generations = await listGenerations(location);
    const oldestKept = findOldestKeptRoute(generations, retention);
    if (oldestKept === undefined) return;

    this.#keptSinceMs = Math.min(oldestKept.base.timeMs, retention.hostTimeMs);
    for (const path of listPathsBefore(generations, oldestKept))
      await rm(path, { recursive: true, force: true });
  }
}

/** Each connection of the replica makes the nodes keep their logs for longer, so a replica that cannot store them must stay away. */
async function assertFreeSpace(folder: string): Promise<void> {
  const { bavail: freeBlocks, bsize: blockBytes } = await statfs(folder);
  if (freeBlocks * blockBytes >= minFreeMegabytes * 2 ** 20) return;
  throw new OperatorError(`The disk of ${folder} has less than ${minFreeMegabytes} MB free`, [
    'enlarge the disk, or restart with a shorter --keep',
  ]);
}
