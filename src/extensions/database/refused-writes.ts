import { claimFirstOccurrence } from '../../base/first-occurrence.js';
import { RecordError, StoreError } from '../../records/model/errors.js';
import { OperationError } from '../api.js';
import type { Refusal } from '../api/database.js';
import type { DatabaseUser } from '../declaration.js';
import { copyAsJson } from '../values.js';
import type { CallSite } from './call-site.js';
import type { PassedRow } from './input-paths.js';

/** The option `onRefusal` of a write. */
export type RefusalHandler = (refusal: Refusal) => unknown;

/** The write of one row, as the project's code has asked for it. */
export interface WriteCall {
  readonly row: PassedRow;
  /** Counts the writes of a run, from 1. */
  readonly position: number;
  readonly site: CallSite | undefined;
  readonly onRefusal: RefusalHandler | undefined;
}

const refusalAdvice =
  'onRefusal must be a function that returns an OperationError, or undefined for the usual error';

export function parseRefusalHandler(given: unknown): RefusalHandler | undefined {
  if (given === undefined) return undefined;
  if (typeof given !== 'function') throw new TypeError(refusalAdvice);
  return (refusal) => given(refusal);
}

/** Returns the error that the project's code names for a refusal, if it does. Throws like its `onRefusal`, or TypeError. */
export function findNamedError(
  { place, name }: DatabaseUser,
  call: WriteCall,
  error: Error,
): Error | undefined {
  const constraint = error instanceof RecordError ? error.details.constraint : undefined;
  const named = call.onRefusal?.({ code: getRefusalCode(error), constraint: constraint ?? null });
  if (named == null) return undefined;
  if (!(named instanceof OperationError)) {
    const mistake =
      named instanceof Promise ? 'It cannot be async' : `It has returned ${describeKind(named)}`;
    throw new TypeError(`${call.site?.format() ?? place}: ${name}: ${refusalAdvice}. ${mistake}`);
  }
  // The copy is only a check: it throws if the details are not JSON.
  copyAsJson(named, `${place}: the error of ${name}`);
  return named;
}

const describeKind = (value: unknown): string =>
  value instanceof Error ? `another error: ${value.name}` : `a value of the type ${typeof value}`;

const getRefusalCode = (error: Error): string =>
  error instanceof StoreError ? error.code : 'BAD_USER_INPUT';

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
  const code = getRefusalCode(error);
  if (!claimFirstOccurrence(operation.run, `refused write ${place} ${code}`)) return;
  process.emitWarning(
    `${place}: write ${position} of ${operation.name}, to ${row.space.name}, was refused with ${code}. That can be an ordinary refusal, and is logged only once`,
  );
}
