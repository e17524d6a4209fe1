import type { GraphQLFieldResolver } from 'graphql';
import { parseBoth } from '../base/errors.js';
import { beginMutation, type MutationCall } from '../records/api/mutations/mutation.js';
import {
  ConflictError,
  IdempotencyKeyReusedError,
  ScanUnfinishedError,
  UnconfirmedWriteError,
} from '../records/model/errors.js';
import { listSpaceNames } from '../records/model/former-names.js';
import { getRowClass } from '../records/model/row.js';
import type { Input } from '../records/query/inputs.js';
import type { ReadLog } from '../records/query/read.js';
import type { MaskedRow } from '../records/store/masks.js';
import {
  CancelledError,
  ClusterUnavailableError,
  NodeOutdatedError,
  OverloadedError,
  StoppingError,
} from '../replicaset/errors.js';
import type { Caller } from './api.js';
import {
  createPublicCaller,
  callWithDeadline,
  createCallContext,
  OperationDeadlineError,
  type CustomCallContext,
  type CustomOperationContext,
} from './call.js';
import { type QueuedWork, UnitOfWork } from './database/database.js';
import type { CustomOperation } from './declaration.js';
import { runSerializable } from './serializable.js';
import type { TurnQueue } from './turns.js';
import { parseOperationArguments, parseOperationResult } from './values.js';

/*
 * Resolves the custom queries and mutations of a project. A query is one function, `run`. For a mutation, `run` queues
 * writes, the leader (the writable database node) applies them in one transaction, and a second function, `result`, builds
 * the response. The leader stores the outcome (the written rows, or a failure) under an idempotency key, and returns that
 * outcome for a retry.
 */

/** Temporary failures, such as a timeout. They are not stored under the idempotency key, so that a retry can succeed. */
const transientErrors = [
  CancelledError,
  ClusterUnavailableError,
  ConflictError,
  NodeOutdatedError,
  OverloadedError,
  ScanUnfinishedError,
  StoppingError,
  UnconfirmedWriteError,
  OperationDeadlineError,
];

interface OperationCall {
  readonly operation: CustomOperation;
  readonly args: Input;
  readonly context: CustomCallContext;
}

interface Commit {
  readonly rows: readonly MaskedRow[];
  /** A token by which a later read can demand to include this commit. */
  readonly bookmark: string;
}

/** Creates the resolver of a query or a mutation. In `turns`, serializable mutations that conflict wait for each other. */
export function createOperationResolver(
  operation: CustomOperation,
  turns: TurnQueue,
): GraphQLFieldResolver<unknown, CustomOperationContext, Input> {
  const { root, name, place, returns } = operation;
  const path = `${place}: the result of ${name}`;

  return async (_source, givenArgs, requestContext, info) => {
    const context = createCallContext(operation, requestContext);
    // `parseBoth` reports an invalid idempotency key and invalid arguments in one error.
    const [mutation, args] = parseBoth(
      () => (root === 'Mutation' ? beginMutation(givenArgs, context, info) : null),
      () => parseOperationArguments(operation.args, givenArgs),
    );
    const call = { operation, args, context };
    const resultOptions = { path, plainRows: context.plainRows };

    const isQuery = mutation === null;
    if (isQuery) {
      const { value } = await callRunFunction(call, new UnitOfWork(operation, args, context));
      return parseOperationResult(returns, value, resultOptions);
    }

    const value = await executeMutation(call, mutation, turns);
    // In the schema, the result of every mutation is nullable.
    return parseOperationResult({ kind: 'nullable', of: returns }, value, resultOptions);
  };
}

/** Calls the operation's `run`. Resolves to its return value, and to the writes that it has queued. */
async function callRunFunction(
  { operation, args, context }: OperationCall,
  work: UnitOfWork,
): Promise<{ value: unknown; queued: QueuedWork }> {
  const caller = createPublicCaller(context.identity);
  // The leader compares the arguments of a retry with those of the first request, so they must not change. `run` gets a copy.
  const run = () => operation.run(structuredClone(args), work.db, caller);
  const value = await callWithDeadline(run, operation, context);
  return { value, queued: work.finish() };
}

