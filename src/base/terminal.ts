import { styleText } from 'node:util';

type Style = 'bold' | 'dim' | 'green' | 'yellow' | 'red';

/** Styles a string, or returns the string unchanged if colors are off. */
export type Paint = (style: Style, text: string) => string;

export const paintWithoutColors: Paint = (_, text) => text;
const paintWithColors: Paint = (style, text) => styleText(style, text, { validateStream: false });

/** A fixed name of the work in progress, or a function that returns the whole current progress line. */
type ProgressLabel = string | (() => string);

/** The output of a command for its user. */
export interface Terminal {
  readonly paint: Paint;
  /** Prints a line. */
  say(text: string): void;
  /** Shows the progress of `work` while waiting for it, and settles as `work` does. */
  showProgress<T>(label: ProgressLabel, work: Promise<T>): Promise<T>;
}

/** `process.stdout`, or a replacement in tests. */
export interface TerminalOutput {
  readonly isTTY?: boolean;
  /** The width of the terminal. The progress line must fit, because only one line can be overwritten. */
  readonly columns?: number;
  write(text: string): unknown;
}

/** The ANSI sequence that returns the cursor to the start of the line and erases the line. */
const clearLine = '\r\u001B[K';
/** The assumed width of a terminal that reports no columns, or 0. */
const defaultColumns = 80;
const redrawIntervalMs = 1000;
/** How often output that cannot be overwritten gets a line of progress. */
export const logIntervalMs = 10_000;

/**
 * Creates a Terminal that writes to `output`. Only a TTY gets colors (https://no-color.org) and an updating progress
 * line.
 */
export function openTerminal(output: TerminalOutput, environment: NodeJS.ProcessEnv): Terminal {
  // A dumb terminal cannot overwrite a line.
  const isInteractive = output.isTTY === true && environment['TERM'] !== 'dumb';
  const hasColors = isInteractive && (environment['NO_COLOR'] ?? '') === '';

  /** Prints the progress line again; null while no progress is shown. */
  let redrawProgress: (() => void) | null = null;
  const say = (text: string): void => {
    const eraseProgress = redrawProgress === null ? '' : clearLine;
    output.write(`${eraseProgress}${text}\n`);
    redrawProgress?.();
  };

  async function showProgressLine<T>(label: ProgressLabel, work: Promise<T>): Promise<T> {
    const startedAt = performance.now();
    const draw = (): void => {
      const elapsedSeconds = (performance.now() - startedAt) / 1000;
      const line = typeof label === 'string' ? `${label} ... ${elapsedSeconds.toFixed(0)} s` : label();
      const maxLength = (output.columns || defaultColumns) - 1;
      output.write(clearLine + line.slice(0, maxLength));
    };

    redrawProgress = draw;
    draw();
    const timer = setInterval(draw, redrawIntervalMs);
    try {
      return await work;
    } finally {
      clearInterval(timer);
      redrawProgress = null;
      output.write(clearLine);
    }
  }

  return {
    paint: hasColors ? paintWithColors : paintWithoutColors,
    say,
    showProgress: (label, work) =>
      isInteractive ? showProgressLine(label, work) : printProgress(say, label, work),
  };
}

/** Reports progress as separate lines, for output that cannot be overwritten, such as a log file. */
async function printProgress<T>(
  say: (text: string) => void,
  label: ProgressLabel,
  work: Promise<T>,
): Promise<T> {
  say(typeof label === 'string' ? `${label} ...` : label());
  const printReminder = () => say(typeof label === 'string' ? `${label}, still ...` : label());
  const timer = setInterval(printReminder, logIntervalMs);
  try {
    return await work;
  } finally {
    clearInterval(timer);
  }
}

/** Takes a phrase that says how far some work is, such as `12 MiB of 80 MiB`. */
export type ReportProgress = (text: string) => void;

/** Like `Terminal.showProgress`. From the first second on, the line has the elapsed time, and what the work has last reported. */
export function showReportedProgress<T>(
  terminal: Terminal,
  label: string,
  work: (onProgress: ReportProgress) => Promise<T>,
): Promise<T> {
  const startedAt = performance.now();
  let suffix = '';
  const renderLine = () => {
    const seconds = Math.round((performance.now() - startedAt) / 1000);
    return seconds === 0 ? `${label} ...` : `${label} ... ${seconds} s${suffix}`;
  };
  const running = work((text) => {
    suffix = `, ${text}`;
  });
  return terminal.showProgress(renderLine, running);
}

/** Pads each column to its widest cell, with two spaces between columns. */
export function alignColumns(rows: readonly (readonly string[])[]): string[] {
  const widths: number[] = [];
  for (const row of rows) {
    for (const [column, cell] of row.entries()) widths[column] = Math.max(widths[column] ?? 0, cell.length);
  }
  return rows.map((row) =>
    row
      .map((cell, column) => cell.padEnd(widths[column] ?? 0))
      .join('  ')
      .trimEnd(),
  );
}
