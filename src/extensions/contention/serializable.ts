import { sleep } from '../../client/time.js';
import { runWithTimeout, type Clock } from '../../base/clock.js';
import type { FastLane } from '../../base/fast-lane.js';
import type { ObservedConflict } from '../../observability/operation-observer.js';
import { ConflictError, ScanUnfinishedError, UnconfirmedWriteError } from '../../records/model/errors.js';
import { predictedDigest, type Row } from '../../records/model/row.js';
import type { Space } from '../../records/model/space.js';
import {
  toReadRowsKey,
  ReadsChangedError,
  type Read,
  type ReadLog,
  type SeenRead,
} from '../../records/query/read.js';
import type { LeaderTurn } from '../../records/query/write.js';
import { CancelledError, ClusterUnavailableError } from '../../replicaset/errors.js';
import type { CancelSignal } from '../../replicaset/replica-set.js';
import { OperationDeadlineError } from '../call.js';
import { collectClaims, isExclusive, toLeaderTurnMs, type Claims } from './claims.js';
import type { Contention } from './contention.js';
import { PipelineRun, type RunEffects } from './pipeline.js';
import { toOvertakingTicket, type Turn } from './turns.js';

/*
 * Optimistic concurrency for serializable code. A run logs its reads, and sends them with its writes to the leader. If a read now has
 * another result in the fields that were used, the leader refuses the commit, and the code runs again. That alone makes it serializable.
 *
 * A turn is a lock on some reads. Turns only keep the calls of this gateway from wasting runs and from starving each other.
 * A call waits for a turn in three cases:
 *
 * 1. After a refusal, for the read that has changed. Its run has shown which fields it uses and changes there: its "claim".
 * 2. Before a commit that would invalidate the turn of another call.
 * 3. Before a read for which other calls of its operation wait one by one, or lately did. It guesses that it will do the same as they.
 *
 * Calls of quick code share their turn, and send their commits one behind the other: pipeline.ts.
 *
 * A loop can get its refusal before it ends, when the leader has lost its open dry run. It would otherwise replay its steps after each
 * write of another call, and reach its deadline in a run that cannot commit.
 *
 * A call with a turn sends its claims with its commit, so that the leader can let the gateways take turns too: write/turns.lua.
 * If the call loses even then, its next turn there holds the rows of its reads against writes of any kind.
 * docs/decisions/0037-overload.md has the states of a call.
 */

/**
 * The number of conflicts after which a call gives up. The limit is rarely reached, because a call that holds its turn
 * conflicts only with new rows, with other programs, and with writes that have waited long enough.
 */
const maxConflicts = 100;
/** A call that has lost this many pipelined runs gets a turn of its own, so that it cannot starve. */
const maxPipelinedAttempts = 3;
/** The limit for the random pause between two attempts, which grows by 1 ms with each attempt. */
const maxPauseMs = 20;
/** A delayed call does not commit this close to its deadline, so that it ends with CONFLICT, and not with an unknown outcome. */
const deadlineReserveMs = 50;
/** A turn is given up unless this multiple of its usual duration is left. With 1, every second late turn would be wasted. */
const turnMarginFactor = 1.25;

const timeoutErrors = [OperationDeadlineError, ClusterUnavailableError, ScanUnfinishedError];

/** The code has returned or failed, and its commit has not been sent. */
export interface FinishedRun<T> extends RunEffects {
  /** Rejects with ReadsChangedError if the code must run again. */
  readonly commit: (turn?: LeaderTurn) => Promise<T>;
}

/** Takes a run that has not ended, whose `commit` only verifies its reads. Settles like that commit. */
export type EarlyVerifier = (runSoFar: FinishedRun<void>) => Promise<void>;

type Runner<T> = (log: ReadLog, verifyEarly: EarlyVerifier) => Promise<FinishedRun<T>>;

interface SerializableOptions {
  /** The name of the operation. */
  readonly name: string;
  readonly idempotencyKey: string;
  readonly contention: Contention;
  readonly clock: Clock;
  readonly deadlineAt: number;
  /** Aborted when the client has left. The call then stops waiting for its turn. */
  readonly signal?: CancelSignal | undefined;
  readonly onConflict: (conflict: ObservedConflict) => void;
}

/**
 * Runs and commits code until the leader finds its reads unchanged. Rejects with any other error of a run or a commit, with
 * ConflictError, or with UnconfirmedWriteError.
 */
export function runSerializable<T>(run: Runner<T>, options: SerializableOptions): Promise<T> {
  return new SerializableCall(run, options).complete();
}

