import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { z } from 'zod';
import { ForbiddenError } from '../auth/errors.js';
import type { Identity } from '../auth/identity.js';
import { createTimeoutSignal } from '../base/clock.js';
import type { TaskPosition } from '../records/protocol/task-admin-calls.js';
import { BulkChange, changeTask, setPause } from '../tasks/admin/actions.js';
import { describeCallFailure } from '../tasks/admin/call-failures.js';
import { listTasks, parseTaskCursor } from '../tasks/admin/listing.js';
import { type BulkResult, type TaskCommand, type TasksOverview, taskStates } from '../tasks/admin/model.js';
import { summarizeTasks } from '../tasks/admin/summary.js';
import { hasAnyQueue, isAnyShardPaused, isPausable } from '../tasks/pause.js';
import type { TaskQueue } from '../tasks/queue.js';
import type { TaskRunner } from '../tasks/runner.js';
import type { PageOrigins } from './cross-origin.js';
import { HttpRequestError } from './operation-request.js';

/* The requests of the console about tasks. They are no part of the GraphQL schema, whose names belong to the project. */

export const tasksPath = '/tasks.json';

export type ConsoleTasks = Pick<TaskRunner, 'project' | 'queue'>;

const requiredPermission = 'cluster:manage';
const pageSize = 50;
/** Shorter than the time for which proxies wait for a response. */
const bulkSliceMs = 3_000;

const selectionShape = { kind: z.string().max(200).optional(), state: z.enum(taskStates).optional() };
const cursorSchema = z
  .string()
  .transform(parseTaskCursor)
  .pipe(z.custom<TaskPosition>((cursor) => cursor !== null));
const querySchema = z.strictObject({ ...selectionShape, after: cursorSchema.optional() });

const actionSchema = z.enum(['retry', 'cancel']);
const commandSchema: z.ZodType<TaskCommand> = z.union([
  z.strictObject({ action: z.literal('resume') }),
  z.strictObject({ action: actionSchema, id: z.string().max(200) }),
  z
    .strictObject({ action: actionSchema, ...selectionShape })
    .refine(({ kind, state }) => kind !== undefined || state !== undefined)
    .refine(({ action, state }) => action !== 'retry' || state !== 'running'),
]);

/** True if the console offers its page of tasks. A project without tasks has that page only to end a pause of `expires`. */
export function seesTasks(permissions: Identity['permissions'], tasks: ConsoleTasks | undefined): boolean {
  if (tasks === undefined || !permissions.has(requiredPermission)) return false;
  const { project, queue } = tasks;
  if (project.tasks.length > 0 || hasAnyQueue(queue.shards)) return true;
  return isPausable(project) && isAnyShardPaused(queue.shards);
}

function parseInput<Input>(schema: z.ZodType<Input>, given: unknown, expected: string): Input {
  const { data, success } = schema.safeParse(given);
  if (!success) throw new HttpRequestError(400, 'BAD_REQUEST', expected);
  return data;
}

async function readOverview(queue: TaskQueue, query: unknown): Promise<TasksOverview> {
  const expected =
    'The parameters are kind, state (waiting, running or failed), and after: the cursor of a page';
  const { after, ...selection } = parseInput(querySchema, query, expected);
  const [summary, page] = await Promise.all([
    summarizeTasks(queue),
    listTasks(queue, selection, { limit: pageSize, after }),
  ]);
  const tasks = page.tasks.map(({ error, rowId, ...task }) => ({
    ...task,
    ...(rowId !== undefined && { isForOneRow: true }),
    errorCode: error?.code ?? null,
  }));
  return { ...summary, tasks, next: page.next };
}

async function runCommand(queue: TaskQueue, body: unknown): Promise<BulkResult> {
  const expected = 'The action must be resume; or retry or cancel, with either an id, or a kind or a state';
  const command = parseInput(commandSchema, body, expected);
  if (command.action === 'resume') {
    await setPause(queue, 'resumed');
    return { changed: 0, withoutInput: 0, isComplete: true };
  }
  if (!('id' in command))
    return new BulkChange(queue, command.action, command).run(createTimeoutSignal(bulkSliceMs));

  const refusal = await changeTask(queue, command.action, command.id);
  if (refusal !== null)
    throw new HttpRequestError(409, 'BAD_REQUEST', `Cannot ${command.action} the task: ${refusal}`);
  return { changed: 1, withoutInput: 0, isComplete: true };
}

/** Adds `GET /tasks.json`, which counts and lists tasks, and `POST /tasks.json`, which retries, cancels and resumes them. */
export function addTaskRoutes(app: FastifyInstance, tasks: ConsoleTasks, origins: PageOrigins): void {
  async function respond(request: FastifyRequest, reply: FastifyReply, serve: () => Promise<object>) {
    if (origins.refuses(request.headers)) throw origins.reportRefusal(request.headers);
    if (!request.permissions.has(requiredPermission))
      throw new ForbiddenError(`Tasks need the permission ${requiredPermission}`);
    if (!seesTasks(request.permissions, tasks) && !isPausable(tasks.project))
      throw new HttpRequestError(404, 'NOT_FOUND', 'This project has no tasks');

    try {
      return reply.header('cache-control', 'no-store').send(await serve());
    } catch (error) {
      const failure = describeCallFailure(error);
      throw failure === null ? error : new HttpRequestError(503, 'CLUSTER_UNAVAILABLE', failure);
    }
  }

  app.get(tasksPath, (request, reply) =>
    respond(request, reply, () => readOverview(tasks.queue, request.query)),
  );
  app.post(tasksPath, (request, reply) =>
    respond(request, reply, () => runCommand(tasks.queue, request.body)),
  );
}
