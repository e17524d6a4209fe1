import { listFailures, OperatorError } from '../base/errors.js';
import { explainOpenFileLimit } from '../base/open-files.js';
import { watchNpm } from '../local/npm-parent.js';
import { exitCodes } from './exit-codes.js';

/** Tells a command when to stop. The command can replace the two callbacks. */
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
 * Runs a command and sets the exit code of the process: the code that the command returns, 0 if a shutdown has aborted it, or 1
 * after printing its error, and those of its cleanups.
 */
export async function runCommand(command: (shutdown: Shutdown) => Promise<number>): Promise<void> {
  const { shutdown, stopListening } = listenForShutdown();
  // A closed output must not prevent an orderly shutdown.
  process.stdout.on('error', () => {});
  process.stderr.on('error', () => {});

  try {
    process.exitCode = await command(shutdown);
  } catch (error) {
    const failures = listFailures(error).filter(
      (failure) => !(shutdown.signal.aborted && isAbortError(failure)),
    );
    process.exitCode = failures.length === 0 ? exitCodes.success : exitCodes.failure;
    for (const failure of failures) process.stderr.write(`${describeError(failure)}\n`);
  } finally {
    stopListening();
  }
}

/** The first signal asks the command to stop. A second signal ends the process at once. */
function listenForShutdown(): { shutdown: Shutdown; stopListening: () => void } {
  const controller = new AbortController();
  const shutdown: Shutdown = { signal: controller.signal, onForced: () => {}, onHangUp: onStopSignal };
  let firstSignalAt: number | null = null;

  function onStopSignal(): void {
    const now = performance.now();
    firstSignalAt ??= now;
    const isSecondSignal = now - firstSignalAt > sameSignalMs;
    if (isSecondSignal) {
      shutdown.onForced();
      process.exit(exitCodes.failure);
    }
    controller.abort();
  }

  const onHangUpSignal = (): void => shutdown.onHangUp();
  process.on('SIGINT', onStopSignal);
  process.on('SIGTERM', onStopSignal);
  process.on('SIGHUP', onHangUpSignal);
  const unwatchNpm = watchNpm(() => controller.abort());

  function stopListening(): void {
    unwatchNpm();
    process.off('SIGINT', onStopSignal);
    process.off('SIGTERM', onStopSignal);
    process.off('SIGHUP', onHangUpSignal);
  }

  return { shutdown, stopListening };
}

/**
 * Reads the settings or arguments of a command. If `read` throws an OperatorError, prints it and resolves to null: the command
 * should then exit with `exitCodes.invalidUsage`. Rejects with any other error.
 */
export async function readOrReport<T>(read: () => T | Promise<T>): Promise<T | null> {
  try {
    return await read();
  } catch (error) {
    if (!(error instanceof OperatorError)) throw error;
    process.stderr.write(`${describeError(error)}\n`);
    return null;
  }
}

function isAbortError(error: unknown): boolean {
  return error instanceof Error && error.name === 'AbortError';
}

/** Only an unexpected error gets a stack trace. An OperatorError is a problem that the user can fix. */
function describeError(error: unknown): string {
  const openFileAdvice = explainOpenFileLimit(error);
  if (openFileAdvice !== null) return openFileAdvice;
  if (error instanceof OperatorError) return error.message;
  if (error instanceof Error) return error.stack ?? error.message;
  return String(error);
}
