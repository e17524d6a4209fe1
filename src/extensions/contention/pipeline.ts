import type { Clock } from '../../base/clock.js';
import { predictedDigest, Row } from '../../records/model/row.js';
import type { Space } from '../../records/model/space.js';
import { haveCommonField, type FieldSet } from '../../records/query/field-use.js';
import {
  ReadsChangedError,
  TurnTakenError,
  type PredictedRow,
  type PredictedValues,
  type Read,
  type SeenRead,
} from '../../records/query/read.js';
import type { Claim } from './claims.js';
import { SentValues } from './sent-values.js';

/*
 * A turn takes two round trips: a read and a commit. Pipelined calls do not wait for these. They share their turn, and read together.
 * Then their code runs, one call at a time, on rows that have the values of the commits which were sent meanwhile. Each call sends its commit
 * behind the previous commit.
 *
 * A call reads its rows itself, by id or by a filter, and under its own rules. Only numbers are replaced in them. The leader verifies these
 * numbers like any other read, also if the code has failed or has written nothing. So a wrong prediction, as after a refused commit, another
 * writer or a failover, only makes calls run again.
 *
 * That can be all calls in flight. So an operation must earn credit, with runs that take a turn, and that could have been pipelined:
 * the code waits for nothing once it has a row, the gateway can predict what it writes to the rows of its turn, and no other writer is in
 * the way. Further rows and a new id cause no wait if they are read ahead: store/transaction/read-ahead.ts.
 */

/** What a run earns for its operation. Pipelining ends if fewer than a third of the runs gain from it, or if a sixth of them are wasted. */
const credits = {
  /** The run had a turn of its own, and could have been pipelined. */
  suitable: 1,
  /** The run has committed on predicted values. */
  predicted: 2,
  /** The run was pipelined, but met no other commit. */
  needless: -1,
  /** The run could not be predicted, or the leader has refused it. */
  harmful: -10,
};
/** Rare conflicts do not reach this number. */
const requiredCredit = 30;
/** Enough for two or three failures of a whole pipeline. */
const maxCredit = 1_000;
/** If pipelining keeps failing, it is tried again after about this many turns. */
const maxDebt = 500;

/** What the pipelined calls of a gateway share. */
export class Pipeline {
  readonly sentValues = new SentValues();
  readonly #creditByOperation = new Map<string, number>();

