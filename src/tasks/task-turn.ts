import { randomUUID } from 'node:crypto';
import { collectClaims, toLeaderTurnMs } from '../extensions/contention/claims.js';
import { ReadsChangedError } from '../records/query/read.js';
import { TaskForwardedError, type TaskCompletion } from '../records/query/tasks.js';
import type { LeaderTurn } from '../records/query/write.js';
import { type AttemptContext, commitTask, type TaskWork } from './task-call.js';

/*
 * Keeps a serializable task from starving on a busy row. If the leader refuses the commit of a task that is being retried, it holds the
 * rows of that commit for one more call of the function: write/turns.lua. Unlike a mutation, a task gets no further calls before its
 * next pause, because each call repeats its outside effects.
 */

/** The function of a task has returned, and its work is not committed yet. */
export interface FinishedCall {
  readonly work: TaskWork;
  readonly durationMs: number;
  /** Calls the function again. Resolves to undefined if the row of the task is gone. */
  readonly repeat: () => Promise<TaskWork | undefined>;
}

/** Where a commit is applied. */
type CommitPlace = Pick<TaskCompletion, 'bucket' | 'isForwarded'>;

/** Other writes wait for less than a second, so a slower function would lose again. */
const maxCallMs = 1_000;

function requestTurn({ task }: AttemptContext, { work, durationMs }: FinishedCall): LeaderTurn | undefined {
  const { reads, toClaim } = work;
  const isRetry = task.attempt - (task.each?.earlier_attempts ?? 0) > 1;
  if (!isRetry || durationMs > maxCallMs || reads.length === 0 || toClaim === undefined) return undefined;
  return {
    // No gateway orders a task among its calls, so the leader must.
    gatewayId: randomUUID(),
    claims: collectClaims(reads, toClaim),
    holdsRows: true,
    durationMs: toLeaderTurnMs(durationMs),
  };
}

/** Commits the work of a call, or that of its repetition during a turn. Rejects like `commitTask`, or with the error of the function. */
export async function commitInTurn(
  context: AttemptContext,
  call: FinishedCall,
  place: CommitPlace,
): Promise<void> {
  const turn = requestTurn(context, call);
  try {
    await commitTask(context, { turn, ...call.work }, place);
  } catch (conflict) {
    if (turn === undefined || !(conflict instanceof ReadsChangedError)) throw conflict;
    const work = await call.repeat();
    if (work === undefined) throw conflict;

    // This commit ends the turn, and asks for no further one.
    const lastTurn = { ...turn, holdsRows: false, durationMs: 0 };
    await commitTask(context, { turn: lastTurn, ...work }, place).catch((error: unknown) => {
      // An attempt writes to one shard only.
      throw error instanceof TaskForwardedError ? conflict : error;
    });
  }
}
