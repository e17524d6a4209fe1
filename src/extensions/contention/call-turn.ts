import { runWithTimeout, type Clock } from '../../base/clock.js';
import type { FastLane } from '../../base/fast-lane.js';
import { CancelledError } from '../../replicaset/errors.js';
import type { CancelSignal } from '../../replicaset/replica-set.js';
import type { Contention } from './contention.js';
import type { Seat } from './shifts.js';
import { toOvertakingTicket, type Turn } from './turns.js';

/** A turn is given up unless this multiple of its usual duration is left. With 1, every second late turn would be wasted. */
const turnMarginFactor = 1.25;

/** serializable.ts explains the states. `since` is the time at which the call has begun to wait, or has last ended a wait. */
type TurnState =
  | { readonly kind: 'none' }
  | { readonly kind: 'waiting'; readonly turn: Turn; readonly since: number; readonly begun: Promise<void> }
  | { readonly kind: 'held'; readonly turn: Turn; readonly since: number }
  | { readonly kind: 'ended' };

interface CallTurnOptions {
  /** The name of the operation. */
  readonly name: string;
  readonly idempotencyKey: string;
  readonly contention: Contention;
  readonly clock: Clock;
  /** Aborted when the client has left. The call then stops waiting for its turn. */
  readonly signal?: CancelSignal | undefined;
}

interface TurnRequest extends Pick<Turn, 'claims' | 'isGuess' | 'isPipelined'> {
  /** True if the turn is held only in a shift of this gateway, in the space of the first claim: shifts.ts. */
  readonly needsShift: boolean;
}

/** What the turn needs from its call. */
interface TurnOwner {
  getTimeLeftMs(): number;
  createDeadlineError(): Error;
  /** Called at the end of each wait, also of one that fails. */
  noteWait(durationMs: number): void;
}

/** The place of one call in the `TurnQueue` of its gateway. The call keeps that place when it needs a turn for other reads. */
export class CallTurn {
  readonly #options: CallTurnOptions;
  readonly #owner: TurnOwner;
  /** Negative once the call goes before the backlog of an overload. */
  #ticket: number;
  #state: TurnState = { kind: 'none' };
  /** Only a call whose turn has begun has a seat. Otherwise a shift could wait for a call that waits for the next shift. */
  #seat: Seat | undefined;

  constructor(options: CallTurnOptions, owner: TurnOwner) {
    this.#options = options;
    this.#owner = owner;
    this.#ticket = options.contention.turns.drawTicket();
  }

  get state(): TurnState['kind'] {
    return this.#state.kind;
  }

  /** The turn that the call holds or waits for. */
  get current(): Turn | undefined {
    return 'turn' in this.#state ? this.#state.turn : undefined;
  }

  /** Resolves when the turn begins. Undefined unless the call waits. A failed wait stays, because the code can catch its error. */
  get begun(): Promise<void> | undefined {
    return this.#state.kind === 'waiting' ? this.#state.begun : undefined;
  }

  /** True if the turn is for the read with this key. */
  covers(key: string): boolean {
    return this.current?.claims.has(key) === true;
  }

