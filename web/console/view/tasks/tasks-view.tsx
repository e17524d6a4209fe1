import { useState } from 'preact/hooks';
import type { ConsoleTask } from '../../../../src/tasks/admin/model.js';
import { formatTime } from '../../state/format.js';
import type { TaskFilter } from '../../state/tasks.js';
import '../../style/tasks.css';
import { Button } from '../button.js';
import { TaskConfirmation, type TaskQuestion } from './confirmation.js';
import { KindTable } from './kind-table.js';
import { ListControls } from './list-controls.js';
import { TaskTable } from './task-table.js';
import { useTasks } from './use-tasks.js';

const resumeQuestion: TaskQuestion = {
  command: { action: 'resume' },
  subject: 'tasks, schedules and expiry',
};

function buildCancelQuestion({ id, kind, state, dueAt }: ConsoleTask): TaskQuestion {
  const status = dueAt === null ? state : `due ${formatTime(dueAt, new Date().toISOString())}`;
  return { command: { action: 'cancel', id }, subject: `task ${id} of ${kind} (${status})` };
}

/** The Tasks view: the counts of each kind, and a list from which tasks are retried and canceled. */
export function TasksView() {
  const [filter, setFilter] = useState<TaskFilter>({ kind: '', state: '' });
  // The cursor of each page after the first, up to the page that is shown.
  const [cursors, setCursors] = useState<readonly string[]>([]);
  const [question, ask] = useState<TaskQuestion | null>(null);
  const { overview, notice, isBusy, refresh, run } = useTasks(filter, cursors.at(-1) ?? '');

  function changeFilter(next: TaskFilter): void {
    setFilter(next);
    setCursors([]);
  }

  function confirm({ command }: TaskQuestion): void {
    ask(null);
    void run(command);
  }

  return (
    <div class="tasks-view">
      {overview?.isPaused && <PauseBanner isBusy={isBusy} onResume={() => ask(resumeQuestion)} />}
      <section class="panel" aria-labelledby="task-kinds-title">
        <div class="tasks-head">
          <h2 id="task-kinds-title">Kinds</h2>
          <span class="tasks-commands">
            <Button onPress={refresh}>Refresh</Button>
          </span>
        </div>
        {overview !== null && <KindTable kinds={overview.kinds} />}
      </section>
      <div class="tasks-notice" role="status">
        {notice !== null && <p class={notice.tone}>{notice.text}</p>}
      </div>
      {overview !== null && (
        <section class="panel" aria-labelledby="task-list-title">
          <ListControls
            kinds={overview.kinds}
            filter={filter}
            isBusy={isBusy}
            onFilter={changeFilter}
            onAsk={ask}
          />
          <TaskTable
            tasks={overview.tasks}
            isBusy={isBusy}
            onRetry={({ id }) => void run({ action: 'retry', id })}
            onCancel={(task) => ask(buildCancelQuestion(task))}
          />
          <TaskPager cursors={cursors} next={overview.next} onChange={setCursors} />
        </section>
      )}
      {question !== null && (
        <TaskConfirmation {...question} onConfirm={() => confirm(question)} onClose={() => ask(null)} />
      )}
    </div>
  );
}

function PauseBanner({ isBusy, onResume }: { isBusy: boolean; onResume: () => void }) {
  return (
    <p class="pending tasks-paused">
      <span>
        <strong>Tasks, schedules and expiry are paused</strong>, as after each restore.
      </span>
      <Button kind="primary" isDisabled={isBusy} onPress={onResume}>
        Resume
      </Button>
    </p>
  );
}

interface PagerProps {
  readonly cursors: readonly string[];
  readonly next: string | null;
  readonly onChange: (cursors: readonly string[]) => void;
}

function TaskPager({ cursors, next, onChange }: PagerProps) {
  if (cursors.length === 0 && next === null) return null;
  // Until the next page is loaded, `next` is the cursor of that page.
  const hasNext = next !== null && next !== cursors.at(-1);
  return (
    <nav class="tasks-pager" aria-label="Pages of tasks">
      <span class="muted">Page {cursors.length + 1}</span>
      <Button isDisabled={cursors.length === 0} onPress={() => onChange(cursors.slice(0, -1))}>
        Previous
      </Button>
      <Button isDisabled={!hasNext} onPress={() => onChange([...cursors, next ?? ''])}>
        Next
      </Button>
    </nav>
  );
}
