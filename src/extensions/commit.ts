import { randomUUID } from 'node:crypto';
import { readProjectDate } from '../base/clock.js';
import {
  ConflictError,
  MutationOutcomeUnknownError,
  ScanUnfinishedError,
  UnconfirmedWriteError,
} from '../records/model/errors.js';
import { predictedDigest } from '../records/model/row.js';
import type { Input } from '../records/query/inputs.js';
import { createReadLog, ReadsChangedError, type ReadLog, type SeenRead } from '../records/query/read.js';
import type { CodeWrite, LeaderTurn } from '../records/query/write.js';
import {
  CancelledError,
  ClusterUnavailableError,
  NodeOutdatedError,
  OverloadedError,
  StoppingError,
} from '../replicaset/errors.js';
import { OperationDeadlineError, type CustomCallContext } from './call.js';
import { type QueuedWork, UnitOfWork } from './database/database.js';
import type { DatabaseUser } from './declaration.js';
import { runSerializable, type EarlyVerifier, type FinishedRun } from './contention/serializable.js';
import { keepCaller } from './tasks/kept-caller.js';

/*
 * Turns a call of a custom mutation or a route into one transaction. The project's function queues writes, and the leader applies them.
 * The leader stores the outcome (the written rows, or a failure) under an idempotency key, and returns that outcome for a retry.
 */

/** Temporary failures, such as a timeout. They are not stored under the idempotency key, so that a retry can succeed. */
const transientErrors = [
  CancelledError,
  ClusterUnavailableError,
  ConflictError,
  NodeOutdatedError,
  OverloadedError,
  ReadsChangedError,
  ScanUnfinishedError,
  StoppingError,
  UnconfirmedWriteError,
  OperationDeadlineError,
];

export const isTransient = (error: unknown): boolean => transientErrors.some((kind) => error instanceof kind);

/** A call of a function that can write. */
export interface WritingCall<Value> {
  readonly operation: DatabaseUser;
  readonly idempotencyKey: string;
  /** What the client has sent. The leader refuses a retry that has other `args`. */
  readonly args: Input;
  readonly context: CustomCallContext;
  /** Calls the project's function, with a deadline. */
  readonly run: (db: object) => Promise<Value>;
  /** True for a returned value that discards the queued writes, as a thrown error does. */
  readonly isFailure?: (value: Value) => boolean;
}

/** One run of the function, and the transaction that it asks for. */
export interface Attempt<Value> {
  readonly result: { readonly value: Value } | { readonly error: unknown };
  readonly write: CodeWrite;
}

/**
 * Runs the function, and resolves to what `apply` makes of its write. A serializable call makes further attempts while the leader
 * finds that the rows which it has read have changed.
 *
 * `apply` is called even if the function has written nothing or has failed, because only the leader knows whether this call is a
 * retry. In a retry, the function sees the writes of the first request, and can act differently or fail because of them. The client
 * must still get the outcome of the first request.
 */
