/** A promise whose work begins when something first waits for it. Ignoring it is safe: it causes no unhandled rejection. */
export class LazyPromise<T> implements Promise<T> {
  readonly [Symbol.toStringTag] = 'Promise';
  readonly #start: () => Promise<T>;
  #started: Promise<T> | undefined;

  constructor(start: () => Promise<T>) {
    this.#start = start;
  }

  // oxlint-disable-next-line unicorn/no-thenable -- This class is meant to be awaited.
  readonly then: Promise<T>['then'] = (onFulfilled, onRejected) =>
    this.#begin().then(onFulfilled, onRejected);
  readonly catch: Promise<T>['catch'] = (onRejected) => this.#begin().catch(onRejected);
  readonly finally: Promise<T>['finally'] = (onSettled) => this.#begin().finally(onSettled);

  #begin(): Promise<T> {
    this.#started ??= this.#start();
    return this.#started;
  }
}
