type Handler<Value, Result> = ((value: Value) => Result | PromiseLike<Result>) | null;

/** A promise whose work begins when something first waits for it. Ignoring it is safe: it causes no unhandled rejection. */
export class LazyPromise<T> implements Promise<T> {
  readonly [Symbol.toStringTag] = 'Promise';
  readonly #start: () => Promise<T>;
  #started: Promise<T> | undefined;

  constructor(start: () => Promise<T>) {
    this.#start = start;
  }

  // oxlint-disable-next-line unicorn/no-thenable -- This class is meant to be awaited.
  then<Fulfilled = T, Rejected = never>(
    onFulfilled?: Handler<T, Fulfilled>,
    onRejected?: Handler<unknown, Rejected>,
  ): Promise<Fulfilled | Rejected> {
    return this.#begin().then(onFulfilled, onRejected);
  }

  catch<Rejected = never>(onRejected?: Handler<unknown, Rejected>): Promise<T | Rejected> {
    return this.#begin().catch(onRejected);
  }

  finally(onSettled?: (() => void) | null): Promise<T> {
    return this.#begin().finally(onSettled);
  }

  #begin(): Promise<T> {
    this.#started ??= this.#start();
    return this.#started;
  }
}
