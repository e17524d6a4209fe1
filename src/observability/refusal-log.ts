import type { Logger } from 'pino';
import { getQueueLength, observeQueues, queuePurposes, type QueueName } from '../base/queues.js';

/** A surge refuses thousands of requests in a second, so one line counts the refusals of a queue within this time. */
const intervalMs = 1_000;

/** Logs the requests that queues refuse. Returns a function that stops logging. */
export function logRefusals(logger: Logger): () => void {
  const counts = new Map<QueueName, number>();

  function writeLine(queue: QueueName): void {
    const details = { queue, refused: counts.get(queue), waiting: getQueueLength(queue) };
    counts.delete(queue);
    logger.warn(details, `Refused requests with OVERLOADED: too many wait for ${queuePurposes[queue]}`);
  }

  return observeQueues({
    refused(queue) {
      const count = counts.get(queue) ?? 0;
      counts.set(queue, count + 1);
      if (count === 0) setTimeout(() => writeLine(queue), intervalMs).unref();
    },
  });
}
