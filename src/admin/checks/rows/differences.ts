/*
 * Finds the differences in what the nodes had at one position of the log. It does not decide which node is right: a lost row can
 * spread to the majority, by joins and by replication between followers.
 */
import type { ByNode } from './compared-nodes.js';
import type { RowList } from './comparison-calls.js';

/** The nodes that have the same value. */
export interface NodeGroup<Value> {
  readonly value: Value;
  readonly nodes: readonly string[];
}

/** Returns the smallest group first. */
export function groupNodes<Value>(values: ByNode<Value>): readonly NodeGroup<Value>[] {
  const groups = Map.groupBy([...values.keys()].toSorted(), (node) => values.get(node));
  return [...new Set(values.values())]
    .map((value) => ({ value, nodes: groups.get(value) ?? [] }))
    .toSorted((one, other) => one.nodes.length - other.nodes.length);
}

export interface RowDifference {
  readonly key: string;
  /** Says which nodes lack the row, or have other values, such as `missing on instance002`. */
  readonly kind: string;
}

/** Compares the lists of one range. A list that is cut says nothing about the keys that it lacks. */
export function findRowDifferences(lists: ByNode<RowList>): readonly RowDifference[] {
  const keys = new Set([...lists.values()].flatMap(({ checksums }) => [...checksums.keys()]));
  return [...keys].flatMap((key) => {
    const knowing = [...lists].filter(([, list]) => list.checksums.has(key) || !list.isCut);
    const checksums = new Map(knowing.map(([node, list]) => [node, list.checksums.get(key)]));
    return describeKinds(groupNodes(checksums)).map((kind) => ({ key, kind }));
  });
}

/** Takes the checksums of one row, which are undefined on the nodes that lack it. */
function describeKinds(groups: readonly NodeGroup<string | undefined>[]): readonly string[] {
  const lacking = groups.find(({ value }) => value === undefined);
  const versions = groups.filter((group) => group !== lacking).map(({ nodes }) => nodes.join(', '));
  return [
    ...(lacking === undefined ? [] : [`missing on ${lacking.nodes.join(', ')}`]),
    ...(versions.length > 1 ? [`other values on ${versions.join(' than on ')}`] : []),
  ];
}
