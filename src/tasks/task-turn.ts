import { randomUUID } from 'node:crypto';
import { collectClaims, toLeaderTurnMs } from '../extensions/contention/claims.js';
import { ReadsChangedError } from '../records/query/read.js';
import { TaskForwardedError, type TaskCompletion } from '../records/query/tasks.js';
import type { LeaderTurn } from '../records/query/write.js';
import { type AttemptContext, commitTask, type TaskWork } from './task-call.js';

/*
 * A conflict does not end the attempt of a serializable task. When the leader refuses a commit, it holds the rows of that commit for
 * another call of the function (write/turns.lua), which is made at once. A task takes no turn in its gateway: mutations would wait there
 * for as long as its function runs, which can be minutes.
 */

/** The function of a task has returned, and its work is not committed yet. */
export interface FinishedCall {
  readonly work: TaskWork;
  readonly durationMs: number;
  /** Calls the function again. Resolves to undefined if the row of the task is gone. */
  readonly repeat: () => Promise<FinishedCall | undefined>;
}

/** Where a commit is applied. */
type CommitPlace = Pick<TaskCompletion, 'bucket' | 'isForwarded'>;

/** Other writes wait for less than a second, so a slower function would lose again, and repeat its outside effects in vain. */
const maxCallMs = 1_000;
/** With its rows held, a call loses only to rows that enter its lists, and to the calls whose turns have come earlier. */
const maxCalls = 20;

/** Returns undefined if a conflict ends the attempt. */
function requestTurn({ work, durationMs }: FinishedCall, gatewayId: string): LeaderTurn | undefined {
  const { reads, toClaim } = work;
  if (durationMs > maxCallMs || reads.length === 0 || toClaim === undefined) return undefined;
  const claims = collectClaims(reads, toClaim);
  return { gatewayId, claims, holdsRows: true, durationMs: toLeaderTurnMs(durationMs) };
}

/** Commits the work of a call, or that of a repetition. Rejects like `commitTask`, or with the error of the function. */
export async function commitInTurn(
  context: AttemptContext,
  firstCall: FinishedCall,
  place: CommitPlace,
): Promise<void> {
  const { clock, tally } = context;
  // No gateway orders a task among its calls, so the leader must.
  const gatewayId = randomUUID();
  let call = firstCall;
  let conflict: ReadsChangedError | undefined;
  for (let callCount = 1; ; callCount++) {
    const turn = callCount < maxCalls ? requestTurn(call, gatewayId) : undefined;
    // A last commit ends the turn of an earlier refusal, and asks for no further one.
    const lastTurn = conflict && { gatewayId, claims: new Map(), holdsRows: false, durationMs: 0 };
    const sentAt = clock.now();
    try {
      await commitTask(context, { turn: turn ?? lastTurn, ...call.work }, place);
      return;
    } catch (error) {
      // An attempt writes to one shard only.
      if (error instanceof TaskForwardedError) throw conflict ?? error;
      if (turn === undefined || !(error instanceof ReadsChangedError)) throw error;
      conflict = error;
    }

    tally.reportTurnWait(conflict.read.space.name, clock.now() - sentAt);
    const repetition = await call.repeat();
    if (repetition === undefined) throw conflict;
    call = repetition;
  }
}
