import { Counter, Histogram, type Registry } from 'prom-client';
import { getQueueLength, observeQueues, queuePurposes } from '../base/queues.js';
import { addGauge, durationBuckets, metricPrefix } from './prometheus.js';

/** A request can wait for the CPU longer than the default REQUEST_TIMEOUT_MS. */
const waitBuckets = [...durationBuckets, 20];

/** Measures the queues in which requests wait. Returns a function that stops measuring. */
export function addQueueMetrics(registry: Registry): () => void {
  const names = Object.keys(queuePurposes);
  addGauge(registry, { name: 'queue_length', help: 'Requests that wait now', labelNames: ['queue'] }, () =>
    names.map((queue) => ({ value: getQueueLength(queue), labels: { queue } })),
  );
  const waits = new Histogram({
    name: `${metricPrefix}queue_wait_seconds`,
    help: 'Time in a queue, also of requests that have failed there',
    labelNames: ['queue'],
    buckets: waitBuckets,
    registers: [registry],
  });
  const refusals = new Counter({
    name: `${metricPrefix}queue_refusals_total`,
    help: 'Requests that a queue has refused with OVERLOADED',
    labelNames: ['queue'],
    registers: [registry],
  });

  // Otherwise an alert on an increase would miss the first refusals.
  for (const queue of names) refusals.inc({ queue }, 0);
  const waitsByQueue = new Map(names.map((queue) => [queue, waits.labels({ queue })]));
  return observeQueues({
    waited: (queue, durationMs) => waitsByQueue.get(queue)?.observe(durationMs / 1_000),
    refused: (queue) => refusals.inc({ queue }),
  });
}
