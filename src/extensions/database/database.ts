import { randomInt, randomUUID } from 'node:crypto';
import { claimFirstOccurrence } from '../../base/first-occurrence.js';
import { BadInputError } from '../../base/errors.js';
import { LazyPromise } from '../../base/lazy-promise.js';
import { memoize } from '../../base/memoize.js';
import { waitForMicrotasks } from '../../base/microtasks.js';
import { WorkLimitError } from '../../records/model/errors.js';
import { isNameOfSpace, listSpaceNames } from '../../records/model/former-names.js';
import { formatId } from '../../records/model/ids.js';
import { findSpace, hasSerialIds, type Space } from '../../records/model/space.js';
import type { Input } from '../../records/query/inputs.js';
import { createReadLog, type PredictedRow, type SeenRead } from '../../records/query/read.js';
import type { NewTask } from '../../records/query/tasks.js';
import {
  linkToParent,
  maxSequenceSteps,
  type InputPathResolver,
  type WriteStep,
} from '../../records/query/write.js';
import { ReadPatterns } from '../../records/query/read-patterns.js';
import type { PrivateFields } from '../../records/store/private-fields.js';
import type { StoreTransaction, TransactionOptions } from '../../records/store/transaction/transaction.js';
import { ClusterUnavailableError, UnsupportedCodeError } from '../../replicaset/errors.js';
import { OperationDeadlineError } from '../call.js';
import type { Claim } from '../contention/claims.js';
import { getCodeKind, type DatabaseUser } from '../declaration.js';
import { CallSite, CallSiteSampler } from './call-site.js';
import { type CallerSource, EnqueuedTasks, enqueueKey } from './enqueued-tasks.js';
import { refuseExtraArguments, type Method } from './extra-arguments.js';
import { InputPaths, type PassedRow } from './input-paths.js';
import { ReadBudget, type ReadCall } from './read-budget.js';
import { createReadMethods, type DatabaseContext } from './reads.js';
import { markAsReported } from '../unhandled-rejections.js';
import { findNamedError, warnOfRefusedWrite, type WriteCall } from './refused-writes.js';
import { createWriteMethods, type StepLinks } from './writes.js';

/** What a function has asked for, to be applied in one transaction. */
export type QueuedWork = ReturnType<StoreTransaction['toWrite']> & { readonly enqueued: readonly NewTask[] };

interface WorkContext extends DatabaseContext {
  /** Set if the work will be committed. */
  readonly commit?: Pick<TransactionOptions, 'log' | 'start' | 'keepsTimes' | 'verifyReads'>;
  /** Absent if the code cannot enqueue. */
  readonly callerSource?: CallerSource;
}

const getReadPatterns = memoize((_operation: DatabaseUser) => new ReadPatterns());
const getCallSiteSampler = memoize((_run: DatabaseUser['run']) => new CallSiteSampler());

/**
 * Provides the `db` object for one run of custom code. Reads run at once, within a `ReadBudget`. Writes are only
 * queued, as steps that each change one row. The caller takes them from `finish`, and commits them in one transaction.
 */
export class UnitOfWork {
  /** The methods of each space by its name. Projects know this object as `Database` or `Transaction` of api.ts. */
  readonly db: object;
  readonly #operation: DatabaseUser;
  readonly #readsOwnWrites: boolean;
  readonly #inputPaths: InputPaths;
  readonly #transaction: StoreTransaction;
  readonly #privateFields: PrivateFields | null;
  /** The call of `db` that has made each step, at the index of that step. */
  readonly #writeCalls: WriteCall[] = [];
  readonly #enqueuedTasks: EnqueuedTasks;
  readonly #budget: ReadBudget;
  readonly #recordsCallSites: boolean;
  #callsInFlight = 0;
  /** The line that has called the latest write method. */
  #writeSite: CallSite | undefined;