/** The state of one call, across its attempts. */
class SerializableCall<T> {
  readonly #run: Runner<T>;
  readonly #options: SerializableOptions;
  readonly #ticket: number;
  readonly #calledAt: number;
  /** The start of the current attempt, or the end of its wait for a turn. */
  #resumedAt: number;
  /** The turn that this call holds or waits for. Undefined until the call meets contention. */
  #turn: Turn | undefined;
  /** When the call has got its first turn, or has last waited for a turn. */
  #turnBegunAt = 0;
  /** Resolves when the turn begins, or rejects when the time is up. */
  #turnBegun: Promise<void> | undefined;
  /** The space in which the call has last met contention. */
  #contendedSpace = '';
  #conflictCount = 0;
  #hasLostInTurn = false;
  #reads: SeenRead[] = [];
  #previousReads: readonly SeenRead[] = [];
  #finishedRun: FinishedRun<unknown> | undefined;
  #isPipelined: boolean;
  /** Undefined until the current run gets a row while the call is pipelined or has a turn. */
  #pipelineRun: PipelineRun | undefined;
  /** True if the call goes before the backlog of an overload. */
  #isOvertaking = false;
  #hasEnded = false;

  constructor(run: Runner<T>, options: SerializableOptions) {
    this.#run = run;
    this.#options = options;
    this.#ticket = options.contention.turns.drawTicket();
    this.#calledAt = options.clock.now();
    this.#resumedAt = this.#calledAt;
    this.#isPipelined = options.contention.pipeline.admits(options.name);
  }

  async complete(): Promise<T> {
    try {
      return await this.#attemptUntilCommitted();
    } catch (thrown) {
      const error = this.#isTimeoutByContention(thrown) ? this.#createConflictError() : thrown;
      if (error instanceof ConflictError) this.#noteFailure();
      throw error;
    } finally {
      this.#hasEnded = true;
      if (this.#turn !== undefined) this.#options.contention.turns.end(this.#turn);
    }
  }

  async #attemptUntilCommitted(): Promise<T> {
    for (let attemptIndex = 0; ; attemptIndex++) {
      try {
        return await this.#attempt();
      } catch (error) {
        if (!(error instanceof ReadsChangedError)) throw error;
        await this.#prepareRepetition(error.read, attemptIndex);
      }
    }
  }

  async #attempt(): Promise<T> {
    this.#previousReads = this.#reads;
    this.#reads = [];
    this.#finishedRun = undefined;
    this.#pipelineRun = undefined;
    this.#resumedAt = this.#options.clock.now();