/** Commits a mutation, and resolves to what its `result` function returns. */
async function executeMutation(
  call: OperationCall,
  mutation: MutationCall,
  turns: TurnQueue,
): Promise<unknown> {
  const { operation, context } = call;
  const { rows, bookmark } = await commitWithIsolation(call, mutation, turns);

  const rowsBySpace: Record<string, readonly Input[]> = {};
  for (const space of operation.writes) {
    const spaceRows = rows.filter((row) => row instanceof getRowClass(space));
    const plainRows = await context.plainRows.toPlain(space, spaceRows, context.store);
    // A renamed space has two names, and `writes` can list both.
    for (const spaceName of listSpaceNames(space)) {
      const earlierRows = rowsBySpace[spaceName] ?? [];
      rowsBySpace[spaceName] = [...earlierRows, ...plainRows];
    }
  }

  const committedCall = new CommittedCall(call, bookmark);
  return callWithDeadline(() => operation.result?.(rowsBySpace, committedCall), operation, context);
}

/** Makes one attempt to commit. A serializable mutation makes further attempts if the rows that it has read have changed. */
function commitWithIsolation(call: OperationCall, mutation: MutationCall, turns: TurnQueue): Promise<Commit> {
  const { name, isolation } = call.operation;
  if (isolation !== 'serializable') return attemptCommit(call, mutation);

  const { clock, deadlineAt, tracker } = call.context;
  const attempt = (readLog: ReadLog) => attemptCommit(call, mutation, readLog);
  const onRepetition = () => tracker.reportRepetition(name);
  return runSerializable(attempt, { name, turns, clock, deadlineAt, onRepetition });
}

/**
 * Calls `run`, and sends its writes to the leader. With a `readLog`, the leader also checks that the reads are unchanged.
 *
 * The leader is called even if `run` has written nothing or has thrown, because only the leader knows whether this call is
 * a retry. In a retry, `run` sees the writes of the first request, and can act differently or fail because of them. The
 * client must still get the outcome of the first request.
 */
async function attemptCommit(
  call: OperationCall,
  { idempotencyKey, apply }: MutationCall,
  readLog?: ReadLog,
): Promise<Commit> {
  const { operation, args, context } = call;
  const store = readLog ? context.store.withLog(readLog) : context.store;
  const work = new UnitOfWork(operation, args, { ...context, store });
  const runResult = await callRunFunction(call, work).catch((error: unknown) => {
    if (transientErrors.some((errorClass) => error instanceof errorClass)) throw error;
    return { error };
  });
  const hasFailed = 'error' in runResult;

  const { rows, bookmark } = await apply({
    origin: { kind: 'operation', name: operation.name, args, hasFailed },
    spaces: operation.writes,
    ...(hasFailed ? { steps: [] } : runResult.queued),
    // The list is copied, because a failed `run` can still have reads in flight, which would append to it.
    reads: readLog?.reads.slice(),
    inputAt: work.findInputPath,
  });
  if (rows !== null) return { rows, bookmark };

  // Null rows mean that the stored outcome is a failure, of this call or of an earlier call with the same key.
  // If `run` has succeeded this time, that failure belongs to an earlier call, so the client needs a new key.
  if (hasFailed) throw runResult.error;
  throw new IdempotencyKeyReusedError(idempotencyKey);
}

/** The second argument of a mutation's `result`. `db` and `caller` are created on demand: most functions need neither. */
class CommittedCall {
  readonly args: Input;
  readonly bookmark: string;
  readonly #call: OperationCall;
  #readOnlyWork: UnitOfWork | undefined;

  constructor(call: OperationCall, bookmark: string) {
    this.args = call.args;
    this.bookmark = bookmark;
    this.#call = call;
  }

  get db(): object {
    const { operation, args, context } = this.#call;
    this.#readOnlyWork ??= new UnitOfWork({ ...operation, root: 'Query', writes: [] }, args, context);
    return this.#readOnlyWork.db;
  }

  get caller(): Caller {
    return createPublicCaller(this.#call.context.identity);
  }
}
