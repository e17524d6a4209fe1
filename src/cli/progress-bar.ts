import { logIntervalMs, openTerminal } from '../base/terminal.js';

export interface RowProgress {
  /** The text before the bar, such as `Exporting employees`. */
  readonly label: string;
  /** The number of rows processed so far. */
  readonly done: number;
  /** The number of all rows, or null while it is not known. */
  readonly total: number | null;
}

const barWidth = 20;

/** Returns one line with a bar, or only the number of rows while there is no total. */
export function renderProgress({ label, done, total }: RowProgress): string {
  const doneText = done.toLocaleString('en-US');
  if (total === null || total === 0) return `${label}: ${doneText} rows`;

  // `done` can exceed `total`, because rows can be added after the count.
  const share = Math.min(done / total, 1);
  const bar = '#'.repeat(Math.floor(share * barWidth)).padEnd(barWidth, '-');
  const percent = Math.floor(share * 100);
  return `${label} [${bar}] ${percent}% ${doneText} of ${total.toLocaleString('en-US')} rows`;
}

/** Settles as `work` does, and meanwhile shows a bar on the standard error. A log file or a pipe gets lines only for long work. */
export async function withProgressBar<T>(getProgress: () => RowProgress, work: Promise<T>): Promise<T> {
  const terminal = openTerminal(process.stderr, process.env);
  const renderLine = () => renderProgress(getProgress());
  if (process.stderr.isTTY) return terminal.showProgress(renderLine, work);

  const timer = setInterval(() => terminal.say(renderLine()), logIntervalMs);
  try {
    return await work;
  } finally {
    clearInterval(timer);
  }
}
