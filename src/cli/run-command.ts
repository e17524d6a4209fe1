import { OperatorError } from '../base/errors.js';
import { watchNpm } from '../local/npm-parent.js';
import { explainOpenFileLimit } from '../base/open-files.js';

/** How a command is asked to stop. */
export interface Shutdown {
  /** Aborted by SIGINT, SIGTERM, SIGHUP (unless `onHangUp` is replaced), and when the npm that runs this process exits. */
  readonly signal: AbortSignal;
  /** Called at a second signal, right before the process exits. */
  onForced: () => void;
  /** Called at SIGHUP. */
  onHangUp: () => void;
}

/** npm forwards a Ctrl-C that the terminal has already sent to this process: signals this close together count as one. */
const sameSignalMs = 500;

/**
 * Runs a command and sets the exit code: the one that the command returns, 0 when it was aborted, 1 when it failed. Prints an
 * {@link OperatorError} as it is and other errors with their stack, unless the cause is a limit of open files.
 */
export async function runCommand(command: (shutdown: Shutdown) => Promise<number>): Promise<void> {
  const stopping = new AbortController();
  const shutdown: Shutdown = { signal: stopping.signal, onForced: () => {}, onHangUp: () => stop() };
  let stoppedAt: number | null = null;
  const stop = (): void => {
    const now = performance.now();
    if (stoppedAt !== null && now - stoppedAt > sameSignalMs) {
      shutdown.onForced();
      process.exit(1);
    }
    stoppedAt ??= now;
    stopping.abort();
  };
  const signals = ['SIGINT', 'SIGTERM'] as const;
  const hangUp = (): void => shutdown.onHangUp();
  for (const signal of signals) process.on(signal, stop);
  process.on('SIGHUP', hangUp);
  const unwatchNpm = watchNpm(() => stopping.abort());
  // A closed output must not prevent an orderly shutdown.
  process.stdout.on('error', () => {});
  process.stderr.on('error', () => {});
  try {
    process.exitCode = await command(shutdown);
  } catch (error) {
    process.exitCode = stopping.signal.aborted && isAbort(error) ? 0 : 1;
    if (process.exitCode !== 0) process.stderr.write(`${describe(error)}\n`);
  } finally {
    unwatchNpm();
    for (const signal of signals) process.off(signal, stop);
    process.off('SIGHUP', hangUp);
  }
}

/** The result of `read`; null after printing an OperatorError: the command should exit with 2. Rejects with other errors. */
export async function readOrReport<T>(read: () => T | Promise<T>): Promise<T | null> {
  try {
    return await read();
  } catch (error) {
    if (!(error instanceof OperatorError)) throw error;
    process.stderr.write(`${describe(error)}\n`);
    return null;
  }
}

const isAbort = (error: unknown): boolean => error instanceof Error && error.name === 'AbortError';

function describe(error: unknown): string {
  const limit = explainOpenFileLimit(error);
  if (limit !== null) return limit;
  if (error instanceof OperatorError) return error.message;
  return error instanceof Error ? (error.stack ?? error.message) : String(error);
}
