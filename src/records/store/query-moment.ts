import type { Clock } from '../../base/clock.js';
import { preferNode, toReadModeKey, type ReadMode } from '../query/read-mode.js';

/*
 * Makes all reads of a query see one moment on each shard. The first reply of a node has a "mark", which names that node's rows of that
 * time (records/moments/marks.lua), and the later reads send it back.
 *
 *   unknown  the reads ask for a mark. Reads in flight can get different marks: the first reply wins, and the others are sent again
 *   known    the reads send the mark, to its node
 *   lost     that node has failed, or has forgotten the mark. The query runs again
 */

/** A failover loses the moment once on each shard. A query that loses it more often meets more changes than a node keeps. */
const maxRuns = 6;

/** The mark of the reads that one query sends to one shard in one mode. */
export class ShardMark {
  readonly #moment: QueryMoment;
  #mode: ReadMode;
  #token: string | null = null;

  constructor(moment: QueryMoment, mode: ReadMode) {
    this.#moment = moment;
    this.#mode = mode;
  }

  /** The mode that leads a read to the node of the mark. */
  get mode(): ReadMode {
    return this.#mode;
  }

  /** Returns what a read in a mode sends: the token, or true to get a mark. A read that was queued early can go to another follower. */
  toRequest(mode: ReadMode): string | true {
    return mode === this.#mode ? (this.#token ?? true) : true;
  }

  /** Takes the mark that a node has given to a read. Returns false if the query has another mark already. */
  accept(token: string, node: string): boolean {
    if (this.#token !== null) return token === this.#token;
    this.#token = token;
    this.#mode = preferNode(this.#mode, node);
    return true;
  }

  lose(): void {
    this.#moment.isLost = true;
  }
}

/** The marks of one run of a query. */
export class QueryMoment {
  /** True if a read has failed for lack of its mark, even if the project's code has caught that error. */
  isLost = false;
  /** A query mostly has one entry, so a list is faster than a map. */
  readonly #marks: { readonly shard: string; readonly modeKey: string; readonly mark: ShardMark }[] = [];

  getMark(shard: string, mode: ReadMode): ShardMark {
    const modeKey = toReadModeKey(mode);
    for (const entry of this.#marks)
      if (entry.shard === shard && entry.modeKey === modeKey) return entry.mark;

    const mark = new ShardMark(this, mode);
    this.#marks.push({ shard, modeKey, mark });
    return mark;
  }
}

/** Calls `run` with a new moment until one is not lost, and settles like the last call. */
export function runAtOneMoment<T>(
  time: { readonly clock: Clock; readonly deadlineAt: number },
  run: (moment: QueryMoment) => T | Promise<T>,
  runCount = 1,
): T | Promise<T> {
  const moment = new QueryMoment();
  const running = run(moment);
  if (!(running instanceof Promise)) return running;

  const mustRepeat = () => moment.isLost && runCount < maxRuns && time.clock.now() < time.deadlineAt;
  const repeat = () => runAtOneMoment(time, run, runCount + 1);
  return running.then(
    (result) => (mustRepeat() ? repeat() : result),
    (error: unknown) => (mustRepeat() ? repeat() : Promise.reject(error)),
  );
}
