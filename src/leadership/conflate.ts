import { createGenerator, end, type ClosableGenerator } from '../base/closable-generator.js';
import type { Subscribe } from './broadcaster.js';

/**
 * The first value, then every further one in order while the reader keeps up. A reader that is busy when values arrive gets only
 * the newest of them later, so a slow reader holds one value, and the rest of the values that arrived together while it waited.
 *
 * `first` and `subscribe` are called in one synchronous step when the first value is read, so no value is missed between them.
 * `return()` unsubscribes immediately, even while the reader waits.
 *
 * | state | meaning |
 * | --- | --- |
 * | `new` | nothing was read, and there is no subscription |
 * | `busy` | the reader processes a value; `missed` has the next ones |
 * | `waiting` | the reader waits for the next value |
 * | `over` | the reader has returned |
 */
export function conflate<T>(first: () => T, subscribe: Subscribe<T>): ClosableGenerator<T> {
  type Result = IteratorResult<T, undefined>;
  type State =
    | { readonly phase: 'new' }
    | { readonly phase: 'over' }
    | { readonly phase: 'busy'; readonly missed: readonly Result[]; readonly unsubscribe: () => void }
    | {
        readonly phase: 'waiting';
        readonly settle: (result: Result) => void;
        readonly unsubscribe: () => void;
      };

  let state: State = { phase: 'new' };

  function push(values: readonly T[]): void {
    const results = values.map((value): Result => ({ done: false, value }));
    if (state.phase === 'busy') {
      state = { ...state, missed: results.slice(-1) };
    } else if (state.phase === 'waiting') {
      const { settle, unsubscribe } = state;
      const result = take(results, unsubscribe);
      if (result !== null) settle(result);
    }
  }

  /** Returns the first result, and keeps the others for later. */
  function take([result, ...missed]: readonly Result[], unsubscribe: () => void): Result | null {
    if (result === undefined) return null;
    state = { phase: 'busy', missed, unsubscribe };
    return result;
  }

  async function next(): Promise<Result> {
    if (state.phase === 'over') return end;
    if (state.phase === 'waiting') throw new Error('Only one value can be read at a time');
    if (state.phase === 'new') {
      const value = first();
      state = { phase: 'busy', missed: [], unsubscribe: subscribe(push) };
      return { done: false, value };
    }
    const { missed, unsubscribe } = state;
    return (
      take(missed, unsubscribe) ??
      new Promise((settle) => {
        state = { phase: 'waiting', settle, unsubscribe };
      })
    );
  }

  function stop(): void {
    const before = state;
    state = { phase: 'over' };
    if (before.phase === 'busy' || before.phase === 'waiting') before.unsubscribe();
    if (before.phase === 'waiting') before.settle(end);
  }

  return createGenerator(next, stop);
}
