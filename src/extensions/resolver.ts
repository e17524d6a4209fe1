import type { GraphQLFieldResolver } from 'graphql';
import { parseBoth } from '../base/errors.js';
import { beginMutation, type MutationCall } from '../records/api/mutations/mutation.js';
import { FirstAttemptFailedError, ResultOutdatedError } from '../records/model/errors.js';
import { listSpaceNames } from '../records/model/former-names.js';
import { getRowClass } from '../records/model/row.js';
import type { Input } from '../records/query/inputs.js';
import type { MaskedRow } from '../records/store/masks.js';
import { UnsupportedCodeError } from '../replicaset/errors.js';
import type { Caller } from './api.js';
import {
  createPublicCaller,
  callWithDeadline,
  createCallContext,
  type CustomCallContext,
  type CustomOperationContext,
} from './call.js';
import { commitCall, isTransient, type Attempt } from './commit.js';
import { UnitOfWork } from './database/database.js';
import type { CustomOperation } from './declaration.js';
import { checkFilterArguments } from './filter-arguments.js';
import { encodeStoredResult, parseStoredResult } from './stored-results.js';
import { parseOperationArguments, parseOperationResult } from './values.js';

/*
 * Resolves the custom queries and mutations of a project. commit.ts has the writes of a mutation applied in one transaction.
 * A mutation with one function stores its result in that transaction. With two, the second builds the result from the stored rows.
 */

interface OperationCall {
  readonly operation: CustomOperation;
  readonly args: Input;
  readonly context: CustomCallContext;
}

interface Commit {
  readonly result?: string | undefined;
  readonly rows: readonly MaskedRow[];
  /** A token by which a later read can demand to include this commit. */
  readonly bookmark: string;
}

/** Creates the resolver of a query or a mutation. */
export function createOperationResolver(
  operation: CustomOperation,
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
    checkFilterArguments(operation, args, info);
    const call = { operation, args, context };
    const resultOptions = { path, plainRows: context.plainRows };

    const isQuery = mutation === null;
    if (isQuery) return parseOperationResult(returns, await executeQuery(call), resultOptions);

    if (operation.result === undefined)
      return executeWithStoredResult(call, mutation, { path, requestContext });
    const value = await executeWithResultFunction(call, mutation);
    // In the schema, the result of every mutation is nullable.
    return parseOperationResult({ kind: 'nullable', of: returns }, value, {
      ...resultOptions,
      isCommitted: true,
    });
  };
}

/** Calls the operation's `run`, and resolves to its return value. */
function callRunFunction({ operation, args, context }: OperationCall, db: object): Promise<unknown> {
  const caller = createPublicCaller(context.identity);
  // The leader compares the arguments of a retry with those of the first request, so they must not change. `run` gets a copy.
  const run = () => operation.run(structuredClone(args), db, caller);
  return callWithDeadline(run, operation, context);
}

async function executeQuery(call: OperationCall): Promise<unknown> {
  const { operation, args, context } = call;
  if (operation.isolation === 'serializable' && context.store.isSelectOnly)
    throw new UnsupportedCodeError(
      `${operation.name} is serializable, which needs roles.records on the nodes`,
      'remove its isolation',
    );

  const work = new UnitOfWork(operation, args, context);
  const value = await callRunFunction(call, work.db);
  work.finish();
  return value;
}

interface ExecutionScope {
  /** Names the result in errors. */
  readonly path: string;
  /** The store of this context applies the caller's rules, even if the mutation has `rows: 'all'`. */
  readonly requestContext: CustomOperationContext;
}

/** Commits a mutation together with its checked result, and resolves to the result of the first call with the idempotency key. */
function executeWithStoredResult(
  call: OperationCall,
  mutation: MutationCall,
  { path, requestContext }: ExecutionScope,
): Promise<unknown> {
  const { returns } = call.operation;
  const { plainRows } = call.context;

  async function run(db: object) {
    const checked = parseOperationResult(returns, await callRunFunction(call, db), { path, plainRows });
    return { checked, json: encodeStoredResult(returns, checked, requestContext.store) };
  }

  function parseResult({ result }: Commit): unknown {
    // The first call was made when the mutation still had two functions.
    if (result === undefined) throw new ResultOutdatedError();
    return parseStoredResult(returns, result, { store: requestContext.store, path });
  }

  const { idempotencyKey } = mutation;
  const committing = commitCall({ idempotencyKey, run, ...call }, async ({ result, write }) => {
    const own = 'value' in result ? result.value : undefined;
    const replay = { kind: 'result', encoded: own?.json } as const;
    const commit = await applyAttempt({ result, write: { replay, ...write } }, mutation);
    return own !== undefined && commit.result === own.json ? own.checked : parseResult(commit);
  });
  return committing.catch(async (error: unknown) =>
    parseResult(await findEarlierCommit(error, call, mutation)),
  );
}

/** Commits a mutation, and resolves to what its `result` function returns. */
async function executeWithResultFunction(call: OperationCall, mutation: MutationCall): Promise<unknown> {
  const { operation, context } = call;
  const { idempotencyKey } = mutation;
  const run = (db: object) => callRunFunction(call, db);
  const apply = (attempt: Attempt<unknown>) => applyAttempt(attempt, mutation);
  const { rows, bookmark, result } = await commitCall({ ...call, idempotencyKey, run }, apply).catch(
    (error: unknown) => findEarlierCommit(error, call, mutation),
  );
  // The first call was made when the mutation had one function, and has stored no rows.
  if (result !== undefined) throw new ResultOutdatedError();

  const rowsBySpace: Record<string, readonly Input[]> = {};
  for (const space of operation.writes) {
    const spaceRows = rows.filter((row) => row instanceof getRowClass(space));
    const plainRows = await context.plainRows.toPlain(space, spaceRows, { store: context.store });
    // A renamed space has two names, and `writes` can list both.
    for (const spaceName of listSpaceNames(space)) {
      const earlierRows = rowsBySpace[spaceName] ?? [];
      rowsBySpace[spaceName] = [...earlierRows, ...plainRows];
    }
  }

  const committedCall = new CommittedCall(call, bookmark);
  return callWithDeadline(() => operation.result?.(rowsBySpace, committedCall), operation, context);
}

/** Sends the write of an attempt to the leader. Rejects with the failure that is stored under the idempotency key. */
async function applyAttempt(
  { result, write }: Attempt<unknown>,
  { idempotencyKey, apply }: MutationCall,
): Promise<Commit> {
  const { rows, ...outcome } = await apply(write);
  if (rows !== null) return { rows, ...outcome };

  // Null rows mean that the stored outcome is a failure, of this call or of an earlier call with the same key.
  // If `run` has succeeded this time, that failure belongs to an earlier call, so the client needs a new key.
  if ('error' in result) throw result.error;
  throw new FirstAttemptFailedError(idempotencyKey);
}

/** For a call that gives up: resolves to the commit of an earlier request with its key, or else rejects with `error`. */
async function findEarlierCommit(
  error: unknown,
  { operation, args }: OperationCall,
  mutation: MutationCall,
): Promise<Commit> {
  if (!isTransient(error)) throw error;
  const hasOneFunction = operation.result === undefined;
  const stored = await mutation.findStored({
    mode: 'probe',
    origin: { kind: 'operation', name: operation.name, args, hasFailed: true },
    spaces: operation.writes,
    steps: [],
    reads: [],
    ...(hasOneFunction && { replay: { kind: 'result', encoded: undefined } }),
  });
  if (stored?.rows == null) throw error;
  return { ...stored, rows: stored.rows };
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
