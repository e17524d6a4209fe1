import { claimFirstOccurrence } from '../../base/first-occurrence.js';
import { StoreError } from '../../records/model/errors.js';
import type { DatabaseUser } from '../declaration.js';
import type { CallSite } from './call-site.js';
import type { PassedRow } from './input-paths.js';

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
