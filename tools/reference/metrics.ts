/* The tables of docs/metrics.md, from the metrics that a gateway registers. */
import { Registry } from 'prom-client';
import { z } from 'zod';
import { systemClock } from '../../src/base/clock.js';
import { createMetrics, type MetricsSource } from '../../src/observability/metrics.js';
import { metricPrefix } from '../../src/observability/prometheus.js';
import { listAsCode, type Parts, renderTable } from './markdown.js';

/** The types of prom-client omit the labels of a registered metric. */
const metricSchema = z.object({ type: z.string(), labelNames: z.array(z.string()), help: z.string() });
type Metric = z.output<typeof metricSchema>;

/** Only a sharded cluster has all metrics. */
const emptyShardedCluster: MetricsSource = {
  attach: () => () => {},
  readBuckets: () => ({ shards: [], missing: new Set(), duplicated: new Set(), toMove: 0 }),
};

/** Returns the current metrics of the gateway, sorted by their names without the prefix. */
function collectMetrics(): Record<string, Metric> {
  const registry = new Registry();
  createMetrics(emptyShardedCluster, {
    registry,
    clock: systemClock,
    logOutput: { dropped: 0 },
    errorCodes: [],
  });
  const ownMetrics = registry.getMetricsAsArray().filter(({ name }) => name.startsWith(metricPrefix));

  const metrics: Record<string, Metric> = {};
  for (const metric of ownMetrics.toSorted((a, b) => a.name.localeCompare(b.name, 'en'))) {
    const name = metric.name.slice(metricPrefix.length);
    metrics[name] = metricSchema.parse(metric);
  }
  return metrics;
}

/** The page states once what holds for most metrics: the type that a name implies, and the label `shard`. */
function describeMetric({ type, labelNames, help }: Metric, name: string): readonly string[] {
  const impliedType = name.endsWith('_total') ? 'counter' : 'gauge';
  const typeNote = type === impliedType ? '' : ` A ${type}.`;
  return [listAsCode(labelNames.filter((label) => label !== 'shard')), `${help}.${typeNote}`];
}

export function renderMetrics(): Parts {
  return {
    metrics: renderTable(['Metric', 'Labels', 'Shows'], collectMetrics(), describeMetric),
  };
}
