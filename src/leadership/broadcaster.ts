/** Receives the values that were published since its last call, oldest first. The list is never empty. */
export type BroadcastListener<T> = (values: readonly T[]) => void;

/** Adds a listener, and returns a function that removes the listener. */
export type SubscribeToBroadcast<T> = (listener: BroadcastListener<T>) => () => void;

export interface BroadcasterOptions<T> {
  /** Starts to publish values, and returns a function that stops it. The source runs only while there are listeners. */
  readonly source: (publish: (value: T) => void) => () => void;
  /** How many values are kept for listeners that were not notified yet; older values are dropped. */
  readonly maxPending: number;
}

/**
 * The number of listeners that are notified in one event-loop iteration. With their socket writes, they delay other
 * requests by about 5 ms.
 */
const listenersPerIteration = 100;

interface Subscription<T> {
  readonly listener: BroadcastListener<T>;
  /** The total number of published values when the listener was added or last notified. */
  seenCount: number;
}

/**
 * Distributes the values of one source to many listeners. The listeners are notified in batches: the first batch immediately, and each
 * further batch in a later event-loop iteration, so that requests are served in between. If another value is published before a
 * listener's batch, the listener gets both values in one call, and can send them together. Every listener gets the values in order.
 */
export function createBroadcaster<T>({ source, maxPending }: BroadcasterOptions<T>): SubscribeToBroadcast<T> {
  const subscriptions = new Set<Subscription<T>>();
  /** The subscriptions that have not received the newest value, with the longest waiting first. */
  const notificationQueue = new Set<Subscription<T>>();
  let pendingValues: readonly T[] = [];
  let publishedCount = 0;
  let isNotifying = false;
  let stopSource: (() => void) | null = null;

  function publish(value: T): void {
    pendingValues = [...pendingValues, value].slice(-maxPending);
    publishedCount += 1;
    for (const subscription of subscriptions) notificationQueue.add(subscription);

    if (isNotifying) return;
    isNotifying = true;
    notifyNextBatch();
  }

  function notifyNextBatch(): void {
    let notifiedCount = 0;
    for (const subscription of notificationQueue) {
      notificationQueue.delete(subscription);
      deliverMissedValues(subscription);
      notifiedCount += 1;
      if (notifiedCount === listenersPerIteration) break;
    }

    isNotifying = notificationQueue.size > 0;
    if (isNotifying) setImmediate(notifyNextBatch);
    else pendingValues = [];
  }

  function deliverMissedValues(subscription: Subscription<T>): void {
    const missedCount = publishedCount - subscription.seenCount;
    subscription.seenCount = publishedCount;
    subscription.listener(pendingValues.slice(-missedCount));
  }

  function unsubscribe(subscription: Subscription<T>): void {
    subscriptions.delete(subscription);
    notificationQueue.delete(subscription);
    if (subscriptions.size > 0) return;

    stopSource?.();
    stopSource = null;
  }

  return (listener) => {
    const subscription = { listener, seenCount: publishedCount };
    subscriptions.add(subscription);
    stopSource ??= source(publish);
    return () => unsubscribe(subscription);
  };
}
