import { randomUUID } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import { getErrorMessage, OperatorError } from '../../base/errors.js';
import { formatQuantity } from '../../base/quantities.js';
import type { Terminal } from '../../base/terminal.js';
import { assertKnownKeys } from '../../extensions/database/inputs.js';
import { loadProject, type ProjectConfig } from '../../extensions/load.js';
import { parseTaskArguments } from '../../extensions/tasks/task-arguments.js';
import type { TaskKind } from '../../extensions/tasks/task-kind.js';
import { isNameOfSpace } from '../../records/model/former-names.js';
import type { Space } from '../../records/model/space.js';
import { encodeQueueLimits, type QueueReply } from '../../records/protocol/task-calls.js';
import { homeBucket } from '../../shards/bucket-router.js';
import { describeCallFailure } from '../../tasks/admin/call-failures.js';
import { describeProgress, type TaskSummary } from '../../tasks/admin/model.js';
import { pauseMessage } from '../../tasks/pause.js';
import type { TaskQueue } from '../../tasks/queue.js';
import { exitCodes } from '../exit-codes.js';
import { quoteUnlessPlain } from '../history/change-text.js';
import type { TaskRun } from './request.js';
import { describeTaskError } from './tasks-text.js';

interface RunSession {
  readonly queue: TaskQueue;
  readonly terminal: Terminal;
  readonly signal: AbortSignal;
  readonly summary: TaskSummary;
  readonly project: ProjectConfig;
}

type TaskStatus = QueueReply<'watch'>;

const pollIntervalMs = 200;
/** Each failed poll has waited five seconds for a leader. */
const maxFailedPolls = 12;

/** `employee-gateway tasks run`: enqueues a task, and waits for its end. Resolves to the exit code, or rejects with OperatorError. */
export async function runTask(run: TaskRun, session: RunSession): Promise<number> {
  const { kind: name, argsJson } = run;
  const { terminal, summary, signal } = session;
  const { tasks } = await loadProject(session.project);
  const kind = findKind(name, tasks);
  checkArguments(kind, argsJson);
  for (const effect of describeSideEffects(kind, tasks, run)) terminal.say(effect);

  const id = randomUUID();
  try {
    await startTask(kind, { ...run, id }, session);
    terminal.say(`Started ${name} as the task ${id}`);
    if (summary.isPaused) terminal.say(terminal.paint('yellow', pauseMessage));
    if (!summary.kinds.some((known) => known.name === name && known.isKnown))
      terminal.say(terminal.paint('yellow', `No running gateway has ${name} yet. The task waits for one`));
    return reportEnd(name, await followTask({ name, id }, session), terminal);
  } catch (error) {
    // Unlike the other actions, this one must not be repeated: that would start a second task.
    const reason = signal.aborted ? 'Interrupted' : describeCallFailure(error);
    if (reason === null) throw error;
    process.stderr.write(
      `${reason}. This does not stop the task ${id}. Before you run it again, see employee-gateway tasks list --kind ${name}\n`,
    );
    return exitCodes.failure;
  }
}

/** Says what the writes of a task do besides. */
function describeSideEffects(
  { each, writes, touch }: TaskKind,
  tasks: readonly TaskKind[],
  { skipsTasks }: TaskRun,
): readonly string[] {
  const describeChangeTask = (space: Space, { name }: TaskKind) =>
    skipsTasks
      ? `Skips the tasks of ${name}`
      : `Each change of ${space.name} can cause a task of ${name}. To cause none, add --skip-tasks`;
  return writes.flatMap((space) => {
    const authorFields = space.fields.filter(
      ({ updateClaim }) => each !== undefined && touch && updateClaim !== null,
    );
    const changeTasks = tasks.filter(({ on }) => on !== undefined && isNameOfSpace(on.space.name, space));
    return [
      ...authorFields.map(({ name }) => `Each update of ${space.name} sets ${name} to null`),
      ...changeTasks.map((changeTask) => describeChangeTask(space, changeTask)),
    ];
  });
}

