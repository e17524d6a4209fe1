import { formatDuration } from '../../base/format-duration.js';
import { formatCount } from '../../base/quantities.js';
import { alignColumns } from '../../base/terminal.js';
import { describeProgress, type KindSummary, type ListedTask } from '../../tasks/admin/model.js';
import { quoteUnlessPlain, toTerminalSafeJson } from '../history/change-text.js';

function listNotes({ isFull, isKnown, unrecordedSpace }: KindSummary): readonly string[] {
  const notes = [];
  if (isFull) notes.push('full');
  if (!isKnown) notes.push('no running gateway knows this name');
  if (unrecordedSpace !== null)
    notes.push(`gets no tasks: the changes of ${unrecordedSpace} are not recorded`);
  return notes;
}

/** Renders a table with a line for each kind. */
export function renderKinds(kinds: readonly KindSummary[]): string {
  if (kinds.length === 0) return 'No tasks';
  const rows = kinds.map((kind) => [
    kind.name,
    formatCount(kind.waiting),
    formatCount(kind.running),
    formatCount(kind.failed),
    kind.oldestDueSeconds > 0 ? formatDuration(kind.oldestDueSeconds) : '-',
    kind.backlog === null ? '-' : formatCount(kind.backlog),
    listNotes(kind).join('; '),
  ]);
  const headings = ['Kind', 'Waiting', 'Running', 'Failed', 'Oldest due', 'Backlog'];
  return alignColumns([headings, ...rows]).join('\n');
}

const dropMilliseconds = (time: string): string => time.replace(/\.\d+Z$/, 'Z');

function describeTime({ state, dueAt, keptUntil }: ListedTask): string {
  if (dueAt !== null) return dropMilliseconds(dueAt);
  if (keptUntil !== null) return `never; kept until ${dropMilliseconds(keptUntil)}`;
  return state === 'waiting' ? 'after an earlier task' : '-';
}

/** An error can quote what users or other services have written. */
export const describeTaskError = ({ code, message }: NonNullable<ListedTask['error']>): string =>
  `${quoteUnlessPlain(code)}: ${toTerminalSafeJson(message)}`;

function listDetails({ progress, rowId, error }: ListedTask): readonly string[] {
  const details = [];
  if (progress !== undefined) details.push(describeProgress(progress));
  if (rowId !== undefined) details.push(`Row ${quoteUnlessPlain(rowId)}`);
  if (error !== null) details.push(describeTaskError(error));
  return details;
}

/** Renders a table with a line for each task, and further lines for its progress, its row and its error. */
export function renderTasks(tasks: readonly ListedTask[]): string {
  if (tasks.length === 0) return 'No tasks';
  const rows = tasks.map((task) => [
    task.id,
    task.kind,
    task.state,
    String(task.attempts),
    describeTime(task),
  ]);
  const [headings = '', ...lines] = alignColumns([['Id', 'Kind', 'State', 'Attempts', 'Due'], ...rows]);

  const entries = tasks.map((task, index) => [lines[index], ...listDetails(task)].join('\n  '));
  return [headings, ...entries].join('\n');
}
