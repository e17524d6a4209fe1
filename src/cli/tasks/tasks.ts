import { setTimeout as delay } from 'node:timers/promises';
import { systemClock } from '../../base/clock.js';
import { OperatorError } from '../../base/errors.js';
import { formatQuantity } from '../../base/quantities.js';
import type { Terminal } from '../../base/terminal.js';
import type { TaskAction } from '../../records/protocol/task-admin-calls.js';
import { BulkChange, changeTask, noInputAdvice, setPause } from '../../tasks/admin/actions.js';
import { describeCallFailure } from '../../tasks/admin/call-failures.js';
import { skipBacklog } from '../../tasks/admin/followers.js';
import { listTasks } from '../../tasks/admin/listing.js';
import type { TaskSelection, TaskSummary } from '../../tasks/admin/model.js';
import { summarizeTasks } from '../../tasks/admin/summary.js';
import { pauseMessage } from '../../tasks/pause.js';
import { TaskQueue } from '../../tasks/queue.js';
import { runOnCluster } from '../cluster-command.js';
import type { CommandArguments } from '../command-arguments.js';
import { exitCodes } from '../exit-codes.js';
import { quoteUnlessPlain, toTerminalSafeJson } from '../history/change-text.js';
import { readOrReport, type Shutdown } from '../run-command.js';
import { parseTasksRequest, type TasksRequest } from './request.js';
import { runTask } from './run-task.js';
import { renderKinds, renderTasks } from './tasks-text.js';

interface TasksSession {
  readonly queue: TaskQueue;
  readonly terminal: Terminal;
  readonly signal: AbortSignal;
  readonly printsJson: boolean;
  /** The state before the action. */
  readonly summary: TaskSummary;
}

const pastTenses = { retry: 'Retried', cancel: 'Canceled' };

/** `employee-gateway tasks`: asks the leaders, as the gateway's Tarantool user. Only `run` needs a running gateway. */
export async function runTasksCommand(args: CommandArguments, { signal }: Shutdown): Promise<number> {
  const request = await readOrReport(() => parseTasksRequest(args));
  if (request === null) return exitCodes.invalidUsage;

  return runOnCluster(args, { signal }, async ({ connection, terminal }) => {
    const queue = new TaskQueue(connection.shards, systemClock);
    try {
      const summary = await summarizeTasks(queue);
      const session = { queue, terminal, signal, summary, printsJson: args.has('--json') };
      if (request.action !== 'run') return await serve(request, session);
      return await runTask(request, { ...session, project: connection.configuration.cluster });
    } catch (cause) {
      const failure = describeCallFailure(cause);
      if (failure === null) throw cause;
      throw new OperatorError('Cannot reach the tasks', [`${failure}. The command can be repeated`], {
        cause,
      });
    }
  });
}

async function serve(
  request: Exclude<TasksRequest, { action: 'run' }>,
  session: TasksSession,
): Promise<number> {
  if ('ids' in request) return changeByIds(request.action, request.ids, session);
  if (request.action === 'list') await printList(request, session);
  else if ('selection' in request) return changeAll(request.action, request.selection, session);
  else if (request.action === 'count') printCounts(session);
  else if (request.action === 'skip') await skip(request.kind, session);
  else await changePause(request.action, session);
  return exitCodes.success;
}

function mentionPause({ summary, terminal }: TasksSession): void {
  if (summary.isPaused) terminal.say(terminal.paint('yellow', pauseMessage));
}

function printCounts(session: TasksSession): void {
  const { summary, terminal, printsJson } = session;
  terminal.say(printsJson ? toTerminalSafeJson(summary) : renderKinds(summary.kinds));
  if (!printsJson) mentionPause(session);
}

/** A misspelled name must not look like a kind without tasks. */
function assertKindExists({ kind }: TaskSelection, { summary }: TasksSession): void {
  const names = summary.kinds.map(({ name }) => name);
  if (kind === undefined || names.includes(kind)) return;
  const advice = names.length === 0 ? 'there are no tasks' : `use ${names.join(', ')}`;
  throw new OperatorError(`No stored task and no running gateway has the name ${quoteUnlessPlain(kind)}`, [
    advice,
  ]);
}

async function printList(request: Extract<TasksRequest, { action: 'list' }>, session: TasksSession) {
  const { queue, terminal, printsJson } = session;
  assertKindExists(request.selection, session);
  const page = await listTasks(queue, request.selection, request);
  terminal.say(printsJson ? toTerminalSafeJson(page) : renderTasks(page.tasks));
  if (printsJson) return;
  if (page.next !== null) terminal.say(`For the next page, add --after ${page.next}`);
  mentionPause(session);
}

async function changePause(action: 'pause' | 'resume', { queue, terminal, summary }: TasksSession) {
  await setPause(queue, action === 'pause' ? 'paused' : 'resumed');
  if (action === 'pause')
    terminal.say('Paused tasks, schedules and expiry. Running attempts go on to their end');
  else if (summary.isPaused) terminal.say('Resumed tasks, schedules and expiry');
  else terminal.say('Tasks, schedules and expiry were not paused');
}

async function skip(kind: string, { queue, terminal }: TasksSession): Promise<void> {
  const count = await skipBacklog(queue, kind);
  if (count === null)
    throw new OperatorError(`No change task has had the name ${quoteUnlessPlain(kind)}`, [
      'employee-gateway plan names the tasks that return with a backlog',
    ]);
  terminal.say(
    `${kind} skips ${formatQuantity(count, 'change')}, and all further changes until a gateway has it. Its stored tasks stay`,
  );
}

async function changeByIds(
  action: TaskAction,
  ids: readonly string[],
  session: TasksSession,
): Promise<number> {
  const { queue, terminal, signal } = session;
  let exitCode: number = exitCodes.success;
  for (const id of new Set(ids)) {
    signal.throwIfAborted();
    const refusal = await changeTask(queue, action, id);
    if (refusal === null) {
      terminal.say(`${pastTenses[action]} ${id}`);
    } else {
      process.stderr.write(`Cannot ${action} ${quoteUnlessPlain(id)}: ${refusal}\n`);
      exitCode = exitCodes.failure;
    }
  }
  if (action === 'retry') mentionPause(session);
  return exitCode;
}

async function changeAll(
  action: TaskAction,
  selection: TaskSelection,
  session: TasksSession,
): Promise<number> {
  const { queue, terminal, signal } = session;
  assertKindExists(selection, session);

  const change = new BulkChange(queue, action, selection);
  const describeProgress = () => `${pastTenses[action]} ${formatQuantity(change.changed, 'task')}`;
  const running = change.run(signal);
  const isDone = await hasSettledSoon(running);
  const result = await (isDone
    ? running
    : terminal.showProgress(() => `${describeProgress()} so far`, running));
  terminal.say(describeProgress());
  if (action === 'retry') mentionPause(session);

  if (!result.isComplete) {
    signal.throwIfAborted();
    throw new OperatorError('Some tasks can remain', [
      'buckets keep moving between the shards. Repeat the command later',
    ]);
  }
  if (result.withoutInput === 0) return exitCodes.success;
  process.stderr.write(
    `Cannot retry ${formatQuantity(result.withoutInput, 'task')}. For each: ${noInputAdvice}\n`,
  );
  return exitCodes.failure;
}

/** Work that ends within this time needs no progress line. */
const progressDelayMs = 1_000;

function hasSettledSoon(work: Promise<unknown>): Promise<boolean> {
  const settled = Promise.allSettled([work]).then(() => true);
  return Promise.race([settled, delay(progressDelayMs, false, { ref: false })]);
}
