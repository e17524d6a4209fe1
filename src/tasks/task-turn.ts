import { randomUUID } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import { collectClaims } from '../extensions/contention/claims.js';
import { ReadsChangedError, TaskReadsChangedError } from '../records/query/read.js';
import { TaskForwardedError, type TaskCompletion } from '../records/query/tasks.js';
import type { LeaderTurn } from '../records/query/write.js';
import { HopelessConflictError } from './failures.js';
import { type AttemptContext, commitTask, type TaskWork } from './task-call.js';

/*
 * A conflict does not end the attempt of a serializable task. When the leader refuses a commit, it holds what the task has read for
 * another call of the function, which is made at once: write/task_turns.lua. If a slow function loses even then, the task fails for good,
 * because further calls would only repeat its outside effects.
 *
 * A task takes no turn in its gateway: mutations would wait there for as long as its function runs, which can be minutes.
 */

/** The function of a task has returned, and its work is not committed yet. */
export interface TimedWork {
  readonly work: TaskWork;
  readonly durationMs: number;
}

export interface FinishedCall extends TimedWork {
  /** Calls the function again. Resolves to undefined if the row of the task is gone. */
  readonly repeat: () => Promise<FinishedCall | undefined>;
}

export type CommitOutcome = { readonly refusedRows: number } | { readonly error: unknown };

/** Where a commit is applied. */
type CommitPlace = Pick<TaskCompletion, 'bucket' | 'isForwarded'>;

/** A turn lasts for twice the time of the refused call, and this much more: the time of a service varies. */
const turnMarginMs = 2_000;
/** Of the request timeout. The writes that wait for a turn need the rest. */
const maxTurnShare = 0.8;
/** A task fails for good when the calls that no turn could protect have taken this long. A quick call can still win by chance. */
const maxLostMs = 1_000;
/** After this many quick calls, the attempt fails, and the task is retried later. */
const maxCalls = 20;
/** The leader lets only so many turns wait, and refuses the others at once. */
const askAgainPauseMs = 200;

/** The turns of one task, or of one row of a task with `each`. Must be released. */
export class TaskTurn {
  readonly #context: AttemptContext;
  readonly #id = randomUUID();
  /** True while the leader holds rows for the next commit. */
  #isHeld = false;
  #hasLost = false;
  #lostMs = 0;

  constructor(context: AttemptContext) {
    this.#context = context;
  }

  /**
   * Sends a commit that asks for a turn if it is refused. After a ReadsChangedError, the function must run again at once. The error is a
   * HopelessConflictError if it must not. Rejects like `send`, or with the reason of an abort.
   */
  async commit(call: TimedWork, send: (work: TaskWork) => Promise<CommitOutcome>): Promise<CommitOutcome> {
    const { clock, signal, tally } = this.#context;
    const turn = this.#buildRequest(call);
    if (turn === undefined) await this.release();

    for (;;) {
      const sentAt = clock.now();
      const outcome = await send({ ...call.work, turn });
      if (!('error' in outcome)) this.#isHeld = false;
      if (!('error' in outcome) || !(outcome.error instanceof ReadsChangedError)) return outcome;

      const { error } = outcome;
      const given = error instanceof TaskReadsChangedError ? error.turn : undefined;
      this.#isHeld = given?.isGranted === true;
      const isTooSlow = call.durationMs > this.#maxTurnMs;
      if (given?.wasHeld === true || (isTooSlow && this.#hasLost)) this.#lostMs += call.durationMs;
      this.#hasLost = true;
      if (this.#lostMs > maxLostMs) return { error: new HopelessConflictError(error.read.space.name) };

      tally.reportTurnWait(error.read.space.name, clock.now() - sentAt);
      if (given?.isGranted !== false) return outcome;
      await delay(askAgainPauseMs);
      signal.throwIfAborted();
    }
  }

  /** Frees the rows of a turn that gets no commit. Never rejects: the turn also ends by itself. */
  async release(): Promise<void> {
    if (!this.#isHeld) return;
    this.#isHeld = false;
    const { queue } = this.#context;
    await Promise.allSettled(
      queue.shards.all.map((shard) => queue.callShard({ shard }, 'release_turn', { id: this.#id })),
    );
  }

  get #maxTurnMs(): number {
    return maxTurnShare * this.#context.requestTimeoutMs;
  }

  /** Returns undefined if a turn cannot help. */
  #buildRequest({ work: { reads, toClaim }, durationMs }: TimedWork): LeaderTurn | undefined {
    if (durationMs > this.#maxTurnMs || reads.length === 0 || toClaim === undefined) return undefined;
    return {
      gatewayId: this.#id,
      claims: collectClaims(reads, toClaim),
      holdsRows: true,
      durationMs: Math.min(2 * durationMs + turnMarginMs, this.#maxTurnMs),
    };
  }
}

/** Commits the work of a call, or that of a repetition. Rejects like `commitTask`, or with the error of the function. */
export async function commitInTurn(
  context: AttemptContext,
  firstCall: FinishedCall,
  place: CommitPlace,
): Promise<void> {
  const send = (work: TaskWork): Promise<CommitOutcome> =>
    commitTask(context, work, place).then(
      (refusedRows) => ({ refusedRows }),
      (error: unknown) => ({ error }),
    );

  const turn = new TaskTurn(context);
  let call = firstCall;
  let conflict: ReadsChangedError | undefined;
  try {
    for (let callCount = 1; ; callCount++) {
      const outcome = await turn.commit(call, send);
      if (!('error' in outcome)) return;
      const { error } = outcome;
      // An attempt writes to one shard only.
      if (error instanceof TaskForwardedError) throw conflict ?? error;
      if (!(error instanceof ReadsChangedError) || callCount === maxCalls) throw error;
      conflict = error;

      const repetition = await call.repeat();
      if (repetition === undefined) throw conflict;
      call = repetition;
    }
  } finally {
    await turn.release();
  }
}
