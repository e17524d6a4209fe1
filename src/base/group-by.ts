/** Groups values by a key, in the order of their first appearance. Node.js 20 lacks `Map.groupBy`. */
export function groupBy<Value, Key>(
  values: readonly Value[],
  getKey: (value: Value) => Key,
): ReadonlyMap<Key, readonly Value[]> {
  const groups = new Map<Key, Value[]>();
  for (const value of values) {
    const key = getKey(value);
    const group = groups.get(key) ?? [];
    group.push(value);
    groups.set(key, group);
  }
  return groups;
}
