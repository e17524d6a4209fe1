import { FastLane } from '../../base/fast-lane.js';
import { excludeEachOther, invalidates, isExclusive, type Claim, type Claims } from './claims.js';
import { RecentClaims } from './recent-claims.js';

/** The number of pipelined turns that run together on one read. One refused commit makes all their calls run again. */
const maxPipelinedTurns = 32;
/** A refused call changes nothing, so single wrong guesses are usual. This many in a row mean that the writes have ended, as in a sell-out. */
const maxWrongGuesses = 8;

/** A lock on some reads, held or still waited for. */
export interface Turn {
  readonly operation: string;
  /** The number of the call. It stays the same if the call needs another turn, so that the call keeps its place. */
  readonly ticket: number;
  readonly claims: Claims;
  /** True if the claims are those of another call, because this call has not completed a run yet. */
  readonly isGuess: boolean;
  /** True if the call can run together with other pipelined calls, whatever their claims: pipeline.ts. */
  readonly isPipelined: boolean;
  /** Called once, when the call may go on. */
  readonly begin: () => void;
}

/** A call that is about to commit. */
interface Committer {
  readonly ownTurn: Turn | undefined;
  readonly isPipelined: boolean;
}

/** The turns that claim one read. */
interface ReadQueue {
  readonly running: Set<Turn>;
  /** In the order of their tickets. */
  readonly waiting: Turn[];
  readonly fastLane: FastLane;
  /** Since the last right guess. */
  wrongGuessCount: number;
}

const createReadQueue = (): ReadQueue => ({
  running: new Set(),
  waiting: [],
  fastLane: new FastLane(),
  wrongGuessCount: 0,
});

/** Returns the ticket of a call that overtakes: it is below all others, but keeps the order among such calls. */
export const toOvertakingTicket = (ticket: number): number => ticket + Number.MIN_SAFE_INTEGER;

/**
 * Locks on reads, within this process. A turn begins when its claims exclude neither a running turn nor a waiting turn of an older call.
 * So readers run together, and a writer waits only for the readers before it. A turn gets all its reads at once, which rules out deadlocks.
 */
export class TurnQueue {
  readonly #queues = new Map<string, ReadQueue>();
  readonly #recentClaims = new RecentClaims();
  #lastTicket = 0;

  get isEmpty(): boolean {
    return this.#queues.size === 0;
  }

  /** False if `guessExclusiveClaim` has no result for any read. */
  canGuess(operation: string): boolean {
    return !this.isEmpty || this.#recentClaims.has(operation);
  }

  drawTicket(): number {
    this.#lastTicket += 1;
    return this.#lastTicket;
  }

  /** True if a turn holds this read, or waits for it. */
  has(key: string): boolean {
    return this.#queues.has(key);
  }

  /** True if a turn holds this read or waits for it, or if calls of an operation have lately met contention there. */
  isContended(operation: string, key: string): boolean {
    return this.has(key) || this.#recentClaims.hasRead(operation, key);
  }

  /** Makes later calls of an operation take a turn for these reads. */
  noteContention(operation: string, claims: Claims): void {
    this.#recentClaims.add(operation, claims);
  }

