import { GraphQLError } from 'graphql';
import type { AdvisingError } from '../base/errors.js';
import type { Identity } from '../auth/identity.js';
import { runWithTimeout, type Clock } from '../base/clock.js';
import { claimFirstOccurrence } from '../base/first-occurrence.js';
import type { ContentionObserver } from '../observability/operation-observer.js';
import type { RecordContext } from '../records/context.js';
import type { Store } from '../records/store/store.js';
import { OperationError, type Caller } from './api.js';
import type { Contention } from './contention/contention.js';
import type { CustomOperation, NamedCode } from './declaration.js';
import { PlainRows } from './database/plain-rows.js';
import { copyAsJson } from './values.js';

/* Prepares the context for a custom operation, and calls it with a deadline. */

/** The part of the GraphQL context that custom operations need. */
export interface CustomOperationContext extends RecordContext {
  readonly identity: Identity;
  readonly clock: Clock;
  /** Shared by all mutations and routes, because they can conflict over the same rows. */
  readonly contention: Contention;
  readonly tracker: ContentionObserver;
}

/** The context of one call of a custom operation. */
export interface CustomCallContext extends CustomOperationContext {
  /** Converts rows to and from the plain objects that the project's code works with. */
  readonly plainRows: PlainRows;
}

/** A function of the project has not returned before the deadline. Its writes are dropped. */
export class OperationDeadlineError extends GraphQLError implements AdvisingError {
  readonly clientMessage: string;

  /** `explanation` is for the author of the code. */
  constructor(name: string, explanation?: string) {
    const summary = `${name} did not finish before the deadline`;
    super(explanation === undefined ? summary : `${summary}. ${explanation}`, {
      extensions: { code: 'DEADLINE_EXCEEDED' },
    });
    this.clientMessage = summary;
  }
}

/**
 * How long after the deadline a function is given up. If the function is in a read that waits for a leader, that read
 * thus times out first, and the client gets its more specific error.
 */
const graceMs = 100;

/** Creates the `caller` object that the project's code gets for an authenticated user. */
export const createPublicCaller = ({ subject, claims, permissions }: Identity): Caller => ({
  subject,
  // All requests with one token share its claims, so the project's code gets a copy that it can safely change.
  claims: structuredClone(claims ?? {}),
  has: (permission) => permissions.has(permission),
});

type Code = NamedCode & Pick<CustomOperation, 'rows' | 'run'>;

/** Returns the store through which custom code reaches rows. It bypasses the rules that the option `rows` names. */
export function openCodeStore(code: Code, callerStore: Store): Store {
  const { rows = 'visible' } = code;
  const bypass = typeof rows === 'object' ? rows.all : rows;
  return callerStore.forCustomCode({
    bypass: bypass === 'visible' ? [] : bypass,
    onRefusal: (coordinate, permission) => warnOfPrivateField(code, coordinate, permission),
  });
}

/** The client's error names only the missing permission. This warning tells the author of the code what to do, once for each field. */
function warnOfPrivateField({ name, place, run }: Code, coordinate: string, permission: string): void {
  if (!claimFirstOccurrence(run, `private field ${coordinate}`)) return;
  process.emitWarning(
    `${place}: ${name} was refused the private field ${coordinate}, because its caller lacks ${permission}. If the code needs the field, require that permission, or bypass the rules of its space with rows. This is logged only once`,
  );
}

/** Creates the context of one call. */
export const createCallContext = (code: Code, context: CustomOperationContext): CustomCallContext => ({
  ...context,
  store: openCodeStore(code, context.store),
  plainRows: new PlainRows(context.store),
});

/** Resolves to the result of `call`. Rejects with the error of `call`, or with OperationDeadlineError. */
export async function callWithDeadline<T>(
  call: () => T | Promise<T>,
  { name, place }: NamedCode,
  { deadlineAt, clock }: Pick<CustomOperationContext, 'deadlineAt' | 'clock'>,
): Promise<T> {
  const timeLeftMs = Math.max(0, deadlineAt - clock.now());
  try {
    return await runWithTimeout(call, timeLeftMs + graceMs, () => new OperationDeadlineError(name));
  } catch (error) {
    // The details of an OperationError go to the client. The copy is only a check: it throws if they are not JSON.
    if (error instanceof OperationError) copyAsJson(error, `${place}: the error of ${name}`);
    if (error instanceof Error) throw error;
    throw createThrownValueError(error, { name, place });
  }
}

/** Wraps a thrown value that is no Error. Such a value has no stack, so the message names the operation's file and line. */
const createThrownValueError = (value: unknown, { name, place }: NamedCode): Error =>
  new Error(`${place}: ${name} threw ${String(value)}`);
