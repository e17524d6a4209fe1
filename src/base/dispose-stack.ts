/** Releases resources in the reverse order of their acquisition. If some releases fail, the others still run. */
export class DisposeStack {
  readonly #releases: (() => void | Promise<void>)[] = [];
  #released: Promise<void> | null = null;

  push(release: () => void | Promise<void>): void {
    this.#releases.push(release);
  }

  /** Rejects with the first failure. Returns the same promise on every call. */
  releaseAll(): Promise<void> {
    this.#released ??= this.#release();
    return this.#released;
  }

  async #release(): Promise<void> {
    const failures: unknown[] = [];
    for (let release = this.#releases.pop(); release !== undefined; release = this.#releases.pop()) {
      try {
        await release();
      } catch (error) {
        failures.push(error);
      }
    }
    if (failures.length > 0) throw failures[0];
  }
}
