import { once } from 'node:events';
import { OperatorError } from '../../../base/errors.js';
import type { TarantoolBinary } from '../../../node-setup/tarantool-binary.js';
import { attachToShards } from '../../../shards/shards.js';
import type { ArchiveGap } from '../../../tarantool/archive-status.js';
import type { NodeSteps } from '../../node-steps.js';
import type { ArchiveMark } from '../../steps/step-results.js';
import { formatTime } from './archive-text.js';
import { listRestorablePeriods, readContents } from './contents.js';
import type { ArchiveManifest } from './layout.js';
import type { ReplicaSettings } from './replica.js';
import { ShardArchiver, type ShardArchiverOptions } from './shard-archiver.js';
import type { ShardTracker } from './shard-tracker.js';

export interface ArchiverOptions extends Pick<ArchiveManifest, 'homeShard'> {
  readonly folder: string;
  readonly nodes: NodeSteps;
  readonly tracker: ShardTracker;
  readonly tarantool: TarantoolBinary;
  /** The folder with the project's Lua modules. */
  readonly project: string;
  readonly keepMs: number;
  /** Returns the nodes from which a shard is replicated. */
  readonly listSources: (shard: string) => ReplicaSettings['nodes'];
  readonly report: (text: string) => void;
}

/** Keeps the archive of a cluster: runs a ShardArchiver for each shard of config.yaml, also for those that are added later. */
export class Archiver {
  readonly #options: ArchiverOptions;
  readonly #shards = new Map<string, ShardArchiver>();
  /** Aborts if the nodes are those of another cluster. */
  readonly #refusal = new AbortController();
  #gap: ArchiveGap | undefined;

  constructor(options: ArchiverOptions) {
    this.#options = options;
  }

  /**
   * Resolves when the signal of `nodes` has aborted, and the last segments are closed. Rejects with OperatorError if the nodes are those
   * of another cluster.
   */
  async run(): Promise<void> {
    const { nodes, folder } = this.#options;
    this.#gap = await findNewestGap(folder);
    const signal = AbortSignal.any([nodes.signal, this.#refusal.signal]);
    // A shard that is removed and added again must wait for its former run, which has the same files.
    const lastRuns = new Map<string, Promise<void>>();

    const detachAll = attachToShards(nodes.shards, (shard) => {
      const detached = new AbortController();
      const run = () => this.#archiveShard(shard, detached.signal);
      lastRuns.set(shard.name, lastRuns.get(shard.name)?.then(run) ?? run());
      return () => detached.abort();
    });
    if (!signal.aborted) await once(signal, 'abort');
    detachAll();
    await Promise.all(lastRuns.values());
    this.#refusal.signal.throwIfAborted();
  }

  async #archiveShard(shard: ShardArchiverOptions['shard'], signal: AbortSignal): Promise<void> {
    const { folder, nodes, tarantool, project, keepMs, listSources } = this.#options;
    const { name } = shard;
    const archiver = new ShardArchiver({
      location: { folder, shard: name },
      shard,
      nodes: nodes.withSignal(signal),
      tarantool,
      project,
      keepMs,
      listSources: () => listSources(name),
      assertSameCluster: () => this.#assertSameCluster(),
      getRestorableUntil: () => this.#getRestorableUntil(),
      getGap: () => this.#gap,
      onMark: (mark) => this.#noteMark(name, mark),
      onBase: (timeMs) => this.#reportBase(name, timeMs),
      report: (text) => this.#reportAbout(name, text),
    });
    this.#shards.set(name, archiver);
    await archiver.run(signal);
    this.#shards.delete(name);
  }

  async #assertSameCluster(): Promise<void> {
    const { folder, nodes, homeShard } = this.#options;
    const shard = nodes.shards.all.find(({ name }) => name === homeShard.name);
    const reply = shard === undefined ? undefined : await nodes.runOnLeader(shard, 'archive.identify');
    if (reply?.result.dataId === homeShard.dataId) return;

    const error = new OperatorError(`${folder} is the archive of another cluster`, [
      'a restored cluster counts as another one. Keep that folder, and name a new one',
    ]);
    this.#refusal.abort(error);
    throw error;
  }

  #getRestorableUntil(): number | undefined {
    const times = this.#options.tracker.neededShards.map((name) => this.#shards.get(name)?.archivedUntil);
    return times.every((time) => time !== undefined) ? Math.min(...times) : undefined;
  }

  /** Rejects with OperatorError if the cluster has a shard that config.yaml lacks. */
  async #noteMark(shard: string, mark: ArchiveMark): Promise<void> {
    const { tracker, homeShard } = this.#options;
    tracker.noteBuckets(shard, mark);
    if (shard !== homeShard.name) return;

    await tracker.update(mark);
    await tracker.removeExpired(this.#shards.get(shard)?.keptSinceMs ?? 0, [...this.#shards.keys()]);
    const unknownShards = tracker.neededShards.filter((name) => !this.#shards.has(name));
    if (unknownShards.length > 0)
      throw new OperatorError(
        `The archive lacks ${unknownShards.join(', ')}, and cannot restore newer times`,
        [
          'give this host the config.yaml of the nodes. If it gets the key sharding only now, restart this command',
        ],
      );
  }

  /** Reports a new base, and the gap before it if there is one. */
  async #reportBase(shard: string, timeMs: number): Promise<void> {
    const { folder, report } = this.#options;
    const gap = await findNewestGap(folder);
    this.#gap = gap;
    if (gap?.to === formatTime(timeMs))
      report(`Gap: no time between ${gap.from} and ${gap.to} can be restored`);
    this.#reportAbout(shard, `New base of ${formatTime(timeMs)}`);
  }

  #reportAbout(shard: string, text: string): void {
    const { nodes, report } = this.#options;
    report(nodes.shards.bucketCount === null ? text : `${shard}: ${text}`);
  }
}

async function findNewestGap(folder: string): Promise<ArchiveGap | undefined> {
  const periods = listRestorablePeriods(await readContents(folder), Infinity);
  const [before, after] = periods.slice(-2);
  if (before === undefined || after === undefined) return undefined;
  return { count: periods.length - 1, from: formatTime(before.untilMs), to: formatTime(after.fromMs) };
}
