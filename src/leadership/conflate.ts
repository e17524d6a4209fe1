import { createGenerator, iteratorDone, type ClosableGenerator } from '../base/closable-generator.js';
import type { SubscribeToBroadcast } from './broadcaster.js';

type ReadResult<T> = IteratorResult<T, undefined>;

type ReaderState<T> =
  /** Nothing was read yet, and there is no subscription. */
  | { readonly phase: 'new' }
  /** The reader processes a value. `backlog` has the values that the reader gets next. */
  | { readonly phase: 'busy'; readonly backlog: readonly ReadResult<T>[] }
  /** The reader awaits the next value. */
  | { readonly phase: 'waiting'; readonly resolve: (result: ReadResult<T>) => void }
  /** The reader has called `return()`. */
  | { readonly phase: 'closed' };

/**
 * Turns a subscription into an async generator that skips values for a slow reader. The generator yields the initial value, and
 * then the published values, which arrive in batches. If a batch arrives while the reader waits, all its values are yielded in order.
 * If a batch arrives while the reader is busy, all unread values are dropped except the newest. So at most one batch is held in memory.
 *
 * The first read calls `getInitialValue` and `subscribe` in one synchronous step, so no value is missed between them. `return()`
 * unsubscribes immediately, even while the reader waits.
 */
export function conflate<T>(
  getInitialValue: () => T,
  subscribe: SubscribeToBroadcast<T>,
): ClosableGenerator<T> {
  let state: ReaderState<T> = { phase: 'new' };
  let unsubscribe: (() => void) | null = null;

  function receiveBatch(values: readonly T[]): void {
    const results = values.map((value): ReadResult<T> => ({ done: false, value }));
    if (state.phase === 'busy') {
      state = { phase: 'busy', backlog: results.slice(-1) };
    } else if (state.phase === 'waiting') {
      const { resolve } = state;
      const result = takeFirstAndKeepRest(results);
      if (result !== null) resolve(result);
    }
  }

  /** Returns the first result, and marks the reader as busy with the rest as its backlog. Returns null for an empty list. */
  function takeFirstAndKeepRest(results: readonly ReadResult<T>[]): ReadResult<T> | null {
    const [first, ...backlog] = results;
    if (first === undefined) return null;
    state = { phase: 'busy', backlog };
    return first;
  }

  async function readNext(): Promise<ReadResult<T>> {
    if (state.phase === 'closed') return iteratorDone;
    if (state.phase === 'waiting') throw new Error('Only one value can be read at a time');
    if (state.phase === 'new') {
      const value = getInitialValue();
      unsubscribe = subscribe(receiveBatch);
      state = { phase: 'busy', backlog: [] };
      return { done: false, value };
    }

    const result = takeFirstAndKeepRest(state.backlog);
    if (result !== null) return result;
    const { promise, resolve } = Promise.withResolvers<ReadResult<T>>();
    state = { phase: 'waiting', resolve };
    return promise;
  }

  function close(): void {
    if (state.phase === 'closed') return;
    const previousState = state;
    state = { phase: 'closed' };
    unsubscribe?.();
    if (previousState.phase === 'waiting') previousState.resolve(iteratorDone);
  }

  return createGenerator(readNext, close);
}
