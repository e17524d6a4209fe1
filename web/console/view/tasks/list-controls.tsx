import type { KindSummary } from '../../../../src/tasks/admin/model.js';
import {
  buildBulkCommand,
  countTasks,
  describeTasks,
  type TaskFilter,
  taskStates,
} from '../../state/tasks.js';
import { Button } from '../button.js';
import { Select } from '../select.js';
import type { TaskQuestion } from './confirmation.js';

interface Props {
  readonly kinds: readonly KindSummary[];
  readonly filter: TaskFilter;
  readonly isBusy: boolean;
  readonly onFilter: (filter: TaskFilter) => void;
  readonly onAsk: (question: TaskQuestion) => void;
}

/** The filter of the list, and the commands for all tasks that match it. */
export function ListControls({ kinds, filter, isBusy, onFilter, onAsk }: Props) {
  const failedFilter = { ...filter, state: 'failed' } as const;
  const showsFailed = filter.state === '' || filter.state === 'failed';
  const canRetry = showsFailed && countTasks(kinds, failedFilter) > 0;
  const isFiltered = filter.kind !== '' || filter.state !== '';
  const canCancel = isFiltered && countTasks(kinds, filter) > 0;

  function ask(action: 'retry' | 'cancel', concerned: TaskFilter): void {
    const subject = describeTasks(countTasks(kinds, concerned), concerned);
    onAsk({ command: buildBulkCommand(action, concerned), subject });
  }

  return (
    <div class="tasks-head">
      {/* Takes the focus when the row of a focused button is removed. */}
      <h2 id="task-list-title" tabIndex={-1}>
        Tasks
      </h2>
      <Select
        aria-label="Kind"
        value={filter.kind}
        options={[['', 'All kinds'], ...kinds.map(({ name }) => [name, name] as const)]}
        onInput={(kind) => onFilter({ ...filter, kind })}
      />
      <Select
        aria-label="State"
        value={filter.state}
        options={[['', 'All states'], ...taskStates.map((state) => [state, state] as const)]}
        onInput={(value) => onFilter({ ...filter, state: taskStates.find((state) => state === value) ?? '' })}
      />
      <span class="tasks-commands">
        <Button isDisabled={isBusy || !canRetry} onPress={() => ask('retry', failedFilter)}>
          Retry all failed
        </Button>
        {isFiltered && (
          <Button kind="danger" isDisabled={isBusy || !canCancel} onPress={() => ask('cancel', filter)}>
            Cancel all
          </Button>
        )}
      </span>
    </div>
  );
}
