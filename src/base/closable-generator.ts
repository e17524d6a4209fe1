export type ClosableGenerator<T> = AsyncGenerator<T, undefined, undefined>;

/** The result of `next()` or `return()` for an iterator that has finished. */
export const iteratorDone = { done: true, value: undefined } as const;

/**
 * Creates a generator whose `return()` calls `close` immediately, even while `next()` waits. The `return()` of an
 * `async function*` would first wait for the pending `await` in its body, possibly forever.
 */
export function createGenerator<T>(
  next: () => Promise<IteratorResult<T, undefined>>,
  close: () => unknown,
): ClosableGenerator<T> {
  const generator: ClosableGenerator<T> = {
    next,
    async return() {
      await close();
      return iteratorDone;
    },
    async throw(error) {
      await close();
      throw error;
    },
    [Symbol.asyncIterator]: () => generator,
    async [Symbol.asyncDispose]() {
      await close();
    },
  };
  return generator;
}
