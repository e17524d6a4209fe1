import { setTimeout as delay } from 'node:timers/promises';
import { within, type Clock } from '../base/clock.js';
import { ConflictError, UnconfirmedWriteError } from '../records/model/errors.js';
import { keyOfRead, ReadsChangedError, type ReadLog, type SeenRead } from '../records/query/read.js';
import type { Turn, Turns } from './turns.js';

/** Calls of one gateway take turns, so a call loses only to other gateways and programs, and each time by chance. */
const maxRepetitions = 100;
const maxPauseMs = 20;
/** Before the deadline: enough to run once more, so that the error is about the conflict. */
const reserveMs = 50;
/** Without a visible write for this long, a call waits for the cluster, and not for other calls. */
const stallMs = 1_000;

interface Call {
  readonly name: string;
  readonly turns: Turns;
  readonly clock: Clock;
  readonly deadlineAt: number;
  readonly onRepetition: () => void;
}

/**
 * Runs `attempt` until the leader finds its reads unchanged. Rejects like it, with ConflictError, or with UnconfirmedWriteError.
 *
 * The leader also refuses an attempt because of a write that no majority has confirmed yet. Reads do not show that write, so the
 * next attempt reads the same. That is no conflict: the call waits for a slow leader, or for its successor.
 */
export async function runSerializable<T>(attempt: (log: ReadLog) => Promise<T>, call: Call): Promise<T> {
  const { name, turns, clock, deadlineAt } = call;
  const timeLeft = () => deadlineAt - reserveMs - clock.now();
  const errorAtDeadline = () =>
    clock.now() - turns.progressAt < stallMs ? new ConflictError(name) : new UnconfirmedWriteError(name);
  const own: { turn?: Turn; wait?: Promise<unknown> } = {};
  const takeTurn = (keys: readonly string[]): void => {
    own.turn?.end();
    const { begun } = (own.turn = turns.take(keys));
    own.wait = within(() => begun, timeLeft(), errorAtDeadline);
  };
  // A new call does not race with those that wait.
  const before: ReadLog['before'] = (read) => {
    if (own.turn === undefined && !turns.isEmpty && turns.has(keyOfRead(read))) takeTurn([keyOfRead(read)]);
    return own.wait;
  };
  let conflicts = 0;
  let lastReads: readonly SeenRead[] = [];
  try {
    for (let count = 0; ; count++) {
      const reads: SeenRead[] = [];
      try {
        const result = await attempt({ reads, before });
        turns.noteProgress(clock.now());
        return result;
      } catch (error) {
        if (!(error instanceof ReadsChangedError)) throw error;
        if (!haveSameResults(reads, lastReads)) {
          conflicts += 1;
          turns.noteProgress(clock.now());
        }
        lastReads = reads;
        if (conflicts > maxRepetitions) throw new ConflictError(name);
        if (timeLeft() <= 0) throw errorAtDeadline();
        call.onRepetition();
        const [key, held] = [keyOfRead(error.read), own.turn?.keys ?? []];
        // In its turn, it has lost to another gateway, whose write may not be confirmed yet.
        if (held.includes(key)) await delay(Math.random() * Math.min(count, maxPauseMs));
        else takeTurn([...held, key]);
        await own.wait;
      }
    }
  } finally {
    own.turn?.end();
  }
}

const haveSameResults = (reads: readonly SeenRead[], others: readonly SeenRead[]): boolean =>
  reads.length === others.length && reads.every(({ result }, index) => result === others[index]?.result);
