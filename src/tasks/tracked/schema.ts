import type { GraphQLResolveInfo } from 'graphql';
import type { CustomOperationContext } from '../../extensions/call.js';
import type { TaskKind } from '../../extensions/tasks/task-kind.js';
import { callCost } from '../../records/api/feature.js';
import type { SchemaDraft } from '../../records/api/schema-draft.js';
import { MutationOutcomeUnknownError } from '../../records/model/errors.js';
import { NameRegistry } from '../../records/model/names.js';
import type { TrackedTask } from '../../records/protocol/task-calls.js';
import type { TrackedTasks } from './tracked-tasks.js';

/* The GraphQL API with which callers follow and cancel their tasks. */

export interface TrackedTaskContext extends CustomOperationContext {
  readonly trackedTasks: TrackedTasks;
}

interface ById {
  readonly id: string;
}

/** Adds `backgroundTask` and `cancelBackgroundTask` if a task is tracked, under names that the draft has left free. */
export function addTrackedTasks(draft: SchemaDraft, kinds: readonly TaskKind[]): void {
  if (!kinds.some(({ tracked }) => tracked === true)) return;

  const names = new NameRegistry(draft);
  const query = names.allocate('backgroundTask', { needs: (name) => [`Query.${name}`] });
  const mutation = names.allocate('cancelBackgroundTask', { needs: (name) => [`Mutation.${name}`] });
  const type = names.allocate('BackgroundTask');
  const stateType = names.allocate('BackgroundTaskState');
  const inputType = names.allocate('CancelBackgroundTaskInput');
  const payloadType = names.allocate('CancelBackgroundTaskPayload');
  const typeDefs = `
enum ${stateType} {
  "The task has not begun, is paused, or waits for another attempt."
  WAITING
  RUNNING
  "The task has run to its end. Single rows can have failed."
  FINISHED
  "The caller or an operator has stopped the task. Its writes so far stay."
  CANCELED
  "An error has stopped the task. An operator can retry it."
  FAILED
  "The task has not finished while the rights of its caller lasted."
  EXPIRED
}

"Work that a mutation has started for its caller."
type ${type} {
  id: ID!
  state: ${stateType}!
  "The selected rows that the caller could see when the task began, or \`done\` plus \`failed\` if that is more. Null until they are counted, and for a task without \`each\`."
  total: Int
  "The rows whose writes are committed. A row that is gone, hidden or no longer selected when the task reaches it is neither done nor failed."
  done: Int!
  "The rows that a rule has refused, or that have failed for another reason."
  failed: Int!
}

input ${inputType} {
  id: ID!
}

type ${payloadType} {
  "Null if the caller has no task with this id."
  backgroundTask: ${type}
}

extend type Query {
  "Returns a task of the caller, until a day after its end. Null for any other id."
  ${query}(id: ID!): ${type}
}

extend type Mutation {
  "Stops a task of the caller, and undoes nothing. A task that has ended stays as it is."
  ${mutation}(input: ${inputType}!): ${payloadType}
}`;

  // Owning a task is the only permission that its caller needs.
  const members = {
    [`Query.${query}`]: { requires: [], isPersonal: true, cost: { work: callCost }, resolve: readTask },
    [`Mutation.${mutation}`]: { requires: [], cost: { work: 3 * callCost }, resolve: cancelTask },
    [`${type}.state`]: { resolve: ({ state }: TrackedTask) => state.toUpperCase() },
    [`${type}.total`]: { resolve: readTotal },
  };
  draft.add([{ typeDefs, members }]);
}

/** A row can be edited into the selection, or become visible, after the rows were counted. */
const readTotal = ({ total, done, failed }: TrackedTask): number | null =>
  total === undefined ? null : Math.max(total, done + failed);

function readTask(_source: unknown, { id }: ById, context: TrackedTaskContext): Promise<TrackedTask | null> {
  const { trackedTasks, identity, deadlineAt, store } = context;
  return store.readExternal({
    read: () => trackedTasks.find(id, identity, deadlineAt),
    // A client learns an id only after the commit, so an unknown id stays unknown.
    watch: (task, onChange) => (task === null ? () => {} : trackedTasks.watch(task, onChange)),
  });
}

async function cancelTask(
  _source: unknown,
  { input }: { readonly input: ById },
  { trackedTasks, identity, deadlineAt, idempotencyKeys }: TrackedTaskContext,
  { path }: GraphQLResolveInfo,
) {
  // Canceling twice does no harm, so the key is only needed for the error that asks for a retry.
  const idempotencyKey = idempotencyKeys.next(null, path.key);
  const task = await trackedTasks.find(input.id, identity, deadlineAt);
  if (task === null) return { backgroundTask: null };

  try {
    await trackedTasks.cancel(task, deadlineAt);
    return { backgroundTask: await trackedTasks.find(input.id, identity, deadlineAt) };
  } catch (cause) {
    throw new MutationOutcomeUnknownError(idempotencyKey, { cause });
  }
}
