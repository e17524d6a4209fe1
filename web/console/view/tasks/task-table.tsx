import { type ConsoleTask, describeProgress, type RowProgress } from '../../../../src/tasks/admin/model.js';
import { formatCount, formatTime } from '../../state/format.js';
import { Button } from '../button.js';

interface Actions {
  readonly isBusy: boolean;
  readonly onRetry: (task: ConsoleTask) => void;
  readonly onCancel: (task: ConsoleTask) => void;
}

/** Lists tasks, with the code of their last error. The gateway sends neither their input nor the message of that error. */
export function TaskTable({ tasks, ...actions }: Actions & { readonly tasks: readonly ConsoleTask[] }) {
  if (tasks.length === 0) return <p class="muted">No matching tasks.</p>;
  return (
    <div class="scroll" tabIndex={0} role="group" aria-labelledby="task-list-title">
      <table class="card-table">
        <thead>
          <tr>
            {['Task', 'State', 'Attempts', 'Due', 'Last error'].map((title) => (
              <th key={title} scope="col">
                {title}
              </th>
            ))}
            <th scope="col">
              <span class="visually-hidden">Actions</span>
            </th>
          </tr>
        </thead>
        <tbody>
          {tasks.map((task) => (
            <TaskRow key={task.id} task={task} {...actions} />
          ))}
        </tbody>
      </table>
    </div>
  );
}

function describeTime({ state, dueAt, keptUntil }: ConsoleTask): string {
  const now = new Date().toISOString();
  if (dueAt !== null) return formatTime(dueAt, now);
  if (keptUntil !== null) return `Kept until ${formatTime(keptUntil, now)}`;
  return state === 'waiting' ? 'After an earlier task' : '–';
}

function describeLastError({ errorCode }: ConsoleTask) {
  if (errorCode === null) return '–';
  // An error without a code is recorded by the name of its class.
  return errorCode === 'Error' ? "Thrown: see the gateway's log" : <code>{errorCode}</code>;
}

function Progress({ progress }: { readonly progress: RowProgress }) {
  const { done, failed, retried, total = 0 } = progress;
  return (
    <div class="task-progress">
      {total > 0 && <progress aria-label="Rows" max={total} value={done + failed + retried} />}
      {describeProgress(progress)}
    </div>
  );
}

function TaskRow({ task, isBusy, onRetry, onCancel }: Actions & { readonly task: ConsoleTask }) {
  const { id, kind, state, attempts, dueAt, errorCode, progress } = task;
  const hasFailedBefore = errorCode !== null;
  const canRetry = state === 'failed' || (dueAt !== null && hasFailedBefore);
  return (
    <tr>
      <th scope="row">
        {task.isForOneRow ? `${kind}, one row` : kind}
        <code class="muted">{id}</code>
        {progress && <Progress progress={progress} />}
      </th>
      <td class={state}>{state}</td>
      <td data-label="Attempts">{formatCount(attempts)}</td>
      <td data-label={dueAt === null ? undefined : 'Due'}>{describeTime(task)}</td>
      <td data-label="Last error">{describeLastError(task)}</td>
      <td class="actions">
        {canRetry && (
          <Button kind="small" isDisabled={isBusy} onPress={() => onRetry(task)}>
            Retry
          </Button>
        )}
        <Button kind="small danger" isDisabled={isBusy} onPress={() => onCancel(task)}>
          Cancel
        </Button>
      </td>
    </tr>
  );
}
