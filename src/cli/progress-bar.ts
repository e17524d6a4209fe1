import { openTerminal } from '../base/terminal.js';

export interface Progress {
  /** Such as `Exporting employees`. */
  readonly label: string;
  /** In rows. */
  readonly done: number;
  /** Null while it is not known. */
  readonly total: number | null;
}

const width = 20;

export function renderProgress({ label, done, total }: Progress): string {
  const rows = done.toLocaleString('en-US');
  if (total === null || total === 0) return `${label}: ${rows} rows`;
  // Rows can be added meanwhile.
  const share = Math.min(done / total, 1);
  const bar = '#'.repeat(Math.floor(share * width)).padEnd(width, '-');
  return `${label} [${bar}] ${Math.floor(share * 100)}% ${rows} of ${total.toLocaleString('en-US')} rows`;
}

/** Settles as `work` does, and meanwhile shows a bar on the standard error, if that is a terminal. */
export function withProgressBar<T>(current: () => Progress, work: Promise<T>): Promise<T> {
  if (!process.stderr.isTTY) return work;
  return openTerminal(process.stderr, process.env).during(() => renderProgress(current()), work);
}
