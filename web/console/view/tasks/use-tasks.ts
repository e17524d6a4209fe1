import { useEffect, useState } from 'preact/hooks';
import type { ConsoleTask, TaskCommand, TasksOverview } from '../../../../src/tasks/admin/model.js';
import { fetchTasks, runTaskCommand } from '../../api/tasks.js';
import { formatCountWithNoun } from '../../state/format.js';
import { describeFailure } from '../../state/messages.js';
import { describeTaskResult, type TaskFilter } from '../../state/tasks.js';

export interface TaskNotice {
  /** Also the CSS class. */
  readonly tone: 'notice' | 'pending' | 'problem';
  readonly text: string;
}

const toProblem = (error: unknown): TaskNotice => ({
  tone: 'problem',
  text: error instanceof Error ? describeFailure(error.message) : String(error),
});

const progressIntervalMs = 1_000;

const isProgressing = ({ progress, state }: ConsoleTask): boolean =>
  progress !== undefined && state !== 'failed';

/** Updates the shown tasks in their places. If a task with progress has left the page, returns the new page. */
function updateInPlace(shown: TasksOverview, loaded: TasksOverview): TasksOverview {
  const loadedById = new Map(loaded.tasks.map((task) => [task.id, task]));
  if (shown.tasks.some((task) => isProgressing(task) && !loadedById.has(task.id))) return loaded;
  return { ...shown, kinds: loaded.kinds, tasks: shown.tasks.map((task) => loadedById.get(task.id) ?? task) };
}

/** Loads the counts and one page of tasks, and runs commands. Only progress is followed by itself, so that no row moves under the pointer. */
export function useTasks(filter: TaskFilter, after: string) {
  const [overview, setOverview] = useState<TasksOverview | null>(null);
  const [loadProblem, setLoadProblem] = useState<TaskNotice | null>(null);
  const [notice, setNotice] = useState<TaskNotice | null>(null);
  const [loadCount, setLoadCount] = useState(0);
  const refresh = () => setLoadCount((count) => count + 1);

  const [unmounted] = useState(() => new AbortController());
  useEffect(() => () => unmounted.abort(), []);

  useEffect(() => {
    let isCurrent = true;
    async function load(): Promise<void> {
      try {
        const loaded = await fetchTasks({ ...filter, after });
        if (!isCurrent) return;
        setOverview(loaded);
        setLoadProblem(null);
      } catch (error) {
        if (isCurrent) setLoadProblem(toProblem(error));
      }
    }
    void load();
    return () => {
      isCurrent = false;
    };
  }, [filter.kind, filter.state, after, loadCount]);

  useEffect(() => {
    if (overview === null || !overview.tasks.some(isProgressing)) return undefined;
    let isCurrent = true;
    async function followProgress(shown: TasksOverview): Promise<void> {
      // After a failure, as in a failover, the next poll tries again.
      const loaded = await fetchTasks({ ...filter, after }).catch(() => shown);
      if (isCurrent) setOverview(updateInPlace(shown, loaded));
    }
    const timer = setTimeout(() => void followProgress(overview), progressIntervalMs);
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [overview, filter.kind, filter.state, after]);

  async function run(command: TaskCommand): Promise<void> {
    setNotice({ tone: 'pending', text: 'Working…' });
    const onProgress = (changed: number) =>
      setNotice({
        tone: 'pending',
        text: `${formatCountWithNoun(changed, 'task')} so far. Keep this page open…`,
      });
    try {
      const result = await runTaskCommand(command, { signal: unmounted.signal, onProgress });
      setNotice({ tone: 'notice', text: describeTaskResult(command, result) });
    } catch (error) {
      setNotice(toProblem(error));
    }
    refresh();
  }

  return { overview, notice: loadProblem ?? notice, isBusy: notice?.tone === 'pending', refresh, run };
}