  constructor(operation: DatabaseUser, args: Input, context: WorkContext) {
    const { commit } = context;
    this.#operation = operation;
    this.#readsOwnWrites = commit !== undefined && operation.readOwnWrites === true;
    this.#inputPaths = new InputPaths(operation.args, args);
    this.#enqueuedTasks = new EnqueuedTasks(operation, context.callerSource);
    this.#recordsCallSites = getCallSiteSampler(operation.run).takesNextRun();

    // Aliases and batches of computed fields run at the same time, so they share their limits. A run that commits can be repeated.
    this.#budget = new ReadBudget(
      operation,
      commit === undefined ? context.store.shareRowTotals() : undefined,
    );
    const meteredStore = operation.cost === undefined ? context.store.withMeter(this.#budget) : context.store;
    const { transaction, store } = meteredStore.begin({
      log: commit?.log ?? createReadLog(),
      start: commit?.start ?? { idempotencyKey: randomUUID() },
      keepsTimes: commit?.keepsTimes === true,
      verifyReads: commit?.verifyReads,
      args,
      readPatterns: getReadPatterns(operation),
      spaces: operation.writes,
      isSerializable: operation.isolation === 'serializable',
      readsOwnWrites: this.#readsOwnWrites,
      codeKind: getCodeKind(operation),
      inputAt: this.#findInputPath,
      onRefusal: (stepIndex, error) => this.#explainRefusal(error, this.#writeCalls[stepIndex]),
      onStaleRead: (space) => reportStaleRead(operation, space),
    });
    this.#transaction = transaction;
    this.#privateFields = store.privateFields;
    this.db = this.#createDatabase({ ...context, store: commit === undefined ? meteredStore : store });
  }

  /**
   * Returns how an error names the input that has made a step fail. For an invalid field, that is the path of the client's
   * argument, such as `input.email`. For an error about a whole row (`field` is null), it is the name of the operation.
   */
  readonly #findInputPath: InputPathResolver = (stepIndex, field) => {
    const { name, writes: writableSpaces } = this.#operation;
    if (field === null) return name;

    const row = this.#writeCalls[stepIndex]?.row;
    if (row !== undefined) return this.#inputPaths.findPath(row, field);

