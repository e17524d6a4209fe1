import type { Outcome } from '../../testkit/history.js';

/** One increment of a counter. `ok` has the new value. */
export interface Increment {
  readonly counter: string;
  readonly outcome: Outcome;
}

/** Each acknowledged increment counts once, one of unknown outcome at most once, any other never. Returns the violations. */
export function checkCounters(
  increments: readonly Increment[],
  /** Final value of each counter, by node. */
  found: ReadonlyMap<string, ReadonlyMap<string, number>>,
): readonly string[] {
  const counters = new Set(increments.map(({ counter }) => counter));
  return [...counters].flatMap((counter) => {
    const own = increments.filter((increment) => increment.counter === counter);
    const reached = own.flatMap(({ outcome }) => (outcome.kind === 'ok' ? [outcome.value] : []));
    const seen = new Set<number | null>();
    const repeated = reached.filter((value) => seen.size === seen.add(value).size);
    const unknown = own.filter(({ outcome }) => outcome.kind === 'unknown').length;
    const wrong = [...found].flatMap(([node, values]) => {
      const value = values.get(counter) ?? 0;
      return value >= reached.length && value <= reached.length + unknown
        ? []
        : [
            `${counter} is ${value} on ${node}, after ${reached.length} acknowledged increments and ${unknown} of unknown outcome`,
          ];
    });
    return [...wrong, ...repeated.map((value) => `two increments of ${counter} returned ${value}`)];
  });
}
