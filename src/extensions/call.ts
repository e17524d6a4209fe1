import { GraphQLError } from 'graphql';
import type { Identity } from '../auth/identity.js';
import { within, type Clock } from '../base/clock.js';
import type { RecordContext } from '../records/context.js';
import { OperationError, type Caller } from './api.js';
import type { OwnOperation } from './declaration.js';
import { PlainRows } from './database/plain-rows.js';
import { copyAsJson } from './values.js';

/* Calls the functions of a project. */

export interface OwnOperationContext extends RecordContext {
  readonly identity: Identity;
  readonly clock: Clock;
  readonly tracker: { reportRepetition(name: string): void };
}

/** A function has not returned before the deadline. Its writes are dropped. */
export class UnfinishedError extends GraphQLError {
  constructor(name: string) {
    super(`${name} did not finish before the deadline`, { extensions: { code: 'DEADLINE_EXCEEDED' } });
  }
}

// A read that waits for a leader fails at the deadline, and its error tells the client more.
const graceMs = 100;

export const callerOf = ({ subject, claims, permissions }: Identity): Caller => ({
  subject,
  // A copy: the requests of a token share its claims.
  claims: structuredClone(claims ?? {}),
  has: (permission) => permissions.has(permission),
});

export interface CallContext extends OwnOperationContext {
  readonly plainRows: PlainRows;
}

/** The context of one call, with the rows that its operation declares. */
export const contextFor = ({ rows }: OwnOperation, context: OwnOperationContext): CallContext => ({
  ...context,
  store: rows === 'all' ? context.store.withAllRows() : context.store,
  plainRows: new PlainRows(context.store),
});

/** Rejects with the error of `call`, or with UnfinishedError. */
export async function beforeDeadline(
  call: () => unknown,
  { name, place }: OwnOperation,
  { deadlineAt, clock }: OwnOperationContext,
): Promise<unknown> {
  try {
    return await within(
      call,
      Math.max(0, deadlineAt - clock.now()) + graceMs,
      () => new UnfinishedError(name),
    );
  } catch (error) {
    if (error instanceof OperationError) copyAsJson(error, `${place}: the error of ${name}`);
    // Only an Error has a stack with the file and the line.
    throw error instanceof Error ? error : new Error(`${place}: ${name} threw ${String(error)}`);
  }
}
