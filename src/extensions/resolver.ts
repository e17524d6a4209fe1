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
import { rowClassOf } from '../records/model/row.js';
import type { Space } from '../records/model/space.js';
import type { Input } from '../records/query/inputs.js';
import type { ReadLog } from '../records/query/read.js';
import type { Step } from '../records/query/write.js';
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
  beforeDeadline,
  callerOf,
  contextFor,
  UnfinishedError,
  type CallContext,
  type OwnOperationContext,
} from './call.js';
import { UnitOfWork } from './database/database.js';
import type { OwnOperation } from './declaration.js';
import { runSerializable } from './serializable.js';
import type { Turns } from './turns.js';
import { parseArguments, parseResult } from './values.js';

/** Failures that say nothing about the data. They leave the key unused, so that a retry can succeed. */
const interruptions = [
  CancelledError,
  ClusterUnavailableError,
  ConflictError,
  NodeOutdatedError,
  OverloadedError,
  ScanUnfinishedError,
  StoppingError,
  UnconfirmedWriteError,
  UnfinishedError,
];

interface Call {
  readonly operation: OwnOperation;
  readonly args: Input;
  readonly context: CallContext;
}

/** The resolver of a query or a mutation. All mutations share `turns`. */
export function resolverOf(
  operation: OwnOperation,
  turns: Turns,
): GraphQLFieldResolver<unknown, OwnOperationContext, Input> {
  const { root, name, place, returns } = operation;
  const path = `${place}: the result of ${name}`;
  return async (_source, given, ofCaller, info) => {
    const context = contextFor(operation, ofCaller);
    const [mutation, args] = parseBoth(
      () => (root === 'Mutation' ? beginMutation(given, context, info) : null),
      () => parseArguments(operation.args, given),
    );
    const call = { operation, args, context };
    const result = { path, rows: context.plainRows };
    if (mutation === null)
      return parseResult(returns, (await run(call, new UnitOfWork(operation, args, context))).value, result);
    return parseResult({ kind: 'nullable', of: returns }, await mutate(call, mutation, turns), result);
  };
}

async function run(
  { operation, args, context }: Call,
  work: UnitOfWork,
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
async function attempt(
  call: Call,
  { idempotencyKey, apply }: MutationCall,
  log?: ReadLog,
): Promise<{ readonly rows: readonly MaskedRow[]; readonly bookmark: string }> {
  const { operation, args, context } = call;
  const store = log ? context.store.withLog(log) : context.store;
  const work = new UnitOfWork(operation, args, { ...context, store });
  const outcome = await run(call, work).catch((error: unknown) => {
    if (interruptions.some((kind) => error instanceof kind)) throw error;
    return { writes: null, error };
  });
  const { rows, bookmark } = await apply({
    origin: { kind: 'operation', name: operation.name, args, hasFailed: outcome.writes === null },
    spaces: operation.writes,
    steps: outcome.writes ?? [],
    // A copy: a function that has failed can still be reading.
    reads: log?.reads.slice(),
    inputAt: work.inputAt,
  });
  if (rows !== null) return { rows, bookmark };
  throw outcome.writes === null ? outcome.error : new IdempotencyKeyReusedError(idempotencyKey);
}

/** For the second function of a mutation. Its `db` and `caller` are made on demand: most functions need neither. */
class Committed {
  readonly args: Input;
  readonly bookmark: string;
  readonly #call: Call;
  #work: UnitOfWork | undefined;

  constructor(call: Call, bookmark: string) {
    this.args = call.args;
    this.bookmark = bookmark;
    this.#call = call;
  }

  get db(): object {
    const { operation, args, context } = this.#call;
    return (this.#work ??= new UnitOfWork({ ...operation, writes: [] }, args, context)).db;
  }

  get caller(): Caller {
    return callerOf(this.#call.context.identity);
  }
}

async function mutate(call: Call, mutation: MutationCall, turns: Turns): Promise<unknown> {
  const { operation, context } = call;
  const [{ name, writes: spaces }, { clock, deadlineAt, tracker }] = [operation, context];
  const onRepetition = () => tracker.reportRepetition(name);
  const { rows, bookmark } = await (operation.isolation === 'serializable'
    ? runSerializable((log) => attempt(call, mutation, log), { name, turns, clock, deadlineAt, onRepetition })
    : attempt(call, mutation));
  const rowsOf = (space: Space) => rows.filter((row) => row instanceof rowClassOf(space));
  const written: Record<string, readonly Input[]> = {};
  for (const space of spaces) {
    const plain = await context.plainRows.toPlain(space, rowsOf(space), context.store);
    for (const spaceName of listSpaceNames(space))
      written[spaceName] = [...(written[spaceName] ?? []), ...plain];
  }
  const committed = new Committed(call, bookmark);
  return beforeDeadline(() => operation.result?.(written, committed), operation, context);
}
