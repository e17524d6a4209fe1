import type { Clock } from '../../base/clock.js';
import { sleep } from '../../client/time.js';
import type { ContentionObserver, ObservedConflict } from '../../observability/operation-observer.js';
import { ConflictError, ScanUnfinishedError, UnconfirmedWriteError } from '../../records/model/errors.js';
import { predictedDigest, type Row } from '../../records/model/row.js';
import type { Space } from '../../records/model/space.js';
import {
  toReadRowsKey,
  ReadsChangedError,
  TurnTakenError,
  type Read,
  type ReadLog,
  type SeenRead,
} from '../../records/query/read.js';
import type { LeaderTurn } from '../../records/query/write.js';
import { ClusterUnavailableError } from '../../replicaset/errors.js';
import type { CancelSignal } from '../../replicaset/replica-set.js';
import { OperationDeadlineError } from '../call.js';
import { CallTurn } from './call-turn.js';
import { collectClaims, isExclusive, toLeaderTurnMs, type Claims } from './claims.js';
import type { Contention } from './contention.js';
import { PipelineRun, type RunEffects } from './pipeline.js';
import { maxHandoverMs } from './shifts.js';

/*
 * Optimistic concurrency for serializable code. A run logs its reads, and sends them with its writes to the leader. If a read now has
 * another result in the fields that were used, the leader refuses the commit, and the code runs again. That alone makes it serializable:
 * all else in this folder only keeps calls from wasting runs, and from starving each other.
 *
 * A call is a loop of three steps:
 *
 *   run       The code runs, with a new `Run`. It ends by returning or by failing; the leader verifies both.
 *   commit    The leader applies the writes, which ends the call, or refuses them because a read has changed.
 *   repeat    The call gives up, or gets a turn for the changed read.
 *
 * A turn is a lock on some reads. A claim says which fields of such a read a call uses and changes. The turn of a call has these states:
 *
 *   none      The call has met no contention.
 *   waiting   Other calls go first. A call keeps its place when it asks for another turn. It asks:
 *             - in "run", before a read for which other calls of its operation queue. It guesses that its claim will be the same as theirs;
 *             - in "commit", if its writes would make the holder of a turn run again;
 *             - in "repeat".
 *   held      The call goes on. Calls of quick code share their turn, and send their commits one behind the other: pipeline.ts.
 *   ended     The call has ended. Code that has missed its deadline can still read, but gets no turn.
 *
 * Other gateways know nothing of these turns. So the turn of a quick call also waits for a shift of its gateway: shifts.ts.
 * A call that is slow, or keeps losing, gets a turn of its own on the leader, which the claims in all commits respect: write/turns.lua.
 * If the call loses even then, its next turn there holds the rows of its reads against writes of any kind.
 *
 * A loop can get its refusal before it ends, when the leader has lost its open dry run. It would otherwise replay its steps after each
 * write of another call, and reach its deadline in a run that cannot commit.
 */

/**
 * The number of conflicts after which a call gives up. The limit is rarely reached, because a call that holds its turn
 * conflicts only with new rows, with other programs, and with writes that have waited long enough.
 */
const maxConflicts = 100;
/** A call that has lost this many pipelined runs gets a turn of its own, so that it cannot starve. */
const maxPipelinedRuns = 3;
/** The limit for the random pause between two runs, which grows by 1 ms with each run. */
const maxPauseMs = 20;
/** Other gateways wait for the slowest call of a shift, whatever its rows are. A handover must outlast a quick call. */
const maxQuickRunMs = maxHandoverMs / 2.5;
/** A delayed call does not commit this close to its deadline, so that it ends with CONFLICT, and not with an unknown outcome. */
const deadlineReserveMs = 50;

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
  readonly observer: ContentionObserver;
}

/** What the earlier runs of a call mean for its next run. */
interface History {
  readonly runCount: number;
  /** The lost runs that have seen another write. */
  readonly conflictCount: number;
  /** True once the call has lost a read in spite of a turn of its own. */
  readonly hasLostInTurn: boolean;
  /** The reads of the last run. */
  readonly refusedReads: readonly SeenRead[];
}

const noHistory: History = { runCount: 0, conflictCount: 0, hasLostInTurn: false, refusedReads: [] };

