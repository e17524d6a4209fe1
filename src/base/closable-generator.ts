export type ClosableGenerator<T> = AsyncGenerator<T, undefined, undefined>;

export const end = { done: true, value: undefined } as const;

/**
 * A generator whose `return()` calls `close` immediately, even while `next()` waits. That of an `async function*` would wait for the
 * `await` in its body, possibly forever.
 */
export function createGenerator<T>(
  next: () => Promise<IteratorResult<T, undefined>>,
  close: () => unknown,
): ClosableGenerator<T> {
  const generator: ClosableGenerator<T> = {
    next,
    async return() {
      await close();
      return end;
    },
    async throw(error) {
      await close();
      throw error;
    },
    [Symbol.asyncIterator]: () => generator,
  };
  return generator;
}
