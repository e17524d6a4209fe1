import { GraphQLError, type GraphQLFieldResolver } from 'graphql';
import type { Identity } from '../auth/identity.js';
import { within, type Clock } from '../clock.js';
import { parseBoth } from '../errors.js';
import { beginMutation, type MutationCall } from '../records/api/mutations/mutation.js';
import type { RecordContext } from '../records/context.js';
import { IdempotencyKeyReusedError, ScanUnfinishedError } from '../records/model/errors.js';
import { rowClassOf } from '../records/model/row.js';
import type { Space } from '../records/model/space.js';
import type { Input } from '../records/query/inputs.js';
import type { Step } from '../records/query/write.js';
import {
  CancelledError,
  ClusterUnavailableError,
  NodeOutdatedError,
  OverloadedError,
  StoppingError,
} from '../replicaset/errors.js';
import { OperationError, type Caller } from './api.js';
import { UnitOfWork } from './database.js';
import type { OwnOperation } from './declaration.js';
import { copyAsJson, parseArguments, parseResult, toPlainRows } from './values.js';

export interface OwnOperationContext extends RecordContext {
  readonly identity: Identity;
  readonly clock: Clock;
}

/** A function has not returned before the deadline. Its writes are dropped. */
class UnfinishedError extends GraphQLError {
  constructor(name: string) {
    super(`${name} did not finish before the deadline`, { extensions: { code: 'DEADLINE_EXCEEDED' } });
  }
}

// A read that waits for a leader fails at the deadline, and its error tells the client more.
const graceMs = 100;

/** Failures that say nothing about the data. They leave the key unused, so that a retry can succeed. */
const interruptions = [
  CancelledError,
  ClusterUnavailableError,
  NodeOutdatedError,
  OverloadedError,
  ScanUnfinishedError,
  StoppingError,
  UnfinishedError,
];

export function resolverOf(
  operation: OwnOperation,
): GraphQLFieldResolver<unknown, OwnOperationContext, Input> {
  const { root, name, place, returns } = operation;
  const path = `${place}: the result of ${name}`;
  return async (_source, given, ofCaller, info) => {
    const context =
      operation.rows === 'all' ? { ...ofCaller, store: ofCaller.store.withAllRows() } : ofCaller;
    const [call, args] = parseBoth(
      () => (root === 'Mutation' ? beginMutation(given, context, info) : null),
      () => parseArguments(operation.args, given),
    );
    const work = new UnitOfWork(operation, args, context);
    if (call === null)
      return parseResult(returns, (await run(operation, { args, work }, context)).value, path);
    return parseResult(
      { kind: 'nullable', of: returns },
      await mutate(operation, { ...call, args, work }, context),
      path,
    );
  };
}

export const callerOf = ({ subject, claims, permissions }: Identity): Caller => ({
  subject,
  // A copy: the requests of a token share its claims.
  claims: structuredClone(claims ?? {}),
  has: (permission) => permissions.has(permission),
});

interface Attempt {
  readonly args: Input;
  readonly work: UnitOfWork;
}

async function run(
  operation: OwnOperation,
  { args, work }: Attempt,
  context: OwnOperationContext,
): Promise<{ value: unknown; writes: readonly Step[] }> {
  const caller = callerOf(context.identity);
  // A copy, because the arguments identify a retry.
  const value = await beforeDeadline(
    () => operation.run(structuredClone(args), work.db, caller),
    operation,
    context,
  );
  return { value, writes: work.finish() };
}

/**
 * A retry reads what the first attempt has written, so its function can write other rows, none, or throw. Only the leader
 * knows whether a call is a retry: it is asked in all these cases, and the result is made from its reply alone.
 */
async function mutate(
  operation: OwnOperation,
  { args, work, idempotencyKey, apply }: MutationCall & Attempt,
  context: OwnOperationContext,
): Promise<unknown> {
  const { name, writes: spaces } = operation;
  const attempt = await run(operation, { args, work }, context).catch((error: unknown) => {
    if (interruptions.some((kind) => error instanceof kind)) throw error;
    return { writes: null, error };
  });
  const { rows, bookmark } = await apply({
    origin: { kind: 'operation', name, args, hasFailed: attempt.writes === null },
    spaces,
    steps: attempt.writes ?? [],
    inputAt: work.inputAt,
  });
  if (rows === null)
    throw attempt.writes === null ? attempt.error : new IdempotencyKeyReusedError(idempotencyKey);
  const rowsOf = (space: Space) => rows.filter((row) => row instanceof rowClassOf(space));
  const written = Object.fromEntries(
    await Promise.all(
      spaces.map(async (space) => [space.name, await toPlainRows(space, rowsOf(space), context.store)]),
    ),
  );
  return beforeDeadline(() => operation.result?.(written, { args, bookmark }), operation, context);
}

/** Calls a function of the project. Rejects with its error, or with UnfinishedError. */
async function beforeDeadline(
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