  /** Queues for a turn, in place of the current one. */
  request({ needsShift, ...wanted }: TurnRequest): void {
    const { name: operation, contention, clock } = this.#options;
    const previous = this.#state;
    let begin!: () => void;
    const begun = new Promise<void>((resolve) => {
      begin = () => {
        const [claim] = wanted.claims.values();
        if (needsShift && claim !== undefined) this.#seat ??= contention.joinShift(claim.space);
        resolve(this.#seat?.admitted);
      };
    });
    if (!needsShift) this.#leaveShift();
    const turn = { operation, ticket: this.#ticket, begin, ...wanted };
    contention.turns.enqueue(turn, this.current);
    const isRunning = contention.turns.isRunning(turn);
    if (!isRunning) this.#leaveShift();

    const waitsForShift = this.#seat?.isAdmitted() === false;
    if (isRunning && !waitsForShift) {
      this.#state = { kind: 'held', turn, since: 'since' in previous ? previous.since : clock.now() };
      return;
    }
    const waiting = contention.limitWaiting(() => this.#wait(begun));
    this.#state = { kind: 'waiting', turn, since: clock.now(), begun: waiting };
    const canOvertake =
      previous.kind === 'none' && this.#listFastLanes().some((lane) => lane.isOpen(clock.now()));
    if (canOvertake) void this.#overtakeUnlessRetry();
  }

  /** Notes that the call has committed, or has seen another write. */
  noteProgress(): void {
    const { name, contention, clock } = this.#options;
    const now = clock.now();
    contention.noteProgress(now);
    if (this.#state.kind === 'held') contention.noteTurn(name, now - this.#state.since);
  }

  /** Notes that the call gives up, so that its retry does not overtake. */
  noteFailure(): void {
    const { idempotencyKey, contention, clock } = this.#options;
    for (const lane of this.#listFastLanes()) lane.noteFailure(clock.now());
    contention.failedKeys.add(idempotencyKey);
  }

  end(): void {
    const turn = this.current;
    this.#state = { kind: 'ended' };
    if (turn !== undefined) this.#options.contention.turns.end(turn);
    this.#leaveShift();
  }

  #leaveShift(): void {
    this.#seat?.leave();
    this.#seat = undefined;
  }

  /** Moves the call before the backlog, unless it has already given up on any gateway. Never rejects. */
  async #overtakeUnlessRetry(): Promise<void> {
    const { idempotencyKey, contention, clock } = this.#options;
    const isRetry = await contention.failedKeys.has(idempotencyKey);
    const state = this.#state;
    if (isRetry || state.kind !== 'waiting' || !contention.turns.isWaiting(state.turn)) return;
    if (!this.#listFastLanes().some((lane) => lane.tryEnter(clock.now()))) return;

    this.#ticket = toOvertakingTicket(this.#ticket);
    const turn = { ...state.turn, ticket: this.#ticket };
    this.#state = { ...state, turn };
    contention.turns.enqueue(turn, state.turn);
  }

  /** Rejects if the turn comes too late to finish. A call that used it anyway would make the calls behind it late, too. */
  async #wait(begun: Promise<void>): Promise<void> {
    const { name, contention, clock, signal } = this.#options;
    const owner = this.#owner;
    const startedAt = clock.now();
    await runWithTimeout(
      () => waitUnlessCancelled(begun, signal),
      owner.getTimeLeftMs(),
      () => owner.createDeadlineError(),
    ).finally(() => owner.noteWait(clock.now() - startedAt));

    const hasOvertaken = this.#ticket < 0;
    if (!hasOvertaken) {
      for (const lane of this.#listFastLanes()) lane.noteBacklogMove(clock.now());
    }
    if (owner.getTimeLeftMs() < turnMarginFactor * contention.estimateTurnMs(name))
      throw owner.createDeadlineError();
    if (this.#state.kind === 'waiting')
      this.#state = { kind: 'held', turn: this.#state.turn, since: clock.now() };
  }

  #listFastLanes(): readonly FastLane[] {
    const turn = this.current;
    return turn === undefined ? [] : this.#options.contention.turns.listFastLanes(turn.claims);
  }
}

/** Resolves when a turn has begun. Rejects with CancelledError if the client leaves before. */
function waitUnlessCancelled(begun: Promise<void>, signal: CancelSignal | undefined): Promise<void> {
  return new Promise((resolve, reject) => {
    const cancel = (): void => reject(new CancelledError('The client disconnected'));
    if (signal?.aborted === true) return cancel();
    signal?.addEventListener('abort', cancel, { once: true });
    void begun.then(resolve).finally(() => signal?.removeEventListener('abort', cancel));
  });
}
