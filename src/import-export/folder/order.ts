/* Orders the files of a folder so that each file comes after the files that it refers to. */

export interface Dependency<Item> {
  readonly target: Item;
  /** How bad it is if the item comes before this target. That can be unavoidable only in a cycle. */
  readonly cost: number;
}

type ListDependencies<Item> = (item: Item) => readonly Dependency<Item>[];

/**
 * Returns the items with each after its targets, and otherwise in their given order. In a cycle, the item whose open dependencies
 * cost least comes first. A dependency of an item on itself has no effect.
 */
export function orderByDependencies<Item>(
  items: readonly Item[],
  listDependencies: ListDependencies<Item>,
): readonly Item[] {
  const remaining = new Set(items);
  const listOpen: ListDependencies<Item> = (item) =>
    listDependencies(item).filter(({ target }) => target !== item && remaining.has(target));

  const ordered: Item[] = [];
  while (true) {
    const candidates = [...remaining];
    const next = candidates.find((item) => listOpen(item).length === 0) ?? breakCycle(candidates, listOpen);
    if (next === undefined) return ordered;

    ordered.push(next);
    remaining.delete(next);
  }
}

/** Chooses among the items that wait only for their own cycle. Any other item can wait until that cycle is done. */
function breakCycle<Item>(items: readonly Item[], listOpen: ListDependencies<Item>): Item | undefined {
  const reachable = new Map(items.map((item) => [item, findReachable(item, listOpen)]));
  const waitsOnlyForOwnCycle = (item: Item) =>
    [...(reachable.get(item) ?? [])].every((other) => reachable.get(other)?.has(item));
  const sumCosts = (item: Item) => listOpen(item).reduce((sum, { cost }) => sum + cost, 0);

  const [cheapest] = items.filter(waitsOnlyForOwnCycle).toSorted((a, b) => sumCosts(a) - sumCosts(b));
  return cheapest;
}

function findReachable<Item>(start: Item, listOpen: ListDependencies<Item>): ReadonlySet<Item> {
  const reached = new Set([start]);
  // A loop over a set also visits the items that it adds.
  for (const item of reached) {
    for (const { target } of listOpen(item)) reached.add(target);
  }
  return reached;
}
