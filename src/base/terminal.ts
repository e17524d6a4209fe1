import { styleText } from 'node:util';

type Style = 'bold' | 'dim' | 'green' | 'yellow' | 'red';

/** Styles a text; returns it unchanged if colours are off. */
export type Paint = (style: Style, text: string) => string;

export const plain: Paint = (_, text) => text;
const colored: Paint = (style, text) => styleText(style, text, { validateStream: false });

export interface Terminal {
  readonly paint: Paint;
  /** Prints a line. */
  say(text: string): void;
  /** Settles as `work` does, and shows its progress meanwhile: `what` with the elapsed time, or the current result of `what()`. */
  during<T>(what: string | (() => string), work: Promise<T>): Promise<T>;
}

/** `process.stdout`, or a replacement in tests. */
export interface Output {
  readonly isTTY?: boolean;
  /** The progress line must fit, because only one line can be overwritten. */
  readonly columns?: number;
  write(text: string): unknown;
}

const clearLine = '\r\u001B[K';

/** Colours and the progress line are for terminals only (https://no-color.org). */
export function openTerminal(output: Output, environment: NodeJS.ProcessEnv): Terminal {
  // A dumb terminal cannot overwrite a line.
  const isInteractive = output.isTTY === true && environment['TERM'] !== 'dumb';
  const hasColors = isInteractive && (environment['NO_COLOR'] ?? '') === '';
  /** Prints the progress line again; null while there is none. */
  let refresh: (() => void) | null = null;
  const say = (text: string): void => {
    output.write(`${refresh === null ? '' : clearLine}${text}\n`);
    refresh?.();
  };

  async function showProgressLine<T>(what: string | (() => string), work: Promise<T>): Promise<T> {
    const startedAt = performance.now();
    const text = () =>
      typeof what === 'string'
        ? `${what} ... ${((performance.now() - startedAt) / 1000).toFixed(0)} s`
        : what();
    // Some terminals report 0 columns.
    const show = () => void output.write(`${clearLine}${text().slice(0, (output.columns || 80) - 1)}`);
    refresh = show;
    show();
    const timer = setInterval(show, 1000);
    try {
      return await work;
    } finally {
      clearInterval(timer);
      refresh = null;
      output.write(clearLine);
    }
  }

  return {
    paint: hasColors ? colored : plain,
    say,
    during: (what, work) => (isInteractive ? showProgressLine(what, work) : printProgress(say, what, work)),
  };
}

/** In a log file, one line every 10 s is enough. */
async function printProgress<T>(
  say: (text: string) => void,
  what: string | (() => string),
  work: Promise<T>,
): Promise<T> {
  say(typeof what === 'string' ? `${what} ...` : what());
  const timer = setInterval(() => say(typeof what === 'string' ? `${what}, still ...` : what()), 10_000);
  try {
    return await work;
  } finally {
    clearInterval(timer);
  }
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
