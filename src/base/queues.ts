/*
 * Measures the queues in which the requests of this process wait. docs/decisions/0037-overload.md explains each queue. The names are
 * public: they are in metrics, logs and errors.
 */

/** What the members of each queue wait for, in the order in which a request meets the queues. */
export const queuePurposes = {
  cpu: "the gateway's CPU",
  introspection: 'other introspection queries',
  turns: 'other calls that use the same rows',
  code_reads: 'earlier reads of the same custom code',
  reads: "their share of a node's time",
  scans: 'other expensive reads',
  buckets: 'a bucket that moves to another shard',
  node: 'a node',
  writes: 'the leader to commit earlier writes',
  live: 'other runs of live queries',
  changes: 'other subscribers to get their changes',
  release: 'other subscriptions to move to a new schema',
} as const;

export type QueueName = keyof typeof queuePurposes;

export interface QueueObserver {
  /** A wait has ended, whether in success or not. */
  readonly waited?: (queue: QueueName, durationMs: number) => void;
  /** A request has failed with OVERLOADED. */
  readonly refused?: (queue: QueueName) => void;
}

const observers = new Set<QueueObserver>();
const lengths = new Map<string, number>();

/** Returns a function that removes the observer, which must not throw. */
export function observeQueues(observer: QueueObserver): () => void {
  observers.add(observer);
  return () => observers.delete(observer);
}

/** Returns the number of members of all queues with this name, for example of all shards. */
export const getQueueLength = (queue: string): number => lengths.get(queue) ?? 0;

/** Notes that a wait begins. Returns a function that must be called once, when the wait ends. */
export function noteWait(queue: QueueName): () => void {
  const startedAt = performance.now();
  lengths.set(queue, getQueueLength(queue) + 1);
  return () => {
    lengths.set(queue, getQueueLength(queue) - 1);
    const durationMs = performance.now() - startedAt;
    for (const observer of observers) observer.waited?.(queue, durationMs);
  };
}

export function noteRefusal(queue: QueueName): void {
  for (const observer of observers) observer.refused?.(queue);
}

/** Returns the message of the error OVERLOADED. */
export const describeOverload = (queue: QueueName): string =>
  `The request queue "${queue}" is overloaded: too many requests wait for ${queuePurposes[queue]}; this attempt was not applied`;