export async function commitCall<Value, Outcome>(
  call: WritingCall<Value>,
  apply: (attempt: Attempt<Value>) => Promise<Outcome>,
): Promise<Outcome> {
  const { operation, args, context, idempotencyKey } = call;
  const getCaller = () =>
    keepCaller(context.identity, {
      spaces: context.spaces,
      projectPermissions: context.store.projectPermissions,
      needsWritePermissions: operation.hasDefaultPermissions === true,
      nowMs: readProjectDate(context.clock).getTime(),
    });
  // A client can choose a guessable idempotency key, so the ids do not follow from the key. A retry gets them with the stored result.
  let idSeed: string | undefined;
  const callerSource = { getCaller, getIdSeed: () => (idSeed ??= randomUUID()), clock: context.clock };
  async function run(log: ReadLog, verifyEarly?: EarlyVerifier): Promise<FinishedRun<Outcome>> {
    const toClaim = (seen: SeenRead) => work.toClaim(seen);
    const probeReads = async () =>
      verifyEarly?.({ toClaim, commit: (turn) => verifyReads(call, work, { mode: 'probe', turn }) });
    const work: UnitOfWork = new UnitOfWork(operation, args, {
      commit: { log, start: { idempotencyKey }, verifyReads: probeReads },
      callerSource,
      ...context,
    });
    const { result, write } = await runAttempt(call, work);
    const hasFailed = write.origin.kind === 'operation' && write.origin.hasFailed;
    const predict = hasFailed ? undefined : (seen: SeenRead) => work.predictRows(seen);

    async function commit(turn?: LeaderTurn): Promise<Outcome> {
      let isVerified = false;
      const onVerified = () => void (isVerified = true);
      try {
        const outcome = await apply({ result, write: { turn, onVerified, ...write } });
        // Only a route has a failure that is no error.
        const isOwnFailure = hasFailed && 'value' in result && Object.is(outcome, result.value);
        if (isOwnFailure && !isVerified) await confirmSeenValues(call, work, turn);
        return outcome;
      } catch (error) {
        const canQuoteRun = !isTransient(error) && !(error instanceof MutationOutcomeUnknownError);
        if (canQuoteRun && !isVerified) await confirmSeenValues(call, work, turn);
        throw error;
      }
    }
    return { toClaim, predict, commit };
  }

  const { name, isolation, readOwnWrites } = operation;
  const canConflict = isolation === 'serializable' || readOwnWrites === true;
  if (!canConflict) return (await run(createReadLog())).commit();

  const { contention, clock, deadlineAt, signal, tracker } = context;
  return runSerializable(run, {
    name,
    idempotencyKey,
    contention,
    clock,
    deadlineAt,
    signal,
    observer: tracker,
  });
}

/**
 * The failure of a run can quote what the run has read. If the leader has not verified those reads, this rejects with
 * ReadsChangedError unless all their values were committed.
 */
async function confirmSeenValues(
  call: Omit<WritingCall<unknown>, 'isFailure'>,
  work: UnitOfWork,
  turn: LeaderTurn | undefined,
): Promise<void> {
  const { reads } = work.discard();
  // After a few such runs, a call gets no predictions any more.
  const predicted = reads.find(({ result }) => result === predictedDigest);
  if (predicted !== undefined) throw new ReadsChangedError(predicted.read);

  // A dry run sees writes that wait for their quorum. Unlike a probe, a stored failure waits for them too.
  const hasDryRuns = reads.some(({ read, stepCount }) => stepCount > 0 || read.kind === 'groups');
  if (hasDryRuns) await verifyReads(call, work, { mode: 'code', turn });
}

/** Rejects with ReadsChangedError if the run so far cannot commit any more. Any other problem is left to the commit. */
async function verifyReads(
  { operation: { name }, args, context }: Omit<WritingCall<unknown>, 'isFailure'>,
  work: UnitOfWork,
  options: { readonly mode: 'probe' | 'code'; readonly turn: LeaderTurn | undefined },
): Promise<void> {
  const origin = { kind: 'operation', name, args, hasFailed: true } as const;
  try {
    // Not the key of the call: with shards, the leader can store a rejection of the probe.
    await context.store.write({ ...options, origin, ...work.discard() }, randomUUID(), name);
  } catch (error) {
    if (error instanceof ReadsChangedError) throw error;
  }
}

/** Rejects only with a transient error. */
async function runAttempt<Value>(call: WritingCall<Value>, work: UnitOfWork): Promise<Attempt<Value>> {
  const { operation, args } = call;
  let result: Attempt<Value>['result'];
  let queued: QueuedWork | null = null;
  try {
    const value = await work.run(call.run);
    const finished = work.finish();
    if (call.isFailure?.(value) !== true) queued = finished;
    result = { value };
  } catch (error) {
    if (isTransient(error)) throw error;
    result = { error };
  }

  const write: CodeWrite = {
    mode: 'code',
    origin: { kind: 'operation', name: operation.name, args, hasFailed: queued === null },
    ...(queued ?? work.discard()),
  };
  return { result, write };
}
