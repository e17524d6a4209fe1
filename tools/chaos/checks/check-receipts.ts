/** Returns the acknowledged transactions whose receipt a node lacks, and the receipts that it has more than once. */
export function checkReceipts(acknowledged: readonly string[], stored: readonly string[]): readonly string[] {
  const counts = new Map<string, number>();
  for (const name of stored) counts.set(name, (counts.get(name) ?? 0) + 1);

  const lost = acknowledged.filter((name) => !counts.has(name)).map((name) => `${name} is lost`);
  const doubled = [...counts]
    .filter(([, count]) => count > 1)
    .map(([name, count]) => `${name} was applied ${count} times`);
  return [...lost, ...doubled];
}
