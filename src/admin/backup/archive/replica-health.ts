import { isReplicating } from '../../../tarantool/node-status.js';
import type { ArchiveMark } from '../../steps/step-results.js';
import type { ReplicaStatus } from './replica.js';

export type WrittenMark = Pick<ArchiveMark, 'at' | 'nodeId' | 'lsn'>;

/** A healthy replica keeps following. shard-archiver.ts explains the states. */
export type ReplicaHealth =
  { readonly kind: 'healthy' } | { readonly kind: 'stopped' | 'broken'; readonly reason: string };

const diskErrorPattern = /Failed to write to disk|No space left/;
const missingLogPattern = /Missing \.xlog file/;

/** Judges the status of the replica. `mark` was confirmed some time before the status was read. */
export function decideReplicaHealth(status: ReplicaStatus, mark: WrittenMark | undefined): ReplicaHealth {
  if (mark !== undefined && hasSkipped(status, mark))
    return { kind: 'broken', reason: 'the archive has rows that the nodes have lost, and skips newer ones' };

  const { upstreams } = status;
  const diskError = upstreams.find(({ message }) => diskErrorPattern.test(message));
  if (diskError !== undefined) return { kind: 'stopped', reason: diskError.message };

  // Each node relays the log of the leader, so one of them is enough.
  const isReceiving = upstreams.some(isReplicating);
  if (isReceiving) return { kind: 'healthy' };

  if (upstreams.some(({ message }) => missingLogPattern.test(message)))
    return { kind: 'broken', reason: 'the nodes no longer have the next logs' };
  const stopped = upstreams.find((upstream) => upstream.status === 'stopped');
  return stopped === undefined ? { kind: 'healthy' } : { kind: 'broken', reason: stopped.message };
}

/**
 * True if the replica has passed the position of a mark without getting it. That happens if a leader has sent rows only to the archive,
 * has lost its data, and now numbers other rows in the same way.
 */
function hasSkipped({ positions, markAt }: ReplicaStatus, mark: WrittenMark): boolean {
  const position = positions[mark.nodeId] ?? 0;
  return position >= mark.lsn && (markAt ?? 0) < mark.at;
}
