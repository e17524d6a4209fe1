import type { BulkResult, KindSummary, TaskCommand, TaskState } from '../../../src/tasks/admin/model.js';
import { formatCountWithNoun } from './format.js';

export const taskStates: readonly TaskState[] = ['waiting', 'running', 'failed'];

/** The tasks that the list shows. An empty string matches all tasks. */
export interface TaskFilter {
  readonly kind: string;
  readonly state: TaskState | '';
}

/** Returns what is wrong with a kind. */
export function listKindProblems({ isFull, isKnown, unrecordedSpace }: KindSummary): readonly string[] {
  const problems = [];
  if (isFull) problems.push('Full');
  if (!isKnown) problems.push('No running gateway knows this name');
  if (unrecordedSpace !== null)
    problems.push(`Gets no tasks: the changes of ${unrecordedSpace} are not recorded`);
  return problems;
}

/** Counts the tasks that match a filter. */
export function countTasks(kinds: readonly KindSummary[], { kind, state }: TaskFilter): number {
  const matchingKinds = kinds.filter(({ name }) => kind === '' || name === kind);
  const states = state === '' ? taskStates : [state];
  const counts = matchingKinds.flatMap((summary) => states.map((name) => summary[name]));
  return counts.reduce((sum, count) => sum + count, 0);
}

/** Returns a phrase such as `3 failed tasks of sendReminder`. */
export function describeTasks(count: number, { kind, state }: TaskFilter): string {
  const tasks = formatCountWithNoun(count, `${state} task`.trim());
  return kind === '' ? tasks : `${tasks} of ${kind}`;
}

export function buildBulkCommand(action: 'retry' | 'cancel', { kind, state }: TaskFilter): TaskCommand {
  return { action, ...(kind !== '' && { kind }), ...(state !== '' && { state }) };
}

export function describeTaskResult({ action }: TaskCommand, { changed, withoutInput }: BulkResult): string {
  if (action === 'resume') return 'Tasks, schedules and expiry are resumed.';
  const done = `${action === 'retry' ? 'Retried' : 'Canceled'} ${formatCountWithNoun(changed, 'task')}.`;
  if (withoutInput === 0) return done;
  const left = formatCountWithNoun(withoutInput, 'task');
  return `${done} ${left} cannot be retried: such a task only reports changes that got no task. Compare the rows by other means, and then cancel it.`;
}