    const log: ReadLog = {
      reads: this.#reads,
      refusedReads: this.#previousReads,
      isPipelined: this.#isPipelined,
      before: (read) => this.#queueByGuess(read),
      afterRows: (space, stored) => this.#receiveRows(space, stored),
    };
    const finishedRun = await this.#run(log, (runSoFar) => this.#verifyEarly(runSoFar));
    return this.#commit(finishedRun);
  }

  async #commit(finishedRun: FinishedRun<T>): Promise<T> {
    this.#finishedRun = finishedRun;
    this.#pipelineRun?.noteEnd();
    if (this.#isPipelined) this.#notePredictedReads();
    const runMs = this.#options.clock.now() - this.#resumedAt;
    if (this.#turn !== undefined || !this.#options.contention.turns.isEmpty) await this.#waitToCommit();
    const send = () => finishedRun.commit(this.#createLeaderTurn(runMs));
    const result = await (this.#pipelineRun?.commit(finishedRun, send) ?? send());
    this.#noteProgress();
    return result;
  }

  /** Pipelined calls neither wait nor conflict, so only predictions show that a row is still hot. */
  #notePredictedReads(): void {
    const { name, contention } = this.#options;
    const predicted = this.#reads.filter(({ result }) => result === predictedDigest);
    const keys = new Set(predicted.map(({ read }) => toReadRowsKey(read)));
    const claims = this.#collectClaims((key) => keys.has(key));
    contention.turns.noteContention(name, claims);
  }

  #verifyEarly(runSoFar: FinishedRun<void>): Promise<void> {
    this.#finishedRun = runSoFar;
    const runMs = this.#options.clock.now() - this.#resumedAt;
    return runSoFar.commit(this.#createLeaderTurn(runMs));
  }

  #createLeaderTurn(runMs: number): LeaderTurn | undefined {
    const { name, contention } = this.#options;
    const turn = this.#turn;
    if (turn === undefined) return undefined;
    // A pipelined call needs no turn on its further hot rows, but must respect the turns of other gateways there.
    const isClaimed = (key: string) =>
      turn.claims.has(key) || (this.#isPipelined && contention.turns.isContended(name, key));
    return {
      gatewayId: contention.gatewayId,
      claims: this.#collectClaims(isClaimed),
      holdsRows: this.#hasLostInTurn,
      durationMs: toLeaderTurnMs(runMs),
    };
  }

  /** Runs before each read. Returns the promise that the read must wait for, if any. */
  #queueByGuess(read: Read): Promise<unknown> | undefined {
    const { name, contention } = this.#options;
    // Code that has missed its deadline can still read, and nothing would end its turn.
    if (this.#turn === undefined && !this.#hasEnded && contention.turns.canGuess(name)) {
      const key = toReadRowsKey(read);
      const claim = contention.turns.guessExclusiveClaim(name, key);
      if (claim === undefined) return undefined;
      this.#contendedSpace = claim.space;
      this.#replaceTurn({ claims: new Map([[key, claim]]), isGuess: true });
    }
    return this.#turnBegun;
  }

  #receiveRows(space: Space, stored: readonly Row[]): Promise<readonly Row[]> | undefined {
    if (!this.#isPipelined && this.#turn === undefined) return undefined;
    const { name, contention, clock } = this.#options;
    this.#pipelineRun ??= new PipelineRun({
      operation: name,
      pipeline: contention.pipeline,
      clock,
      isPipelined: this.#isPipelined,
      readAt: this.#resumedAt,
      reads: this.#reads,
      isClaimed: (read) => this.#isHeld(toReadRowsKey(read)),
    });
    return this.#pipelineRun.receive(space, stored);
  }

  async #waitToCommit(): Promise<void> {
    // The code can have caught the error of this wait.
    await this.#turnBegun;
    const { turns } = this.#options.contention;
    const turn = this.#turn;
    const claims = [...this.#collectClaims((key) => turns.has(key))];
    const held = claims.filter(([key]) => this.#isHeld(key));
    const isWrongGuess = turn?.isGuess === true && !held.some(([, claim]) => isExclusive(claim));
    if (isWrongGuess) turns.dismissGuess(turn);

    const committer = { ownTurn: turn, isPipelined: this.#isPipelined };
    const contended = claims.filter(([key, claim]) => turns.wouldInvalidate(key, claim, committer));
    if (contended[0] !== undefined) {
      const [, { space }] = contended[0];
      this.#contendedSpace = space;
      this.#replaceTurn({ claims: new Map([...held, ...contended]), isGuess: false });
      await this.#turnBegun;
    }
    if (this.#turn !== undefined && this.#getTimeLeftMs() <= 0) throw this.#createDeadlineError();
  }

  async #prepareRepetition(changedRead: Read, attemptIndex: number): Promise<void> {
    this.#contendedSpace = changedRead.space.name;
    // Equal results mean that the leader has refused the commit because of a write that no majority has confirmed yet, which reads do
    // not show. That is no conflict: the call is only waiting for a slow leader, or for its successor.
    if (!haveSameResults(this.#reads, this.#previousReads)) {
      this.#conflictCount += 1;
      this.#noteProgress();
    }
    if (this.#conflictCount > maxConflicts) throw this.#createConflictError();
    if (this.#getTimeLeftMs() <= 0) throw this.#createDeadlineError();
    this.#reportConflict('repeated');

    const changedKey = toReadRowsKey(changedRead);
    if (this.#isHeld(changedKey)) {
      if (!this.#isPipelined) this.#hasLostInTurn = true;
      // The other writer has not waited for this turn. A pause gives its write time to be confirmed.
      await sleep(Math.random() * Math.min(attemptIndex, maxPauseMs));
    }
    this.#isPipelined = this.#canRepeatInPipeline(changedRead, attemptIndex);
    const claims = this.#collectClaims((key) => key === changedKey || this.#isHeld(key));
    this.#replaceTurn({ claims, isGuess: false });
    await this.#turnBegun;
  }

  /** A slow run, or the read of a list, would lose to the other pipelined calls again. */
  #canRepeatInPipeline(changedRead: Read, attemptIndex: number): boolean {
    const { name, contention } = this.#options;
    const wasQuick = this.#pipelineRun?.hasWaited === false;
    if (!wasQuick || changedRead.kind !== 'row') return false;
    return attemptIndex + 1 < maxPipelinedAttempts && contention.pipeline.admits(name);
  }

  /** True if the turn of this call is for the read with this key. */
  #isHeld(key: string): boolean {
    return this.#turn?.claims.has(key) === true;
  }

  /** Returns the claims of the finished run on the reads with the wanted keys. */
  #collectClaims(isWanted: (key: string) => boolean): Claims {
    if (this.#finishedRun === undefined) return new Map();
    return collectClaims(this.#reads, this.#finishedRun.toClaim, isWanted);
  }

  #replaceTurn(wanted: Pick<Turn, 'claims' | 'isGuess'>): void {
    const { name: operation, contention, clock } = this.#options;
    const previous = this.#turn;
    const ticket = this.#isOvertaking ? toOvertakingTicket(this.#ticket) : this.#ticket;

    let begin!: () => void;
    const begun = new Promise<void>((resolve) => {
      begin = resolve;
    });
    this.#turn = { operation, ticket, isPipelined: this.#isPipelined, begin, ...wanted };
    if (previous === undefined) this.#turnBegunAt = clock.now();
    contention.turns.enqueue(this.#turn, previous);
    this.#turnBegun = contention.turns.isRunning(this.#turn)
      ? begun
      : contention.limitWaiting(() => this.#waitForTurn(begun));

    const canOvertake =
      previous === undefined && this.#listFastLanes().some((lane) => lane.isOpen(clock.now()));
    if (canOvertake) void this.#overtakeUnlessRetry();
  }

  /** Moves the call before the backlog, unless it has already given up on any gateway. Never rejects. */
  async #overtakeUnlessRetry(): Promise<void> {
    const { idempotencyKey, contention, clock } = this.#options;
    const isRetry = await contention.failedKeys.has(idempotencyKey);
    const waiting = this.#turn;
    if (isRetry || waiting === undefined || !contention.turns.isWaiting(waiting)) return;

    this.#isOvertaking = this.#listFastLanes().some((lane) => lane.tryEnter(clock.now()));
    if (!this.#isOvertaking) return;
    this.#turn = { ...waiting, ticket: toOvertakingTicket(this.#ticket) };
    contention.turns.enqueue(this.#turn, waiting);
  }

  /** Rejects if the turn comes too late to finish. A call that used it anyway would make the calls behind it late, too. */
  async #waitForTurn(begun: Promise<void>): Promise<void> {
    const { name, contention, clock, signal } = this.#options;
    await runWithTimeout(
      () => waitUnlessCancelled(begun, signal),
      this.#getTimeLeftMs(),
      () => this.#createDeadlineError(),
    );
    if (!this.#isOvertaking) {
      for (const lane of this.#listFastLanes()) lane.noteBacklogMove(clock.now());
    }
    if (this.#getTimeLeftMs() < turnMarginFactor * contention.estimateTurnMs(name))
      throw this.#createDeadlineError();
    this.#resumedAt = clock.now();
    this.#turnBegunAt = this.#resumedAt;
  }

  #listFastLanes(): readonly FastLane[] {
    return this.#turn === undefined ? [] : this.#options.contention.turns.listFastLanes(this.#turn.claims);
  }

  #noteFailure(): void {
    const { idempotencyKey, contention, clock } = this.#options;
    for (const lane of this.#listFastLanes()) lane.noteFailure(clock.now());
    contention.failedKeys.add(idempotencyKey);
    this.#reportConflict('failed');
  }

  #noteProgress(): void {
    const { name, contention, clock } = this.#options;
    const now = clock.now();
    contention.noteProgress(now);
    if (this.#turn !== undefined) contention.noteTurn(name, now - this.#turnBegunAt);
  }

  /** True if the deadline has ended a wait for a turn, or an attempt that got less time than the waits and the attempts before it. */
  #isTimeoutByContention(error: unknown): boolean {
    const { contention, clock } = this.#options;
    const isTimeout = this.#getTimeLeftMs() <= 0 && timeoutErrors.some((kind) => error instanceof kind);
    if (!isTimeout || this.#turn === undefined) return false;
    if (error instanceof ClusterUnavailableError && contention.isStalled(clock.now())) return false;
    // On a busy gateway, the timer of the code can fire before the timer of its wait.
    if (contention.turns.isWaiting(this.#turn)) return true;
    return clock.now() - this.#resumedAt < this.#resumedAt - this.#calledAt;
  }

  #getTimeLeftMs(): number {
    const { clock, deadlineAt } = this.#options;
    return deadlineAt - deadlineReserveMs - clock.now();
  }

  #reportConflict(outcome: ObservedConflict['outcome']): void {
    this.#options.onConflict({ name: this.#options.name, space: this.#contendedSpace, outcome });
  }

  #createConflictError(): Error {
    return new ConflictError(this.#options.name);
  }

  #createDeadlineError(): Error {
    const { name, contention, clock } = this.#options;
    return contention.isStalled(clock.now()) ? new UnconfirmedWriteError(name) : this.#createConflictError();
  }
}

const haveSameResults = (reads: readonly SeenRead[], others: readonly SeenRead[]): boolean =>
  reads.length === others.length && reads.every(({ result }, index) => result === others[index]?.result);

/** Resolves when a turn has begun. Rejects with CancelledError if the client leaves before. */
function waitUnlessCancelled(begun: Promise<void>, signal: CancelSignal | undefined): Promise<void> {
  return new Promise((resolve, reject) => {
    const cancel = (): void => reject(new CancelledError('The client disconnected'));
    if (signal?.aborted === true) return cancel();
    signal?.addEventListener('abort', cancel, { once: true });
    void begun.then(resolve).finally(() => signal?.removeEventListener('abort', cancel));
  });
}
