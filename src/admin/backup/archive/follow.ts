import { setTimeout as delay } from 'node:timers/promises';
import { OperatorError } from '../../../base/errors.js';
import type { GenerationWriter } from './generation-writer.js';
import { toMilliseconds } from './moment.js';
import type { ArchiveReplica, ReplicaSettings } from './replica.js';
import { decideReplicaHealth, type WrittenMark } from './replica-health.js';
import { isBaseDue } from './retention.js';
import { BrokenLogError } from './segments.js';

/* The state "following" of shard-archiver.ts: watches the anonymous replica, and copies its files into segments and bases. */

const pollIntervalMs = 250;
/** A copy of the closed files on another host lacks at most this much. */
const segmentIntervalMs = 60_000;
/** A mark is lost only if this many polls in a row miss it: its confirmation reaches the replica's log a moment before it takes effect. */
const pollsToConfirmBreak = 8;

export interface FollowOptions {
  readonly replica: ArchiveReplica;
  readonly writer: GenerationWriter;
  readonly tarantoolVersion: string;
  readonly keepMs: number;
  readonly signal: AbortSignal;
  /** Returns the nodes that config.yaml has now. */
  readonly listSources: () => ReplicaSettings['nodes'];
  /** Returns the last mark that the cluster has confirmed. */
  readonly getWrittenMark: () => WrittenMark | undefined;
  /** Gets the time, in microseconds, of each mark that can be restored. */
  readonly onArchived: (markAt: number) => void;
  readonly onBase: (timeMs: number) => Promise<void>;
  /** Called after new segments, and after a new base. */
  readonly onFiles: () => Promise<void>;
}

/** One run of the replica. */
export class ReplicaFollower {
  readonly #options: FollowOptions;
  /** The time of the newest mark in the replica's log, in microseconds. */
  #markAt: number | undefined;
  #baseTimesMs: readonly number[] = [];

  constructor(options: FollowOptions) {
    this.#options = options;
  }

  /** Runs until the signal aborts, or something fails. Always rejects, after it has stopped the replica and closed the last segment. */
  async run(): Promise<never> {
    const { replica } = this.#options;
    await this.#readBaseTimes();

    const ended = new AbortController();
    const signal = AbortSignal.any([this.#options.signal, ended.signal]);
    const loops = [this.#watchReplica(signal), this.#copyFiles(signal)] as const;
    try {
      return await Promise.race(loops);
    } finally {
      ended.abort();
      await replica.stop();
      await Promise.allSettled(loops);
      await this.#closeSegments();
    }
  }

  async #watchReplica(signal: AbortSignal): Promise<never> {
    const { replica, listSources, getWrittenMark, onArchived } = this.#options;
    let brokenPolls = 0;
    for (;;) {
      await replica.useSources(listSources());
      const writtenMark = getWrittenMark();
      const status = await replica.readStatus();
      this.#markAt = status.markAt;
      if (status.markAt !== undefined && this.#baseTimesMs.length > 0) onArchived(status.markAt);

      const health = decideReplicaHealth(status, writtenMark);
      if (health.kind === 'stopped') throw new OperatorError('The replica has stopped', [health.reason]);
      brokenPolls = health.kind === 'broken' ? brokenPolls + 1 : 0;
      if (health.kind === 'broken' && brokenPolls >= pollsToConfirmBreak)
        throw new BrokenLogError(health.reason);
      await delay(pollIntervalMs, undefined, { signal });
    }
  }

  async #copyFiles(signal: AbortSignal): Promise<never> {
    let nextSegmentAt = performance.now();
    for (;;) {
      await delay(pollIntervalMs, undefined, { signal });
      const needsBase = this.#needsBase();
      if (!needsBase && performance.now() < nextSegmentAt) continue;

      // A snapshot lets the replica remove old logs, so they must be copied first.
      await this.#closeSegments();
      if (needsBase) await this.#addBase(signal);
      nextSegmentAt = performance.now() + segmentIntervalMs;
    }
  }

  async #readBaseTimes(): Promise<void> {
    const { bases } = await this.#options.writer.read();
    this.#baseTimesMs = bases.map(({ timeMs }) => timeMs);
  }

  #needsBase(): boolean {
    if (this.#markAt === undefined) return false;
    const { keepMs } = this.#options;
    return isBaseDue(this.#baseTimesMs, {
      keepMs,
      leaderTimeMs: toMilliseconds(this.#markAt),
      hostTimeMs: Date.now(),
    });
  }

  async #closeSegments(): Promise<void> {
    if (this.#markAt === undefined) return;
    await this.#options.writer.closeSegments(toMilliseconds(this.#markAt));
    await this.#options.onFiles();
  }

  async #addBase(signal: AbortSignal): Promise<void> {
    const { replica, writer, tarantoolVersion, onFiles, onBase } = this.#options;
    const { files, member } = await replica.writeSnapshot();
    const timeMs = toMilliseconds(await this.#waitForNextMark(signal));
    await this.#closeSegments();

    await writer.addBase({ tarantool: tarantoolVersion, timeMs, member, files });
    await this.#readBaseTimes();
    await onFiles();
    await onBase(timeMs);
  }

  /** Resolves to the time of a mark that arrives after this call. Without a leader, that takes until there is one. */
  async #waitForNextMark(signal: AbortSignal): Promise<number> {
    const { markAt: currentMarkAt } = await this.#options.replica.readStatus();
    for (;;) {
      await delay(pollIntervalMs, undefined, { signal });
      const markAt = this.#markAt;
      if (markAt !== undefined && markAt !== currentMarkAt) return markAt;
    }
  }
}
