import { setTimeout as delay } from 'node:timers/promises';
import { systemClock } from '../../base/clock.js';
import { messageOf, OperatorError } from '../../base/errors.js';
import { findStayingLeader } from '../../leadership/health.js';
import { NodeOutdatedError, NotAvailableError } from '../../replicaset/errors.js';
import { explainNotWritable, type ReplicaSetView } from '../../replicaset/view.js';
import type { Shard } from '../../shards/shards.js';
import type { Patience } from './wait.js';

/** An attempt can suspend writes for a heartbeat, so they need time in between. */
const retryDelayMs = 1_000;
/** Longer than the checks of the leader and an election. */
const attemptMs = 5_000;

/**
 * Resolves to the leader, once it is one of `candidates`. Tries them in turn: the leader refuses one that lags, and all while it changes
 * the schema. Rejects with OperatorError.
 */
export async function transferToAny(
  { replicaSet }: Shard,
  candidates: readonly string[],
  { timeoutMs, signal }: Patience,
): Promise<string> {
  const giveUpAt = systemClock.now() + timeoutMs;
  for (;;) {
    const problems = new Set(candidates.length === 0 ? ['the replica set has no other node'] : []);
    let canRetry = false;
    for (const to of candidates) {
      const { leader } = replicaSet.view;
      if (leader !== null && candidates.includes(leader)) return leader;
      try {
        await replicaSet.transferLeadership(to, { deadlineAt: systemClock.now() + attemptMs });
        return to;
      } catch (error) {
        refuseIfDiskHangs(replicaSet.view);
        problems.add(explainNotWritable(replicaSet.view) ?? messageOf(error));
        canRetry = !(error instanceof NotAvailableError || error instanceof NodeOutdatedError);
      }
    }
    if (!canRetry || systemClock.now() >= giveUpAt)
      throw new OperatorError('Cannot transfer leadership', [...problems]);
    await delay(retryDelayMs, undefined, { signal });
  }
}

/** A transfer needs all writes confirmed, so more attempts would only suspend the reads. @throws OperatorError */
function refuseIfDiskHangs(view: ReplicaSetView): void {
  const leader = findStayingLeader(view.nodes);
  if (leader?.sickness.reason !== 'slow-disk') return;
  throw new OperatorError('Cannot transfer leadership', [
    `the disk of ${leader.name} is too slow to confirm its last writes; see SickLeaderStays in docs/runbook.md`,
  ]);
}
