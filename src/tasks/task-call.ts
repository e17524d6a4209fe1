import type { Clock } from '../base/clock.js';
import type { TaskRun } from '../extensions/api.js';
import { openCodeStore } from '../extensions/call.js';
import type { Claim } from '../extensions/contention/claims.js';
import { type QueuedWork, UnitOfWork } from '../extensions/database/database.js';
import { PlainRows } from '../extensions/database/plain-rows.js';
import type { ProjectFunction } from '../extensions/declaration.js';
import type { KeptCaller } from '../extensions/tasks/kept-caller.js';
import type { TaskKind } from '../extensions/tasks/task-kind.js';
import type { AttemptTally } from '../observability/attempt-tally.js';
import type { Space } from '../records/model/space.js';
import type { ClaimedTask } from '../records/protocol/task-calls.js';
import type { Input } from '../records/query/inputs.js';
import { type ReadLog, ReadsChangedError, type SeenRead } from '../records/query/read.js';
import type { TaskCompletion } from '../records/query/tasks.js';
import type { LeaderTurn } from '../records/query/write.js';
import type { StoreCaller } from '../records/store/access.js';
import type { StoreOperation } from '../records/store/operation.js';
import type { Store } from '../records/store/store.js';
import { type FilterCheck, findCheckObstacle, warnOfUncheckedFilter } from './each/filter-checks.js';
import { createTimeoutError } from './failures.js';
import type { TaskQueue } from './queue.js';

export interface AttemptScope {
  readonly queue: TaskQueue;
  readonly spaces: readonly Space[];
  /** Without a caller, no rules apply. */
  readonly openStore: (operation: StoreOperation, caller?: StoreCaller) => Store;
  readonly clock: Clock;
  readonly requestTimeoutMs: number;
}

export interface AttemptContext extends AttemptScope {
  readonly task: ClaimedTask;
  readonly kind: TaskKind;
  /** Set if the task runs under the rules of a caller. */
  readonly caller?: { readonly kept: KeptCaller; readonly restored: StoreCaller };
  /** Aborts when the attempt has lost its task, or the gateway stops. */
  readonly signal: AbortSignal;
  readonly tally: AttemptTally;
}

/** What a task commits. */
export interface TaskWork extends QueuedWork {
  /** Only for a task with `each`. */
  readonly filterChecks?: readonly FilterCheck[];
  /** Only for the work of a single call. */
  readonly toClaim?: (seen: SeenRead) => Claim;
  readonly turn?: LeaderTurn | undefined;
}

interface TaskCall {
  /** The default is the main function of the kind. */
  readonly code?: ProjectFunction;
  readonly buildInput: (store: Store) => Input | Promise<Input>;
  readonly run: Omit<TaskRun, 'signal'>;
  readonly log: ReadLog;
}

/** Returns the id of the task with `each` that a task is, or that has set its row aside. */
export const getTraversalId = ({ id, each }: ClaimedTask): string => each?.traversal_id ?? id;

/** Opens a store under the rules of the task's caller, if it has one. */
export function openTaskStore(
  { openStore, clock, caller, kind, tally }: AttemptContext,
  timeoutMs: number,
): Store {
  const store = openStore({ deadlineAt: clock.now() + timeoutMs, observer: tally }, caller?.restored);
  if (caller === undefined) return store;
  // A stored caller keeps its limits even if the kind no longer asks for a caller.
  return openCodeStore(kind.rows === 'all' ? { ...kind, rows: 'visible' } : kind, store);
}

/** Calls the function of a task once, and resolves to its writes. Rejects with its error, or with the reason why it was given up. */
export async function callTask(context: AttemptContext, call: TaskCall): Promise<TaskWork> {
  const { kind, task, spaces, caller, signal } = context;
  const { code = kind.run } = call;
  const { timeoutMs } = kind;
  signal.throwIfAborted();

  const store = openTaskStore(context, timeoutMs);
  const commit = { log: call.log, start: { bucket: task.bucket }, keepsTimes: !kind.touch };
  const input = await call.buildInput(store);
  signal.throwIfAborted();
  const getCaller = () => caller?.kept ?? null;
  const callerSource = { getCaller, getIdSeed: () => call.run.id, clock: context.clock };
  const work = new UnitOfWork(kind, input, {
    spaces,
    store,
    plainRows: new PlainRows(store),
    commit,
    callerSource,
  });

  const aborted = new AbortController();
  // Node.js creates a signal at its first use, which takes longer than a simple row of `each`.
  const run = new Proxy(
    { signal: null, ...call.run },
    { get: (target, key) => (key === 'signal' ? aborted.signal : Reflect.get(target, key)) },
  );
  const outcome = Promise.withResolvers<unknown>();
  const giveUp = (reason: unknown) => {
    outcome.reject(reason);
    aborted.abort(reason);
  };
  const passAbort = () => giveUp(signal.reason);
  const timeOut = () => {
    const error = createTimeoutError(kind);
    const explanation = work.explainTimeout();
    if (explanation !== null) error.message += `. ${explanation}`;
    giveUp(error);
  };

  const timer = setTimeout(timeOut, timeoutMs);
  signal.addEventListener('abort', passAbort);
  try {
    work.run((db) => code(input, db, run)).then(outcome.resolve, outcome.reject);
    await outcome.promise;
  } finally {
    clearTimeout(timer);
    signal.removeEventListener('abort', passAbort);
  }
  return { toClaim: (seen) => work.toClaim(seen), ...work.finish() };
}

/**
 * Commits writes together with the completion of the task, or with its progress. Resolves to the number of `batchRows` that a rule has
 * refused. Rejects like `Store.write`.
 */
export async function commitTask(
  context: AttemptContext,
  { filterChecks = [], toClaim: _toClaim, ...work }: TaskWork,
  completion: Omit<TaskCompletion, 'id' | 'attempt' | 'depth'>,
): Promise<number> {
  const { task, kind, requestTimeoutMs } = context;
  const { id, attempt, depth } = task;
  const { name } = kind;
  // The key has spaces, which the keys of clients cannot have.
  const keyParts = ['task', id, attempt];
  if (completion.batch !== undefined) keyParts.push(completion.batch);

  const origin = { kind: 'operation', name, args: {}, hasFailed: false } as const;
  const traversalId = task.each && getTraversalId(task);
  const completes = { id, attempt, depth, traversalId, ...completion };
  const write = { mode: 'code' as const, ...work, origin, completes, keepsTimes: !kind.touch };
  const key = keyParts.join(' ');
  const readsAndChecks = [...work.reads, ...filterChecks].toSorted((a, b) => a.stepCount - b.stepCount);
  const openStore = () => openTaskStore(context, requestTimeoutMs);
  try {
    const { refusedRows = 0 } = await openStore().write({ ...write, reads: readsAndChecks }, key, name);
    return refusedRows;
  } catch (error) {
    if (error instanceof ReadsChangedError) context.tally.contention.addConflict(error.read.space.name);
    const obstacle = findCheckObstacle(error, filterChecks);
    if (obstacle === null) throw error;
    // The leader has stored its refusal under the first key.
    const { refusedRows = 0 } = await openStore().write(write, `${key} unchecked`, name);
    warnOfUncheckedFilter(kind, obstacle);
    return refusedRows;
  }
}
