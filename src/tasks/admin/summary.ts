import type { QueueReply } from '../../records/protocol/task-calls.js';
import type { Shard } from '../../shards/shards.js';
import type { TaskQueue } from '../queue.js';
import { askAllShards } from './all-shards.js';
import type { KindSummary, TaskSummary } from './model.js';

type SummaryReply = QueueReply<'summarize'>;

const decodeKind = (kind: SummaryReply['kinds'][number]): KindSummary => ({
  name: kind.name,
  waiting: kind.waiting,
  running: kind.running,
  failed: kind.failed,
  oldestDueSeconds: kind.overdue_ms / 1_000,
  isFull: kind.is_full,
  backlog: kind.backlog ?? null,
  backlogShare: kind.backlog_share,
  isKnown: kind.is_declared,
  unrecordedSpace: kind.unrecorded_space ?? null,
});

const addKinds = (first: KindSummary, second: KindSummary): KindSummary => ({
  name: first.name,
  waiting: first.waiting + second.waiting,
  running: first.running + second.running,
  failed: first.failed + second.failed,
  oldestDueSeconds: Math.max(first.oldestDueSeconds, second.oldestDueSeconds),
  isFull: first.isFull || second.isFull,
  backlog: first.backlog === null ? second.backlog : first.backlog + (second.backlog ?? 0),
  backlogShare: Math.max(first.backlogShare, second.backlogShare),
  isKnown: first.isKnown || second.isKnown,
  unrecordedSpace: first.unrecordedSpace ?? second.unrecordedSpace,
});

function mergeReplies(replies: readonly SummaryReply[]): TaskSummary {
  const kindsByName = new Map<string, KindSummary>();
  for (const kind of replies.flatMap(({ kinds }) => kinds.map(decodeKind))) {
    const earlier = kindsByName.get(kind.name);
    kindsByName.set(kind.name, earlier === undefined ? kind : addKinds(earlier, kind));
  }
  return {
    isPaused: replies.some(({ is_paused }) => is_paused),
    kinds: [...kindsByName.values()].toSorted((a, b) => (a.name < b.name ? -1 : 1)),
  };
}

/** Counts the tasks of all shards. Rejects like a call of the queue. */
export async function summarizeTasks(queue: TaskQueue): Promise<TaskSummary> {
  const replies = await askAllShards(queue.shards, (shard) => queue.callShard({ shard }, 'summarize', {}));
  return mergeReplies(replies);
}

/** Counts the tasks of one shard. Rejects like a call of the queue. */
export async function summarizeShard(
  queue: TaskQueue,
  target: { readonly shard: Shard; readonly timeoutMs: number },
): Promise<TaskSummary> {
  return mergeReplies([await queue.callShard(target, 'summarize', {})]);
}
