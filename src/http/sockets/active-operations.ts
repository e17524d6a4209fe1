import type { OperationTracker } from '../../graphql/operation-tracker.js';

/**
 * The GraphQL operations in progress on one WebSocket, by operation id. Each operation has a signal
 * that is aborted when its client cancels it.
 */
export class ActiveOperations {
  readonly #controllers = new Map<string, AbortController>();
  readonly #trackers = new Map<string, Pick<OperationTracker, 'end'>>();
  readonly #subscriptions = new Set<string>();
  /** Resolves the promise of `drain`; null until `drain` is called. */
  #onDrained: (() => void) | null = null;

  /** True once `drain` was called. Callers must then start no further operation. */
  get isDraining(): boolean {
    return this.#onDrained !== null;
  }

  get size(): number {
    return this.#controllers.size;
  }

  get #hasOnlySubscriptions(): boolean {
    return this.#controllers.size === this.#subscriptions.size;
  }

  /** Registers an operation, and returns its cancellation signal. */
  open(id: string): AbortSignal {
    const controller = new AbortController();
    this.#controllers.set(id, controller);
    return controller.signal;
  }

  /** Attaches the tracker that measures an operation, so that the tracker is ended with the operation. */
  attachTracker(id: string, tracker: Pick<OperationTracker, 'end'>): void {
    this.#trackers.set(id, tracker);
  }

  /** Marks an operation as a subscription, for which `drain` does not wait. */
  markSubscription(id: string): void {
    this.#subscriptions.add(id);
    if (this.#hasOnlySubscriptions) this.#onDrained?.();
  }

  /** Removes an operation and ends its tracker, without aborting its signal. */
  end(id: string): void {
    this.#controllers.delete(id);
    this.#subscriptions.delete(id);
    this.#trackers.get(id)?.end();
    this.#trackers.delete(id);
    if (this.#hasOnlySubscriptions) this.#onDrained?.();
  }

  /** Resolves when every query and mutation has ended. */
  drain(): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#onDrained = resolve;
    if (this.#hasOnlySubscriptions) resolve();
    return promise;
  }

  cancel(id: string): void {
    this.#controllers.get(id)?.abort();
    this.end(id);
  }

  /** Cancels all operations. Call it when the connection has closed. */
  abortAll(): void {
    for (const id of this.#controllers.keys()) this.cancel(id);
  }
}