  admits(operation: string): boolean {
    return (this.#creditByOperation.get(operation) ?? 0) >= requiredCredit;
  }

  noteRun(operation: string, kind: keyof typeof credits): void {
    const credit = (this.#creditByOperation.get(operation) ?? 0) + credits[kind];
    this.#creditByOperation.set(operation, Math.max(-maxDebt, Math.min(credit, maxCredit)));
  }
}

/** What the code of a run has done. */
export interface RunEffects {
  readonly toClaim: (seen: SeenRead) => Claim;
  /** Returns the values that the commit gives to the rows of a read, as far as they are known. Absent if the commit applies no step. */
  readonly predict?: ((seen: SeenRead) => readonly PredictedRow[]) | undefined;
}

interface PipelineRunOptions {
  readonly operation: string;
  readonly pipeline: Pipeline;
  readonly clock: Clock;
  /** False for a run that gets its rows as they are stored, and only earns credit. */
  readonly isPipelined: boolean;
  /** No read of the run was sent before this time. */
  readonly readAt: number;
  readonly reads: readonly SeenRead[];
  /** True if the turn of the call is for this read. */
  readonly isClaimed: (read: Read) => boolean;
}

/** One run of a call that is pipelined or has a turn, from its first row to the reply to its commit. */
export class PipelineRun {
  readonly #options: PipelineRunOptions;
  #resumed: Promise<void> | undefined;
  #hasWaited = false;
  #hasEnded = false;

  constructor(options: PipelineRunOptions) {
    this.#options = options;
  }

  /** True if the code has waited for anything after its first row. */
  get hasWaited(): boolean {
    return this.#hasWaited;
  }

  /** Resolves to the rows that the code gets in place of stored rows. */
  async receive(space: Space, stored: readonly Row[]): Promise<readonly Row[]> {
    const { pipeline, isPipelined, readAt } = this.#options;
    this.#resumed ??= this.#resume();
    await this.#resumed;
    // Code that polls a row must see it change.
    if (!isPipelined || this.#hasWaited) return stored;
    return stored.map((row) => {
      const missing = pipeline.sentValues.findMissing(space, row, readAt);
      return missing.size === 0 ? row : Row.withPredictedValues(space, row, missing);
    });
  }

  async #resume(): Promise<void> {
    // Node.js runs all promise callbacks between two immediates. So code that waits for nothing commits before the next call resumes.
    if (this.#options.isPipelined) await new Promise((resolve) => setImmediate(resolve));
    setImmediate(() => {
      this.#hasWaited = !this.#hasEnded;
    });
  }

  /** To be called when the code has returned or failed. */
  noteEnd(): void {
    this.#hasEnded = true;
  }

  /** Settles like `send`, which must send the commit. Later runs get its values meanwhile. */
  async commit<T>(effects: RunEffects, send: () => Promise<T>): Promise<T> {
    const { operation, pipeline, reads, isClaimed } = this.#options;
    const blocksNextRun = (seen: SeenRead) => isClaimed(seen.read) && !isPredictable(seen, effects);
    const isSuitable = !this.#hasWaited && !reads.some(blocksNextRun);
    if (!isSuitable) pipeline.noteRun(operation, 'harmful');
    // The leader will refuse this commit, so no other run must build on it.
    if (reads.some((seen) => this.#isOutdated(seen))) return send();

    try {
      const result = await this.#shareValues(effects, send);
      if (isSuitable) pipeline.noteRun(operation, this.#rateSuccess());
      return result;
    } catch (error) {
      // The turn of a slow call elsewhere refuses the whole pipeline, but is rare enough.
      const isWasted = error instanceof ReadsChangedError && !(error instanceof TurnTakenError);
      if (isSuitable && isWasted) pipeline.noteRun(operation, 'harmful');
      throw error;
    }
  }

  async #shareValues<T>({ predict }: RunEffects, send: () => Promise<T>): Promise<T> {
    const { pipeline, clock, reads } = this.#options;
    const rows = predict === undefined ? [] : reads.flatMap(predict);
    const commit = pipeline.sentValues.add(rows.some(({ expectsRefusal }) => expectsRefusal) ? [] : rows);
    try {
      const result = await send();
      commit.neededUntil = clock.now();
      return result;
    } catch (error) {
      commit.neededUntil = -Infinity;
      throw error;
    }
  }

  #rateSuccess(): keyof typeof credits {
    const { isPipelined, reads } = this.#options;
    if (!isPipelined) return 'suitable';
    return reads.some(({ result }) => result === predictedDigest) ? 'predicted' : 'needless';
  }

  /** True if another run has sent a value for a field that this run has used. */
  #isOutdated({ read, use }: SeenRead): boolean {
    const { pipeline, readAt } = this.#options;
    if (use === undefined) return false;
    return use.rows.some((row) => {
      const missing = pipeline.sentValues.findMissing(read.space, row, readAt);
      return missing.size > 0 && haveCommonField(use.fields, toFieldSet(missing));
    });
  }
}

const toFieldSet = (values: PredictedValues): FieldSet =>
  new Set(Array.from(values.keys(), ({ index }) => index));

/** False if a run changes a field of a read that it has used, to a value that only the leader knows. */
function isPredictable(seen: SeenRead, { toClaim, predict }: RunEffects): boolean {
  if (predict === undefined) return true;
  const { uses, changes } = toClaim(seen);
  if (changes === 'all') return false;
  const unknownChanges = new Set(changes);
  for (const { values } of predict(seen)) {
    for (const { index } of values.keys()) unknownChanges.delete(index);
  }
  return !haveCommonField(uses, unknownChanges);
}
