import { randomUUID } from 'node:crypto';
import { type FailedAttempts, OutcomeUnknownError } from '../../replicaset/errors.js';
import type { ReplicaSetRequestOptions } from '../../replicaset/replica-set.js';
import type { Reply } from '../../tarantool/reply.js';
import { MutationOutcomeUnknownError } from '../model/errors.js';
import type { Permissions } from '../model/permissions.js';
import { callDryRun, parseDryRunReply, type DryRunReply } from '../protocol/dry-runs.js';
import { toWriteError } from '../protocol/rejection.js';
import { parseWriteReply, buildWriteRequest, type WriteAttempt } from '../protocol/writes.js';
import type { DryRunWrite, Write, CommittedWrite } from '../query/write.js';
import type { StoreOperation } from './operation.js';
import type { StoreCluster } from './reader.js';
import type { ShardedWrites } from './sharded/sharded-writes.js';

/**
 * Applies a write as one transaction on the leader. Rejects like `ReplicaSet.write` or `ShardedWrites.send`, with
 * the error for a rejection by the node, or with MutationOutcomeUnknownError if the write may have been applied.
 */
export type Writer = (
  write: Write,
  attempt: WriteAttempt,
  operation: StoreOperation,
) => Promise<CommittedWrite>;

/**
 * Creates the writer that all callers share. Without sharding, `sharded` is null, and `home` is the only replica
 * set.
 */
export function createWriter({ home }: Pick<StoreCluster, 'home'>, sharded: ShardedWrites | null): Writer {
  return async (write, attempt, { deadlineAt, signal = null, observer }) => {
    const request = buildWriteRequest(write, attempt);
    const onRetried = (attempts: readonly FailedAttempts[]) => reportTurnWaits(observer, write, attempts);
    const options = { deadlineAt, signal, idempotencyKey: attempt.idempotencyKey, onRetried };

    let reply: Reply;
    try {
      reply = await (sharded?.send(request, write, options) ?? home.write(request, options));
    } catch (error) {
      if (!(error instanceof OutcomeUnknownError)) throw error;
      throw new MutationOutcomeUnknownError(attempt.idempotencyKey, { cause: error });
    }

    if (write.mode === 'code' && reply['is_verified'] === true) write.onVerified?.();
    if (reply.status === 'rejected') throw toWriteError(reply, { ...write, ...attempt });
    return parseWriteReply(reply, write, attempt.idempotencyKey);
  };
}

/** Reports how long a write was sent again because the turn of another call held its rows. */
function reportTurnWaits(
  observer: StoreOperation['observer'],
  { spaces }: Write,
  attempts: readonly FailedAttempts[],
): void {
  for (const { code, sentAt, failedAt } of attempts) {
    if (code !== 'TURN_PENDING') continue;
    observer?.reportTurnWait(
      spaces.map(({ name }) => name).join(', '),
      failedAt.getTime() - sentAt.getTime(),
    );
  }
}

/** Sends a dry run to the leader. Resolves to the reply, or to the error for a rejection. Rejects like a read. */
export type DryRunSender = (
  write: DryRunWrite,
  permissions: Permissions,
  options: ReplicaSetRequestOptions,
) => Promise<DryRunReply | Error>;

export function createDryRunSender(
  { home }: Pick<StoreCluster, 'home'>,
  sharded: ShardedWrites | null,
): DryRunSender {
  // A dry run has no author in the history.
  const author = { subject: '', operation: '' };
  return async (write, permissions, { deadlineAt, signal = null }) => {
    const attempt = { idempotencyKey: randomUUID(), repeatableBy: null, permissions, author };
    const request = buildWriteRequest(write, attempt);
    const options = { deadlineAt, signal };
    const reply = await (sharded?.send(request, write, options) ?? callDryRun(home, request, options));
    return reply.status === 'rejected'
      ? toWriteError(reply, { ...write, ...attempt })
      : parseDryRunReply(reply);
  };
}