  /** Returns the fast lanes of the claimed reads that have a queue. */
  listFastLanes(claims: Claims): readonly FastLane[] {
    return [...claims.keys()].flatMap((key) => this.#queues.get(key)?.fastLane ?? []);
  }

  isRunning(turn: Turn): boolean {
    return [...turn.claims.keys()].some((key) => this.#queues.get(key)?.running.has(turn));
  }

  isWaiting(turn: Turn): boolean {
    return [...turn.claims.keys()].some((key) => this.#queues.get(key)?.waiting.includes(turn));
  }

  /** Returns the claim with which calls of an operation queue for a read, or have queued lately, if they exclude each other. */
  guessExclusiveClaim(operation: string, key: string): Claim | undefined {
    const { running = [], waiting = [] } = this.#queues.get(key) ?? {};
    const isOfOperation = (turn: Turn) => turn.operation === operation;
    const latest = waiting.findLast(isOfOperation) ?? [...running].findLast(isOfOperation);
    const claim = latest?.claims.get(key) ?? this.#recentClaims.take(operation, key);
    return claim !== undefined && isExclusive(claim) ? claim : undefined;
  }

  /** True if a commit with this claim would make a running turn of another call run again. */
  wouldInvalidate(key: string, claim: Claim, { ownTurn, isPipelined }: Committer): boolean {
    for (const turn of this.#queues.get(key)?.running ?? []) {
      if (turn === ownTurn || (isPipelined && turn.isPipelined)) continue;
      const held = turn.claims.get(key);
      if (held !== undefined && invalidates(claim, held)) return true;
    }
    return false;
  }

  /** Queues a turn, in place of the `previous` turn of its call. Each turn must be ended or replaced. */
  enqueue(turn: Turn, previous?: Turn): void {
    if (previous !== undefined) this.#remove(previous);
    for (const key of turn.claims.keys()) {
      const queue = this.#queues.getOrInsertComputed(key, () => createReadQueue());
      const position = queue.waiting.findLastIndex(({ ticket }) => ticket < turn.ticket) + 1;
      queue.waiting.splice(position, 0, turn);
    }
    this.#beginIfFree(turn);
    const showsContention = !turn.isGuess || !this.isRunning(turn);
    if (showsContention) this.noteContention(turn.operation, turn.claims);
    if (previous !== undefined) this.#beginSuccessors(previous);
  }

  /** Ends a turn, or gives up waiting for it. Idempotent. */
  end(turn: Turn): void {
    this.#remove(turn);
    this.#beginSuccessors(turn);
  }

  /** Notes whether the run of a guessed turn has needed that turn. */
  noteGuess(turn: Turn, wasRight: boolean): void {
    for (const key of turn.claims.keys()) {
      const queue = this.#queues.get(key);
      if (queue === undefined) continue;
      queue.wrongGuessCount = wasRight ? 0 : queue.wrongGuessCount + 1;
      if (queue.wrongGuessCount >= maxWrongGuesses) this.dismissGuess(turn);
    }
  }

  /** Ends a turn whose guess was wrong, and lets the calls that wait because of the same guess go on without a turn. */
  dismissGuess(wrong: Turn): void {
    for (const key of wrong.claims.keys()) this.#recentClaims.delete(wrong.operation, key);
    for (const turn of this.#listWaitingRivals(wrong)) {
      if (!turn.isGuess || turn.operation !== wrong.operation) continue;
      this.#remove(turn);
      turn.begin();
    }
    this.end(wrong);
  }

  #remove(turn: Turn): void {
    for (const key of turn.claims.keys()) {
      const queue = this.#queues.get(key);
      if (queue === undefined) continue;
      queue.running.delete(turn);
      removeItem(queue.waiting, turn);
      if (queue.running.size === 0 && queue.waiting.length === 0) this.#queues.delete(key);
    }
  }

  #listWaitingRivals({ claims }: Turn): ReadonlySet<Turn> {
    return new Set([...claims.keys()].flatMap((key) => this.#queues.get(key)?.waiting ?? []));
  }

  #beginSuccessors(ended: Turn): void {
    for (const [key, claim] of ended.claims) {
      const waiting = this.#queues.get(key)?.waiting ?? [];
      // The list loses each turn that begins.
      for (const turn of waiting.slice()) {
        this.#beginIfFree(turn);
        // A turn with the same claim still holds up all later turns that the ended turn did. So a long queue is not searched.
        const isShared = turn.isPipelined && this.isRunning(turn);
        if (turn.claims.get(key) === claim && !isShared) break;
      }
    }
  }

  #beginIfFree(turn: Turn): void {
    for (const [key, claim] of turn.claims) {
      for (const other of this.#iterateTurnsBefore(turn, key)) {
        const otherClaim = other.claims.get(key);
        if (otherClaim !== undefined && excludeEachOther(claim, otherClaim)) return;
      }
    }
    for (const key of turn.claims.keys()) {
      const queue = this.#queues.get(key);
      if (queue === undefined) continue;
      removeItem(queue.waiting, turn);
      queue.running.add(turn);
    }
    turn.begin();
  }

  *#iterateTurnsBefore(turn: Turn, key: string): Generator<Turn> {
    const queue = this.#queues.get(key);
    if (queue === undefined) return;
    const { running, waiting } = queue;
    const sharesTurn = turn.isPipelined && running.size < maxPipelinedTurns;
    for (const other of running) {
      if (!(sharesTurn && other.isPipelined)) yield other;
    }
    for (const other of waiting) {
      if (other === turn) return;
      yield other;
    }
  }
}

function removeItem<T>(list: T[], item: T): void {
  const index = list.indexOf(item);
  if (index >= 0) list.splice(index, 1);
}
