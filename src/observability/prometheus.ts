import { Counter, Gauge, type Registry } from 'prom-client';

/** The prefix of all metrics of the gateway. Metrics without this prefix describe the process and come from prom-client. */
export const metricPrefix = 'employee_gateway_';

/** The buckets of duration histograms, in seconds: from one read in a node's memory to the default REQUEST_TIMEOUT_MS. */
export const durationBuckets = [
  0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10,
];

/** The current value of one series of a metric. */
export interface MetricSample {
  readonly value: number;
  readonly labels?: Readonly<Record<string, string>>;
}

export interface MetricDescription {
  /** The name without the prefix. */
  readonly name: string;
  /** Also the description in docs/metrics.md. */
  readonly help: string;
  readonly labelNames?: string[];
}

/** Adds a gauge whose samples are read at each scrape. */
export function addGauge(
  registry: Registry,
  description: MetricDescription,
  read: () => readonly MetricSample[],
): void {
  registry.registerMetric(new Gauge(buildMetricConfig(description, read)));
}

/** Adds a counter whose totals are read at each scrape. */
export function addCounter(
  registry: Registry,
  description: MetricDescription,
  read: () => readonly MetricSample[],
): void {
  registry.registerMetric(new Counter(buildMetricConfig(description, read)));
}

/** Returns the options of a metric for prom-client. At each scrape, `collect` replaces all series with the result of `read`. */
const buildMetricConfig = (description: MetricDescription, read: () => readonly MetricSample[]) => ({
  ...description,
  name: `${metricPrefix}${description.name}`,
  // Without this, prom-client would also add the metric to its global registry.
  registers: [],
  collect(this: Counter | Gauge) {
    this.reset();
    for (const { value, labels = {} } of read()) {
      // A counter has no `set`, but after the reset `inc` has the same effect.
      if (this instanceof Gauge) this.set(labels, value);
      else this.inc(labels, value);
    }
  },
});

/**
 * Caches the series of a metric (a "child" in prom-client) for each pair of label values. In prom-client, looking up a series by
 * its labels takes longer than updating the series. Series are never removed, so label values must be few.
 */
export class SeriesCache<FirstLabel, SecondLabel, Series> {
  readonly #createSeries: (first: FirstLabel, second: SecondLabel) => Series;
  readonly #byFirstLabel = new Map<FirstLabel, Map<SecondLabel, Series>>();

  constructor(createSeries: (first: FirstLabel, second: SecondLabel) => Series) {
    this.#createSeries = createSeries;
  }

  /** Returns the series with these label values, and creates it on first use. */
  get(first: FirstLabel, second: SecondLabel): Series {
    return this.#byFirstLabel.get(first)?.get(second) ?? this.#add(first, second);
  }

  #add(first: FirstLabel, second: SecondLabel): Series {
    const series = this.#createSeries(first, second);
    this.#byFirstLabel.getOrInsertComputed(first, () => new Map()).set(second, series);
    return series;
  }
}
