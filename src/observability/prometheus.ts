import { Counter, Gauge, type Registry } from 'prom-client';
import { deprecatedMetrics } from '../base/deprecated-names.js';

/** All metrics of the gateway begin with it; those without it describe the process and come from prom-client. */
export const prefix = 'employee_gateway_';

/** In seconds, from one read in a node's memory to the default REQUEST_TIMEOUT_MS. */
export const durationBuckets = [
  0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10,
];

export type Sample = readonly [value: number, labels?: Readonly<Record<string, string>>];

export interface Description {
  readonly name: string;
  readonly help: string;
  readonly labelNames?: string[];
}

/** Adds a gauge whose samples are read at each scrape, also under its deprecated name. */
export function addGauge(registry: Registry, description: Description, read: () => readonly Sample[]): void {
  registry.registerMetric(new Gauge(readAtScrape(description, read)));
  for (const [deprecated, name] of Object.entries(deprecatedMetrics)) {
    const copy = { ...description, name: deprecated, help: `Deprecated: use ${prefix}${name}` };
    if (name === description.name) addGauge(registry, copy, read);
  }
}

/** Adds a counter whose totals are read at each scrape. */
export function addCounter(
  registry: Registry,
  description: Description,
  read: () => readonly Sample[],
): void {
  registry.registerMetric(new Counter(readAtScrape(description, read)));
}

const readAtScrape = (description: Description, read: () => readonly Sample[]) => ({
  ...description,
  name: `${prefix}${description.name}`,
  registers: [],
  collect(this: Counter | Gauge) {
    this.reset();
    for (const [value, labels = {}] of read()) {
      if (this instanceof Gauge) this.set(labels, value);
      else this.inc(labels, value);
    }
  },
});

/**
 * The child of a metric for each pair of label values. prom-client finds a child by an object of labels, which takes longer
 * than counting. Children are never removed, so label values must be few.
 */
export class Children<First, Second, Child> {
  readonly #create: (first: First, second: Second) => Child;
  readonly #children = new Map<First, Map<Second, Child>>();

  constructor(create: (first: First, second: Second) => Child) {
    this.#create = create;
  }

  get(first: First, second: Second): Child {
    return this.#children.get(first)?.get(second) ?? this.#add(first, second);
  }

  #add(first: First, second: Second): Child {
    const child = this.#create(first, second);
    const siblings = this.#children.get(first) ?? new Map<Second, Child>();
    this.#children.set(first, siblings.set(second, child));
    return child;
  }
}
