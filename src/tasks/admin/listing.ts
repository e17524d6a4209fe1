import {
  type StoredTask,
  type StoredTaskState,
  storedTaskStates,
  type TaskPosition,
  taskPositionSchema,
} from '../../records/protocol/task-admin-calls.js';
import type { TaskQueue } from '../queue.js';
import { askAllShards } from './all-shards.js';
import type { ListedTask, TaskPage, TaskSelection, TaskState } from './model.js';

/** With messages of 1,000 characters, a reply of this many tasks has about 1 MB. */
export const maxPageSize = 1_000;

/** Returns the stored states that an operator sees as `state`. */
export function listStoredStates(state: TaskState | undefined): readonly StoredTaskState[] {
  if (state === undefined) return storedTaskStates;
  return state === 'waiting' ? ['waiting', 'blocked'] : [state];
}

const formatCursor = ({ kind, state, due_at, id }: TaskPosition): string =>
  [kind, state, due_at, id].join('/');

/** Returns null if the text is not the `next` of a page. */
export function parseTaskCursor(text: string): TaskPosition | null {
  const [kind, state, dueAt, id] = text.split('/');
  return taskPositionSchema.safeParse({ kind, state, due_at: Number(dueAt), id }).data ?? null;
}

const compareStrings = (a: string, b: string): number => Number(a > b) - Number(a < b);

/** The order in which a node lists its tasks. */
const comparePositions = (a: TaskPosition, b: TaskPosition): number =>
  compareStrings(a.kind, b.kind) ||
  storedTaskStates.indexOf(a.state) - storedTaskStates.indexOf(b.state) ||
  a.due_at - b.due_at ||
  compareStrings(a.id, b.id);

function decodeTask(task: StoredTask): ListedTask {
  const { id, kind, state, attempts, created_at, due_at, failure, counts, row_id } = task;
  const time = new Date(due_at).toISOString();
  return {
    id,
    kind,
    state: state === 'blocked' ? 'waiting' : state,
    attempts,
    createdAt: new Date(created_at).toISOString(),
    dueAt: state === 'waiting' ? time : null,
    keptUntil: state === 'failed' ? time : null,
    error: failure ?? null,
    ...(counts && { progress: counts }),
    ...(row_id !== undefined && { rowId: row_id }),
  };
}

/** Lists one page of the tasks of all shards, by kind, state and time. Rejects like a call of the queue. */
export async function listTasks(
  queue: TaskQueue,
  { kind, state }: TaskSelection,
  { limit, after }: { readonly limit: number; readonly after?: TaskPosition | undefined },
): Promise<TaskPage> {
  const request = {
    ...(kind !== undefined && { kind }),
    ...(after !== undefined && { after }),
    states: listStoredStates(state),
    // The additional task tells whether there is another page.
    limit: limit + 1,
  };
  const replies = await askAllShards(queue.shards, (shard) => queue.callShard({ shard }, 'list', request));

  const tasksById = new Map(replies.flatMap(({ tasks }) => tasks).map((task) => [task.id, task]));
  const sorted = [...tasksById.values()].toSorted(comparePositions);
  const page = sorted.slice(0, limit);
  const last = page.at(-1);
  const hasMore = last !== undefined && sorted.length > limit;
  return { tasks: page.map(decodeTask), next: hasMore ? formatCursor(last) : null };
}
