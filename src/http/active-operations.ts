import type { OperationTracker } from '../graphql/operation-tracker.js';

/** The operations in progress of one WebSocket or shared event stream. Each has a signal that is aborted when its client cancels it. */
export class ActiveOperations {
  readonly #open = new Map<string, AbortController>();
  readonly #trackers = new Map<string, Pick<OperationTracker, 'end'>>();
  readonly #subscriptions = new Set<string>();
  #onDrained: (() => void) | null = null;

  /** True if no further operation may start. */
  get isDraining(): boolean {
    return this.#onDrained !== null;
  }

  get size(): number {
    return this.#open.size;
  }

  has(id: string): boolean {
    return this.#open.has(id);
  }

  open(id: string): AbortSignal {
    const controller = new AbortController();
    this.#open.set(id, controller);
    return controller.signal;
  }

  /** The tracker ends with the operation. */
  keep(id: string, tracker: Pick<OperationTracker, 'end'>): void {
    this.#trackers.set(id, tracker);
  }

  /** `drain` does not wait for subscriptions. */
  markSubscription(id: string): void {
    this.#subscriptions.add(id);
  }

  end(id: string): void {
    this.#open.delete(id);
    this.#subscriptions.delete(id);
    this.#trackers.get(id)?.end();
    this.#trackers.delete(id);
    if (this.#open.size === this.#subscriptions.size) this.#onDrained?.();
  }

  /** Resolves when every query and mutation has ended. */
  drain(): Promise<void> {
    return new Promise((resolve) => {
      this.#onDrained = resolve;
      if (this.#open.size === this.#subscriptions.size) resolve();
    });
  }

  cancel(id: string): void {
    this.#open.get(id)?.abort();
    this.end(id);
  }

  /** For a closed socket. */
  abortAll(): void {
    for (const id of this.#open.keys()) this.cancel(id);
  }
}