function findKind(name: string, tasks: readonly TaskKind[]): TaskKind {
  const kind = tasks.find((candidate) => candidate.name === name);
  if (kind?.on !== undefined)
    throw new OperatorError(`Cannot run ${name}`, ['it has on, so only changes make its tasks']);
  if (kind?.as === 'caller')
    throw new OperatorError(`Cannot run ${name}`, [
      "it has as: 'caller', so only a mutation or a route can start it",
    ]);
  if (kind !== undefined) return kind;

  const names = tasks.filter(({ on }) => on === undefined).map((candidate) => candidate.name);
  const advice = names.length === 0 ? 'export it from a file in operations/' : `use ${names.join(', ')}`;
  throw new OperatorError(`The project has no task ${quoteUnlessPlain(name)}`, [advice]);
}

function checkArguments(kind: TaskKind, argsJson: string): void {
  try {
    assertKnownKeys(JSON.parse(argsJson), Object.keys(kind.args), `argument of ${kind.name}`);
    parseTaskArguments(argsJson, kind);
  } catch (cause) {
    throw new OperatorError('Invalid --args', [getErrorMessage(cause)], { cause });
  }
}

async function startTask(
  kind: TaskKind,
  { id, argsJson, skipsTasks }: TaskRun & { readonly id: string },
  { queue }: RunSession,
): Promise<void> {
  const request = {
    id,
    kind: kind.name,
    args: argsJson,
    has_each: kind.each !== undefined,
    is_schedule: kind.times !== undefined,
    skips_tasks: skipsTasks,
    ...encodeQueueLimits(kind),
  };
  const reply = await queue.callBucket({ bucket: homeBucket }, 'start', request);
  if (reply.is_full)
    throw new OperatorError(`The queue of ${kind.name} is full`, ['wait for its tasks, or cancel them']);
}

/** Shows the progress and the errors of a task until it has succeeded, has failed for good, or is gone. */
function followTask(
  { name, id }: { readonly name: string; readonly id: string },
  session: RunSession,
): Promise<TaskStatus> {
  const { terminal, signal } = session;
  let progress = 'waiting';
  let lastError: string | null = null;

  async function waitForEnd(): Promise<TaskStatus> {
    for (;;) {
      const status = await pollTask(id, session);
      const { task } = status;
      if (task === undefined || task.state === 'failed') return status;

      progress = task.counts === undefined ? task.state : describeProgress(task.counts);
      const error = task.failure == null ? null : describeTaskError(task.failure);
      if (error !== null && error !== lastError)
        terminal.say(`An attempt has failed, and is repeated. ${error}`);
      lastError = error;
      await delay(pollIntervalMs, undefined, { signal });
    }
  }
  return terminal.showProgress(() => `${name}: ${progress}`, waitForEnd());
}

async function pollTask(id: string, { queue, signal }: RunSession): Promise<TaskStatus> {
  for (let poll = 1; ; poll += 1) {
    try {
      return await queue.callBucket({ bucket: homeBucket, signal }, 'watch', { id });
    } catch (error) {
      if (signal.aborted || poll === maxFailedPolls) throw error;
    }
  }
}

function reportEnd(name: string, { has_succeeded, counts, task }: TaskStatus, terminal: Terminal): number {
  if (task?.failure != null) {
    const progress = task.counts === undefined ? '' : ` after ${describeProgress(task.counts)}`;
    throw new OperatorError(`${name} has failed${progress}`, [
      describeTaskError(task.failure),
      `to continue, run employee-gateway tasks retry ${task.id}`,
    ]);
  }
  if (!has_succeeded)
    throw new OperatorError(`${name} was canceled`, ['the writes that it has committed stay']);

  const result = counts === undefined ? '' : `: ${describeProgress({ ...counts, total: undefined })}`;
  terminal.say(`Finished ${name}${result}`);
  const unfinished = counts === undefined ? 0 : counts.failed + counts.retried;
  if (unfinished === 0) return exitCodes.success;
  process.stderr.write(
    `Set aside ${formatQuantity(unfinished, 'row')}. For the errors, run employee-gateway tasks list --kind ${name}\n`,
  );
  return exitCodes.failure;
}
