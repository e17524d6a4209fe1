import { claimFirstOccurrence } from '../../base/first-occurrence.js';
import { StoreError } from '../../records/model/errors.js';
import type { DatabaseUser } from '../declaration.js';
import type { CallSite } from './call-site.js';
import type { PassedRow } from './input-paths.js';

/*
 * A refused write fails its run, which reports the error. The same error can also reject a promise of the project that nothing awaits,
 * as in `forEach(async …)`. That must not end the process, because the input of any client can cause it.
 */

const reportedErrors = new WeakSet<Error>();

function rethrowUnlessReported(reason: unknown): void {
  const isReported = reason instanceof Error && reportedErrors.has(reason);
  // Node.js ends the process only if it has no listener.
  const isOnlyListener = process.listenerCount('unhandledRejection') === 1;
  if (!isReported && isOnlyListener) throw reason;
}

/** Keeps an error from ending the process as an unhandled rejection. */
export function markAsReported(error: unknown): void {
  if (error instanceof Error) reportedErrors.add(error);
  const isListening = process.listeners('unhandledRejection').includes(rethrowUnlessReported);
  if (!isListening) process.on('unhandledRejection', rethrowUnlessReported);
}

/** The write of one row, as the project's code has asked for it. */
export interface WriteCall {
  readonly row: PassedRow;
  /** Counts the writes of a run, from 1. */
  readonly position: number;
  readonly site: CallSite | undefined;
}

/**
 * Logs the line of a refused write, which a client must not get. Most refusals are ordinary, so each line is logged once for each
 * error code. The message of the error is left out, because it can have personal data.
 */
export function warnOfRefusedWrite(
  operation: DatabaseUser,
  { row, position, site }: WriteCall,
  error: Error,
): void {
  const place = site?.format() ?? operation.place;
  const code = error instanceof StoreError ? error.code : 'BAD_USER_INPUT';
  if (!claimFirstOccurrence(operation.run, `refused write ${place} ${code}`)) return;
  process.emitWarning(
    `${place}: write ${position} of ${operation.name}, to ${row.space.name}, was refused with ${code}. That can be an ordinary refusal, and is logged only once`,
  );
}
