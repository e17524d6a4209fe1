import type { TaskKind } from '../../extensions/tasks/task-kind.js';
import type { Shard } from '../../shards/shards.js';
import type { TaskQueue } from '../queue.js';

/* Only the nodes know whether a space is in vinyl, or whether their own config.yaml lets them record changes. */

/** A kind with `on` that never gets a task. */
export interface UnrecordedKind {
  readonly name: string;
  readonly space: string;
}

export const describeUnrecorded = ({ name, space }: UnrecordedKind): string =>
  `${name} gets no tasks, because the nodes do not record the changes of ${space}`;

export const unrecordedAdvice =
  'use a synchronous space in memtx, without "changes: false" in config.yaml, or enqueue the task in a custom mutation';

interface UnrecordedQuery {
  readonly kinds: readonly TaskKind[];
  /** The hash of the declaration that names the spaces; null for that of the node. */
  readonly hash: string | null;
  readonly signal?: AbortSignal | null;
}

/** Resolves to the kinds whose space a shard does not record. Makes no call without `on`. Rejects like a call of the queue. */
export async function findUnrecordedKinds(
  queue: TaskQueue,
  shard: Shard,
  { kinds, hash, signal = null }: UnrecordedQuery,
): Promise<readonly UnrecordedKind[]> {
  const followers = kinds.flatMap(({ name, on }) => (on ? [{ name, space: on.space.name }] : []));
  if (followers.length === 0) return [];

  const spaces = followers.map(({ space }) => space);
  const reply = await queue.callShard({ shard, signal }, 'find_unrecorded', { hash, spaces });
  return followers.filter(({ space }) => reply.spaces.includes(space));
}