    // This call has no such step. It is a retry, which gets the stored error of a first attempt that had more steps.
    // The space of that step is unknown, so the first writable space is assumed.
    const [firstSpace] = writableSpaces;
    if (firstSpace === undefined) return name;
    return this.#inputPaths.findPath({ space: firstSpace, values: {} }, field);
  };

  /** Returns the error for a refused write. A retry can lack the `call` for which the first attempt was refused. */
  #explainRefusal(error: Error, call: WriteCall | undefined): Error {
    if (call === undefined) return error;
    const named = findNamedError(this.#operation, call, error);
    if (named === undefined) this.#locateRefusal(error, call);
    return named ?? error;
  }

  /** Says which of several writes was refused. */
  #locateRefusal(error: Error, call: WriteCall): void {
    const isOnlyWrite = call.position === 1 && this.#writeCalls.length <= 1;
    if (isOnlyWrite) return;

    if (call.site === undefined) getCallSiteSampler(this.#operation.run).noteMiss();
    warnOfRefusedWrite(this.#operation, call, error);
    if (this.#transaction.mayRevealPositions())
      error.message += ` (write ${call.position} of the transaction)`;
  }

  /** Resolves to what `code` returns for `db`. Rejects with the error of a refused write, even a caught one, or else with that of `code`. */
  async run<T>(code: (db: object) => T | Promise<T>): Promise<T> {
    if (!this.#readsOwnWrites) return code(this.db);

    const [result] = await Promise.allSettled([(async () => code(this.db))()]);
    // A callback that nothing awaits can be between two writes.
    await waitForMicrotasks();
    const { failure } = this.#transaction;
    if (failure !== null) throw this.#blameReplays(failure.error);
    if (result.status === 'rejected') throw this.#blameReplays(result.reason);
    return result.value;
  }

  /** Returns why the code has run out of time, if reads of its own writes are the cause. */
  explainTimeout(): string | null {
    return this.#transaction.explainTimeout();
  }

  #blameReplays(error: unknown): unknown {
    const hasReadExpired = error instanceof ClusterUnavailableError && error.hasExpiredWithLeader;
    const explanation =
      hasReadExpired || error instanceof OperationDeadlineError ? this.explainTimeout() : null;
    return explanation === null ? error : new OperationDeadlineError(this.#operation.name, explanation);
  }

  /**
   * Returns the queued steps and tasks.
   * @throws TypeError if a call is in flight, as after `forEach(async …)`, because writes after that call would be lost
   */
  finish(): QueuedWork {
    const { place, name } = this.#operation;
    const calls = this.#readsOwnWrites ? 'reads, and each callback that awaits a write' : 'reads';
    if (this.#callsInFlight > 0) throw new TypeError(`${place}: ${name} must await all of its ${calls}`);
    this.#transaction.noteSuccess();
    return Object.assign(this.#transaction.toWrite(), { enqueued: this.#enqueuedTasks.finish() });
  }

  /** Returns what the leader needs to check that a failure of the code holds. It applies the steps only for the reads that follow them. */
  discard(): QueuedWork {
    const write = this.#transaction.toWrite();
    return { ...write, steps: this.#readsOwnWrites ? write.steps : [], enqueued: [] };
  }

  /** Returns what the code has done so far with the rows of one of its reads. */
  toClaim(seen: SeenRead): Claim {
    const changes = this.#transaction.findChangedFields(seen);
    return { space: seen.read.space.name, uses: seen.use?.fields ?? 'all', changes };
  }

  /** Returns the values that the queued steps give to the rows of a read, as far as the gateway knows them. */
  predictRows(seen: SeenRead): readonly PredictedRow[] {
    return this.#transaction.predictRows(seen);
  }

  /** The methods of a space are created at its first use. Creating those of all spaces takes longer than a simple run. */
  #createDatabase(context: DatabaseContext): object {
    const db: Record<string | symbol, object | null> = {};
    db[enqueueKey] = this.#enqueuedTasks.add.bind(this.#enqueuedTasks);
    for (const space of context.spaces) {
      for (const name of listSpaceNames(space)) db[name] = null;
    }
    return new Proxy(db, {
      get: (_db, key) => {
        if (db[key] === null) db[key] = this.#createMethods(String(key), context);
        return db[key];
      },
    });
  }

  #createMethods(name: string, context: DatabaseContext): object {
    const { spaces } = context;
    const operation = this.#operation;
    const readScope = { operation, runRead: this.#runRead.bind(this), inputPaths: this.#inputPaths };
    const queue = { spaces, addStep: this.#addStep.bind(this) };

    // A renamed space can be in `spaces` under both of its names. If `writes` lists it under one name, both names use that entry.
    const writableSpace = operation.writes.find((candidate) => isNameOfSpace(name, candidate));
    const space = writableSpace ?? findSpace(name, spaces);

    const reads = createReadMethods(space, context, readScope);
    const writes = createWriteMethods(space, queue);
    const newId = () => this.#transaction.drawRandomId(space, () => generateRandomId(space));
    const guard = (verb: string, method: Method) => refuseExtraArguments(space, verb, method);
    // V8 puts a function into the old generation if it is assigned to a property. It would keep the whole run until a full collection.
    return {
      get: guard('get', reads.get),
      find: guard('find', reads.find),
      count: guard('count', reads.count),
      groups: guard('groups', reads.groups),
      newId: guard('newId', newId),
      add: this.#write.bind(this, guard('add', writes.add)),
      update: this.#write.bind(this, guard('update', writes.update)),
      upsert: this.#write.bind(this, guard('upsert', writes.upsert)),
      remove: this.#write.bind(this, guard('remove', writes.remove)),
    };
  }

  /** Charges the cost of a read, and starts the read. */
  #runRead<T>(call: ReadCall, start: () => Promise<T>): Promise<T> {
    return this.#track(this.#budget.run(call, start));
  }

  /** Counts a call as in flight until it settles. */
  #track<T>(result: Promise<T>): Promise<T> {
    this.#callsInFlight += 1;
    const onSettled = () => {
      this.#callsInFlight -= 1;
      const { failure } = this.#transaction;
      if (failure !== null) markAsReported(failure.error);
    };
    result.then(onSettled, onSettled);
    return result;
  }

  /** Calls a method of writes.ts, and returns what the project's code gets. An id is only drawn if the code waits for it. */
  #write(method: Method, ...args: never[]): Promise<unknown> | undefined {
    // oxlint-disable-next-line typescript/unbound-method -- The method only marks a frame of the stack, and is not called.
    if (this.#recordsCallSites) this.#writeSite = new CallSite(this.#write);
    if (!this.#readsOwnWrites) {
      method(...args);
      return undefined;
    }
    try {
      const stepIndex = method(...args);
      if (typeof stepIndex !== 'number') return Promise.resolve();
      return new LazyPromise(() => this.#track(this.#resolveId(stepIndex)));
    } catch (error) {
      return this.#failRun(error);
    }
  }

  #failRun(error: unknown): never {
    this.#transaction.fail(error);
    markAsReported(error);
    throw error;
  }

  async #resolveId(stepIndex: number): Promise<number | string> {
    const id = await this.#transaction.resolveId(stepIndex).catch((error: unknown) => this.#failRun(error));
    const space = this.#transaction.steps[stepIndex]?.space;
    if (id === null || space === undefined)
      return this.#failRun(
        new TypeError(`The leader completes the id of a row of ${space?.name}: do not await this write`),
      );
    return hasSerialIds(space) ? Number(id) : formatId(id);
  }

  #parseStep(call: WriteCall, parse: () => WriteStep): WriteStep {
    try {
      return this.#inputPaths.rewriteErrorPaths(call.row, parse);
    } catch (error) {
      // Any other error is logged with its stack.
      throw error instanceof BadInputError ? this.#explainRefusal(error, call) : error;
    }
  }

  /** Parses and queues a step, and returns its index. `parent` is the earlier step whose row this row refers to, if any. */
  #addStep(row: PassedRow, parseStep: () => WriteStep, { parent, onRefusal }: StepLinks): number {
    const call = { row, position: this.#writeCalls.length + 1, site: this.#writeSite, onRefusal };
    const step = this.#parseStep(call, parseStep);
    const { name, writes: writableSpaces } = this.#operation;
    const isWritable = writableSpaces.some((space) => space.name === step.space.name);
    if (!isWritable) {
      const { root } = this.#operation;
      if (root === 'GetRoute') throw new TypeError(`${name} cannot write in a GET or HEAD request: use POST`);
      if (root === 'Task' || root === 'Route' || this.#readsOwnWrites)
        throw new TypeError(`${name} must have ${step.space.name} in writes`);
      throw new TypeError(
        `${name} must be a mutation that has ${step.space.name} in writes, and must write in its run function, not in its result function`,
      );
    }
    const { steps } = this.#transaction;
    if (steps.length === maxSequenceSteps)
      throw new WorkLimitError(
        name,
        `would change more than ${maxSequenceSteps} rows, where each write to a row counts`,
      );

    const linkedStep = parent ? linkToParent(step, parent, steps) : step;
    this.#privateFields?.assertStep(linkedStep);
    this.#transaction.addStep(linkedStep);
    this.#writeCalls.push(call);
    return steps.length - 1;
  }
}

/** @throws UnsupportedCodeError unless the code has chosen not to see its writes, or cannot see them */
function reportStaleRead({ root, run, place, name, refusesStaleReads }: DatabaseUser, space: Space): void {
  const mutationFix = 'read first, or return the result from the first function and remove the second';
  const fix = root === 'Mutation' ? mutationFix : 'declare readOwnWrites: true';
  const problem = `${name} reads ${space.name} after a write, and does not see that write`;
  if (refusesStaleReads === true) throw new UnsupportedCodeError(problem, fix);
  if (claimFirstOccurrence(run, 'stale read')) process.emitWarning(`${place}: ${problem}: ${fix}`);
}

function generateRandomId(space: Space): number | string {
  if (hasSerialIds(space)) return generateRandomSerialId();
  if (space.key.length === 1 && space.key[0].type === 'uuid') return randomUUID();
  // A numeric key whose ids our Lua code does not generate gets no random id either. Another program may fill that key from
  // a sequence, and a large random id would advance the sequence.
  throw new TypeError(`${space.name} has no random ids`);
}

/** Returns a random integer from 2^52 to 2^53 - 1. The database never generates ids in this range (write/ids.lua). */
function generateRandomSerialId(): number {
  // `randomInt` cannot draw 52 bits at once, so this draws two halves of 26 bits.
  const halfRange = 2 ** 26;
  const highBits = randomInt(halfRange);
  const lowBits = randomInt(halfRange);
  return 2 ** 52 + highBits * halfRange + lowBits;
}