/** One run of the code. */
interface Run {
  readonly history: History;
  readonly isPipelined: boolean;
  readonly reads: SeenRead[];
  /** When the run began, or last ended a wait for a turn. */
  resumedAt: number;
  /** From `resumedAt` until the code has ended, or has had its reads verified. */
  durationMs: number;
  /** Undefined until then. */
  effects: RunEffects | undefined;
  /** Undefined until the code gets a row while it is pipelined or has a turn. */
  pipelineRun: PipelineRun | undefined;
}

/**
 * Runs and commits code until the leader finds its reads unchanged. Rejects with any other error of a run or a commit, with
 * ConflictError, or with UnconfirmedWriteError.
 */
export function runSerializable<T>(runCode: Runner<T>, options: SerializableOptions): Promise<T> {
  return new SerializableCall(runCode, options).complete();
}

class SerializableCall<T> {
  readonly #runCode: Runner<T>;
  readonly #options: SerializableOptions;
  readonly #calledAt: number;
  readonly #turn: CallTurn;
  #run: Run;
  /** The space in which the call has last met contention. */
  #contendedSpace = '';

  constructor(runCode: Runner<T>, options: SerializableOptions) {
    this.#runCode = runCode;
    this.#options = options;
    this.#calledAt = options.clock.now();
    this.#turn = new CallTurn(options, this);
    this.#run = this.#createRun({
      history: noHistory,
      isPipelined: options.contention.pipeline.admits(options.name),
    });
  }

  async complete(): Promise<T> {
    try {
      return await this.#runUntilCommitted();
    } catch (thrown) {
      const error = this.#isTimeoutByContention(thrown) ? new ConflictError(this.#options.name) : thrown;
      if (error instanceof ConflictError) {
        this.#turn.noteFailure();
        this.#reportConflict('failed');
      }
      throw error;
    } finally {
      this.#turn.end();
    }
  }

  getTimeLeftMs(): number {
    const { clock, deadlineAt } = this.#options;
    return deadlineAt - deadlineReserveMs - clock.now();
  }

  /** If no call has made progress lately, the cluster is to blame. */
  createDeadlineError(): Error {
    const { name, contention, clock } = this.#options;
    return contention.isStalled(clock.now()) ? new UnconfirmedWriteError(name) : new ConflictError(name);
  }

  noteWait(durationMs: number): void {
    const { clock, name, observer } = this.#options;
    this.#run.resumedAt = clock.now();
    observer.reportTurnWait(this.#contendedSpace, durationMs, name);
  }

  async #runUntilCommitted(): Promise<T> {
    for (;;) {
      const run = this.#run;
      try {
        const verifyEarly: EarlyVerifier = (runSoFar) => this.#verifyEarly(run, runSoFar);
        return await this.#commit(run, await this.#runCode(this.#createReadLog(run), verifyEarly));
      } catch (error) {
        if (!(error instanceof ReadsChangedError)) throw error;
        this.#run = await this.#prepareRepetition(run, error);
      }
    }
  }

  #createRun({ history, isPipelined }: Pick<Run, 'history' | 'isPipelined'>): Run {
    const resumedAt = this.#options.clock.now();
    return {
      history,
      isPipelined,
      reads: [],
      resumedAt,
      durationMs: 0,
      effects: undefined,
      pipelineRun: undefined,
    };
  }

  #createReadLog(run: Run): ReadLog {
    return {
      reads: run.reads,
      refusedReads: run.history.refusedReads,
      isPipelined: run.isPipelined,
      hasTurn: () => this.#turn.state === 'held',
      before: (read) => this.#queueByGuess(run, read),
      afterRows: (space, stored) => this.#receiveRows(run, space, stored),
    };
  }

  /** Runs before each read. Returns the promise that the read must wait for, if any. */
  #queueByGuess({ isPipelined }: Run, read: Read): Promise<unknown> | undefined {
    const { name, contention } = this.#options;
    if (this.#turn.state === 'none' && contention.turns.canGuess(name)) {
      const key = toReadRowsKey(read);
      const claim = contention.turns.guessExclusiveClaim(name, key);
      if (claim === undefined) return undefined;
      this.#contendedSpace = claim.space;
      const needsShift = isPipelined || contention.estimateTurnMs(name) <= maxQuickRunMs;
      this.#turn.request({ claims: new Map([[key, claim]]), isGuess: true, isPipelined, needsShift });
    }
    return this.#turn.begun;
  }

  #receiveRows(run: Run, space: Space, stored: readonly Row[]): Promise<readonly Row[]> | undefined {
    if (!run.isPipelined && this.#turn.current === undefined) return undefined;
    const { name, contention, clock } = this.#options;
    run.pipelineRun ??= new PipelineRun({
      operation: name,
      pipeline: contention.pipeline,
      clock,
      isPipelined: run.isPipelined,
      readAt: run.resumedAt,
      reads: run.reads,
      isClaimed: (read) => this.#turn.covers(toReadRowsKey(read)),
    });
    return run.pipelineRun.receive(space, stored);
  }

  #verifyEarly(run: Run, runSoFar: FinishedRun<void>): Promise<void> {
    run.effects = runSoFar;
    run.durationMs = this.#options.clock.now() - run.resumedAt;
    return runSoFar.commit(this.#createLeaderTurn(run));
  }

  async #commit(run: Run, finished: FinishedRun<T>): Promise<T> {
    const { contention, clock } = this.#options;
    run.effects = finished;
    run.pipelineRun?.noteEnd();
    if (run.isPipelined) this.#notePredictedReads(run);
    run.durationMs = clock.now() - run.resumedAt;
    if (this.#turn.current !== undefined || !contention.turns.isEmpty) await this.#waitToCommit(run);

    const send = () => this.#send(finished, this.#createLeaderTurn(run));
    const result = await (run.pipelineRun?.commit(finished, send) ?? send());
    this.#turn.noteProgress();
    return result;
  }

  #send(finished: FinishedRun<T>, turn: LeaderTurn | undefined): Promise<T> {
    if (turn === undefined) return finished.commit();
    const { clock, name, observer } = this.#options;
    const sentAt = clock.now();
    return finished.commit(turn).catch((error: unknown) => {
      // The leader delays this refusal until the gateway has its turn there.
      if (error instanceof ReadsChangedError)
        observer.reportTurnWait(error.read.space.name, clock.now() - sentAt, name);
      throw error;
    });
  }

  /** Pipelined calls neither wait nor conflict, so only predictions show that a row is still hot. */
  #notePredictedReads(run: Run): void {
    const { name, contention } = this.#options;
    const predicted = run.reads.filter(({ result }) => result === predictedDigest);
    const keys = new Set(predicted.map(({ read }) => toReadRowsKey(read)));
    const claims = listClaims(run, (key) => keys.has(key));
    contention.turns.noteContention(name, claims);
  }

  async #waitToCommit(run: Run): Promise<void> {
    // The code can have caught the error of this wait.
    await this.#turn.begun;
    const { turns } = this.#options.contention;
    const { isPipelined } = run;
    const ownTurn = this.#turn.current;
    const claims = [...listClaims(run, (key) => turns.has(key))];
    const held = claims.filter(([key]) => this.#turn.covers(key));
    if (ownTurn?.isGuess === true) {
      const wasRight = held.some(([, claim]) => isExclusive(claim));
      // Slow code cannot afford a series of needless turns.
      if (!wasRight && run.durationMs > maxQuickRunMs) turns.dismissGuess(ownTurn);
      else turns.noteGuess(ownTurn, wasRight);
    }

    const committer = { ownTurn, isPipelined };
    const contended = claims.filter(([key, claim]) => turns.wouldInvalidate(key, claim, committer));
    if (contended[0] !== undefined) {
      const [, { space }] = contended[0];
      this.#contendedSpace = space;
      const wanted = new Map([...held, ...contended]);
      this.#turn.request({ claims: wanted, isGuess: false, isPipelined, needsShift: reliesOnShift(run) });
      await this.#turn.begun;
    }
    if (this.#turn.current !== undefined && this.getTimeLeftMs() <= 0) throw this.createDeadlineError();
  }

  #createLeaderTurn(run: Run): LeaderTurn | undefined {
    const { name, contention } = this.#options;
    const turn = this.#turn.current;
    if (turn === undefined) return undefined;
    // A pipelined call needs no turn on its further hot rows, but must respect the turns of other gateways there.
    const isClaimed = (key: string) =>
      this.#turn.covers(key) || (run.isPipelined && contention.turns.isContended(name, key));
    const claims = listClaims(run, isClaimed);
    return {
      gatewayId: contention.gatewayId,
      claims,
      holdsRows: run.history.hasLostInTurn,
      durationMs: reliesOnShift(run) ? 0 : toLeaderTurnMs(run.durationMs),
    };
  }

  /** Resolves to the next run, once the call has its turn for the changed read. Rejects if the call gives up. */
  async #prepareRepetition(lost: Run, refusal: ReadsChangedError): Promise<Run> {
    const changedRead = refusal.read;
    const { runCount, conflictCount, hasLostInTurn, refusedReads } = lost.history;
    const changedKey = toReadRowsKey(changedRead);
    const hasLostTurn = this.#turn.covers(changedKey) && !(refusal instanceof TurnTakenError);
    // Equal results mean that the leader has refused the commit because of a write that no majority has confirmed yet, which reads do
    // not show. That is no conflict: the call is only waiting for a slow leader, or for its successor.
    const isConflict = !haveSameResults(lost.reads, refusedReads);
    const history: History = {
      runCount: runCount + 1,
      conflictCount: conflictCount + Number(isConflict),
      hasLostInTurn: hasLostInTurn || (hasLostTurn && !lost.isPipelined),
      refusedReads: lost.reads,
    };

    this.#contendedSpace = changedRead.space.name;
    if (isConflict) this.#turn.noteProgress();
    if (history.conflictCount > maxConflicts) throw new ConflictError(this.#options.name);
    if (this.getTimeLeftMs() <= 0) throw this.createDeadlineError();
    this.#reportConflict('repeated');

    // The other writer has not waited for this turn. A pause gives its write time to be confirmed.
    if (hasLostTurn) await sleep(Math.random() * Math.min(runCount, maxPauseMs));
    const isPipelined = history.runCount < maxPipelinedRuns && this.#canRepeatInPipeline(lost, changedRead);
    const claims = listClaims(lost, (key) => key === changedKey || this.#turn.covers(key));
    this.#turn.request({ claims, isGuess: false, isPipelined, needsShift: reliesOnShift(lost) });
    await this.#turn.begun;
    return this.#createRun({ history, isPipelined });
  }

  /** A slow run, or the read of a list, would lose to the other pipelined calls again. */
  #canRepeatInPipeline(lost: Run, changedRead: Read): boolean {
    const { name, contention } = this.#options;
    const wasQuick = lost.pipelineRun?.hasWaited === false;
    return wasQuick && changedRead.kind === 'row' && contention.pipeline.admits(name);
  }

  /** True if the deadline has ended a wait for a turn, or a run that got less time than the waits and the runs before it. */
  #isTimeoutByContention(error: unknown): boolean {
    const { contention, clock } = this.#options;
    const isTimeout = this.getTimeLeftMs() <= 0 && timeoutErrors.some((kind) => error instanceof kind);
    if (!isTimeout || this.#turn.current === undefined) return false;
    if (error instanceof ClusterUnavailableError && contention.isStalled(clock.now())) return false;
    // On a busy gateway, the timer of the code can fire before the timer of its wait.
    if (this.#turn.state === 'waiting') return true;
    const { resumedAt } = this.#run;
    return clock.now() - resumedAt < resumedAt - this.#calledAt;
  }

  #reportConflict(outcome: ObservedConflict['outcome']): void {
    const { name, observer } = this.#options;
    observer.reportConflict({ name, space: this.#contendedSpace, outcome });
  }
}

/** True if a call repeats a lost run in a shift of its gateway. Otherwise the leader keeps a turn for that call alone. */
function reliesOnShift({ isPipelined, durationMs, history }: Run): boolean {
  const isQuick = isPipelined || durationMs <= maxQuickRunMs;
  return isQuick && !history.hasLostInTurn && history.runCount < maxPipelinedRuns;
}

/** Returns the claims of a run on its reads with the wanted keys. */
function listClaims({ reads, effects }: Run, isWanted: (key: string) => boolean): Claims {
  return effects === undefined ? new Map() : collectClaims(reads, effects.toClaim, isWanted);
}

const haveSameResults = (reads: readonly SeenRead[], others: readonly SeenRead[]): boolean =>
  reads.length === others.length && reads.every(({ result }, index) => result === others[index]?.result);
