import { mkdir, rm } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';
import { getErrorMessage, OperatorError } from '../../../base/errors.js';
import type { TarantoolBinary } from '../../../node-setup/tarantool-binary.js';
import type { NodeSteps } from '../../node-steps.js';
import { explainFileError } from '../scratch-copy.js';
import { formatTime } from './archive-text.js';
import { ReplicaFollower } from './follow.js';
import { GenerationWriter } from './generation-writer.js';
import { getWorkFolder, listFolder, listGenerations, type ShardLocation } from './layout.js';
import { toMilliseconds } from './moment.js';
import { ArchiveReplica, type ReplicaSettings } from './replica.js';
import type { WrittenMark } from './replica-health.js';
import { findExpiredPaths, listPeriods, listRoutes } from './routes.js';
import { BrokenLogError } from './segments.js';

/* Keeps the archive of a replica set: has the leader write marks, and runs an anonymous replica, which it restarts after any failure. */

/** The precision of a restore for the writes that only marks can date. */
const markIntervalMs = 1_000;
const restartDelayMs = 2_000;
/** If the replica fails this often in a row to load its own files, they are damaged. */
const maxFailedLoads = 3;

export interface ArchiverOptions {
  readonly location: ShardLocation;
  readonly replicaSetUuid: string;
  readonly shard: NodeSteps['shards']['all'][number];
  readonly nodes: NodeSteps;
  readonly replication: Omit<ReplicaSettings, 'hasData'>;
  readonly tarantool: TarantoolBinary;
  readonly keepMs: number;
  readonly report: (text: string) => void;
}

/** The nodes are those of another cluster than the one in the archive. */
export class OtherClusterError extends OperatorError {
  constructor(folder: string) {
    super(`${folder} is the archive of another cluster`, [
      'a restored cluster counts as another one. Keep that folder, and name a new one',
    ]);
  }
}

export class Archiver {
  readonly #options: ArchiverOptions;
  #writtenMark: WrittenMark | undefined;
  /** The time of the newest mark that can be restored, in microseconds. */
  #archivedUntil: number | undefined;
  #failedLoads = 0;
  /** The last reported failure of each loop. A failure that repeats is reported once. */
  readonly #failures = new Map<'marks' | 'replica', string>();

  constructor(options: ArchiverOptions) {
    this.#options = options;
  }

  /** Resolves when the signal of `nodes` has aborted, and the last segment is closed. Rejects with OtherClusterError. */
  async run(): Promise<void> {
    const ended = new AbortController();
    const signal = AbortSignal.any([this.#options.nodes.signal, ended.signal]);
    const loops = [
      this.#repeat('marks', { pauseMs: markIntervalMs, signal }, () => this.#writeMark()),
      this.#repeat('replica', { pauseMs: restartDelayMs, signal }, () =>
        this.#runReplica(signal).catch(explainFileError),
      ),
    ];
    try {
      await Promise.race(loops);
    } finally {
      ended.abort();
      await Promise.allSettled(loops);
    }
  }

  /** Repeats `work` until the signal aborts. Reports each failure, and rejects only with OtherClusterError. */
  async #repeat(
    loop: 'marks' | 'replica',
    { pauseMs, signal }: { pauseMs: number; signal: AbortSignal },
    work: () => Promise<void>,
  ): Promise<void> {
    while (!signal.aborted) {
      try {
        await work();
      } catch (error) {
        if (error instanceof OtherClusterError) throw error;
        if (!signal.aborted) this.#reportFailure(loop, getErrorMessage(error));
      }
      // The delay rejects only at the signal.
      await delay(pauseMs, undefined, { signal }).catch(() => {});
    }
  }

  #reportFailure(loop: 'marks' | 'replica', message: string): void {
    if (this.#failures.get(loop) !== message) this.#options.report(`${message}\nTrying again`);
    this.#failures.set(loop, message);
  }

  async #writeMark(): Promise<void> {
    const { nodes, shard, replicaSetUuid, location } = this.#options;
    const request = { replicaSetUuid, archivedUntil: this.#archivedUntil };
    const { result } = await nodes.runOnLeader(shard, 'archive.mark', request);
    if (result === null) throw new OtherClusterError(location.folder);
    this.#writtenMark = result;
    this.#failures.delete('marks');
  }

  /** Runs the replica until it fails. If it can never go on, removes its files, so that the next run begins a new generation. */
  async #runReplica(signal: AbortSignal): Promise<void> {
    const { location, tarantool, keepMs, report } = this.#options;
    // On a full disk, this can make room for the replica.
    await this.#removeExpiredFiles();
    const { writer, hasData } = await this.#openGeneration();
    const replica = ArchiveReplica.spawn(tarantool, writer.replicaFolder);
    const stopReplica = () => void replica.stop();
    signal.addEventListener('abort', stopReplica);
    try {
      signal.throwIfAborted();
      const isRetry = this.#failures.has('replica');
      if (!isRetry) report(hasData ? 'Continuing the log' : 'Copying the data for a new base');
      await this.#startReplica(replica, { hasData });
      await new ReplicaFollower({
        replica,
        writer,
        tarantoolVersion: tarantool.version,
        keepMs,
        signal,
        getWrittenMark: () => this.#writtenMark,
        onArchived: (markAt) => this.#noteArchived(markAt),
        onBase: (timeMs) => this.#reportBase(timeMs),
        onSegments: () => this.#removeExpiredFiles(),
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
    await mkdir(writer.replicaFolder, { recursive: true });
    return { writer, hasData: false };
  }

  async #startReplica(replica: ArchiveReplica, { hasData }: { hasData: boolean }): Promise<void> {
    const { replication, replicaSetUuid, location } = this.#options;
    const copiedUuid = await replica.start({ ...replication, hasData }).catch((error: unknown) => {
      this.#failedLoads = hasData ? this.#failedLoads + 1 : 0;
      const isDiskFull = getErrorMessage(error).includes('No space left');
      if (this.#failedLoads < maxFailedLoads || isDiskFull) throw error;
      throw new BrokenLogError(getErrorMessage(error));
    });
    this.#failedLoads = 0;
    if (copiedUuid !== replicaSetUuid) throw new OtherClusterError(location.folder);
  }

  #noteArchived(markAt: number): void {
    const isProgress = this.#archivedUntil !== undefined && markAt > this.#archivedUntil;
    if (isProgress && this.#failures.delete('replica')) this.#options.report('The archive grows again');
    this.#archivedUntil = markAt;
  }

  /** Reports a new base, and the gap before it if there is one. */
  async #reportBase(timeMs: number): Promise<void> {
    const { location, report } = this.#options;
    const periods = listPeriods(listRoutes(await listGenerations(location), new Set()));
    const earlier = periods.at(-2);
    const beginsPeriod = periods.at(-1)?.fromMs === timeMs;
    if (beginsPeriod && earlier !== undefined)
      report(`Gap: no time between ${formatTime(earlier.untilMs)} and ${formatTime(timeMs)} can be restored`);
    report(`New base of ${formatTime(timeMs)}`);
  }

  async #removeExpiredFiles(): Promise<void> {
    if (this.#writtenMark === undefined) return;
    const { location, keepMs } = this.#options;
    const nowMs = toMilliseconds(this.#writtenMark.at);
    const paths = findExpiredPaths(await listGenerations(location), nowMs - keepMs);
    for (const path of paths) await rm(path, { recursive: true, force: true });
  }
}
