import type { OperationTracker } from '../graphql/operation-tracker.js';
import type { CancelSignal } from '../replicaset/replica-set.js';

/** Aborted when the client of an HTTP request disconnects. Creating an AbortController would take 5 % of a read. */
export class ClientAbortSignal implements CancelSignal {
  readonly #listeners = new Set<() => void>();
  #aborted = false;

  get aborted(): boolean {
    return this.#aborted;
  }

  abort(): void {
    if (this.#aborted) return;
    this.#aborted = true;
    const listeners = [...this.#listeners];
    this.#listeners.clear();
    for (const listener of listeners) listener();
  }

  addEventListener(_type: 'abort', listener: () => void): void {
    if (!this.#aborted) this.#listeners.add(listener);
  }

  removeEventListener(_type: 'abort', listener: () => void): void {
    this.#listeners.delete(listener);
  }
}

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

  /** Must get every message of the client: graphql-ws reports a cancelled operation only if it is a subscription. */
  onClientMessage(text: string): void {
    if (this.#open.size === 0 || !text.includes('"complete"')) return;
    const id = idOfComplete(text);
    if (id !== null) this.cancel(id);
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

/** The operation id of a `complete` message; null for any other message, which graphql-ws checks. */
function idOfComplete(text: string): string | null {
  try {
    const message: unknown = JSON.parse(text);
    if (typeof message !== 'object' || message === null || !('type' in message) || !('id' in message))
      return null;
    return message.type === 'complete' && typeof message.id === 'string' ? message.id : null;
  } catch {
    return null;
  }
}
