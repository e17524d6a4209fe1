/** Lets the calls of one gateway that conflict over the same reads run one after the other, in the order of their arrival. */
export class Turns {
  /** By key: resolves when the last call that has asked for it is done. */
  readonly #ends = new Map<string, Promise<unknown>>();
  #progressAt = -Infinity;

  /** Monotonic: when a call last succeeded, or saw the write of another. */
  get progressAt(): number {
    return this.#progressAt;
  }

  noteProgress(now: number): void {
    this.#progressAt = now;
  }

  get isEmpty(): boolean {
    return this.#ends.size === 0;
  }

  has(key: string): boolean {
    return this.#ends.has(key);
  }

  /** Queues for all keys at once, so that no two calls wait for each other. Call `end` in any case, also before `begun` resolves. */
  take(keys: readonly string[]): Turn {
    const begun = Promise.all(keys.flatMap((key) => this.#ends.get(key) ?? []));
    let end!: () => void;
    const ended = Promise.all([begun, new Promise<void>((resolve) => (end = resolve))]).then(() => {
      for (const key of keys) if (this.#ends.get(key) === ended) this.#ends.delete(key);
      return null;
    });
    for (const key of keys) this.#ends.set(key, ended);
    return { keys, begun, end };
  }
}

export interface Turn {
  readonly keys: readonly string[];
  readonly begun: Promise<unknown>;
  readonly end: () => void;
}
