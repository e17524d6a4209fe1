import { setTimeout as delay } from 'node:timers/promises';
import { systemClock } from '../../base/clock.js';
import { getErrorMessage, OperatorError } from '../../base/errors.js';
import { findLeaderUnableToResign } from '../../leadership/health.js';
import { NodeOutdatedError, NotAvailableError } from '../../replicaset/errors.js';
import { explainNotWritable, type ReplicaSetView } from '../../replicaset/view.js';
import type { Shard } from '../../shards/shards.js';
import type { WaitLimits } from './wait.js';

/** The pause between two rounds of attempts. Each attempt can suspend writes for one heartbeat interval, so writes need a break. */
const retryDelayMs = 1_000;
/** The limit for one transfer, which is longer than the checks of the leader and an election. */
const attemptTimeoutMs = 5_000;

/**
 * Transfers the leadership to one of `candidates`, and resolves to its name. Tries the candidates in rounds until the timeout: the leader
 * refuses a candidate that lags, and refuses every transfer while it changes the schema. Rejects with OperatorError.
 */
export async function transferToAny(
  { replicaSet }: Shard,
  candidates: readonly string[],
  { timeoutMs, signal }: WaitLimits,
): Promise<string> {
  if (candidates.length === 0)
    throw new OperatorError('Cannot transfer leadership', ['the replica set has no other node']);

  const giveUpAt = systemClock.now() + timeoutMs;
  for (;;) {
    const problems = new Set<string>();
    let canRetry = false;
    for (const candidate of candidates) {
      const { leader } = replicaSet.view;
      // A candidate can lead already: from the start, after an election, or after an attempt that has timed out.
      if (leader !== null && candidates.includes(leader)) return leader;

      try {
        await replicaSet.transferLeadership(candidate, { deadlineAt: systemClock.now() + attemptTimeoutMs });
        return candidate;
      } catch (error) {
        refuseIfDiskHangs(replicaSet.view);
        problems.add(explainNotWritable(replicaSet.view) ?? getErrorMessage(error));
        const lack = replicaSet.view.nodes.find(({ name }) => name === candidate)?.status?.lacksDeclaration;
        if (lack !== undefined) problems.add(`${candidate} serves no rows. ${lack}`);
        const isUnsupported = error instanceof NotAvailableError || error instanceof NodeOutdatedError;
        canRetry = !isUnsupported;
      }
    }

    if (!canRetry || systemClock.now() >= giveUpAt)
      throw new OperatorError('Cannot transfer leadership', [...problems]);
    await delay(retryDelayMs, undefined, { signal });
  }
}

/**
 * Throws OperatorError if the leader has a slow disk and has not resigned. Before a transfer, all writes of the leader must be
 * confirmed, which that disk prevents. More attempts would fail too, and would only suspend the reads each time.
 */
function refuseIfDiskHangs(view: ReplicaSetView): void {
  const leader = findLeaderUnableToResign(view.nodes);
  if (leader?.sickness.reason !== 'slow-disk') return;
  throw new OperatorError('Cannot transfer leadership', [
    `the disk of ${leader.name} is too slow to confirm its last writes; see SickLeaderStays in docs/runbook.md`,
  ]);
}
