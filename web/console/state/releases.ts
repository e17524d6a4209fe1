import type { NodeState } from '../graphql/operations.js';

/** The properties that should be equal on all nodes: the version of the software, and the hash of the declared schema. */
type ReleaseProperty = 'packageVersion' | 'declarationHash';

/** Returns the names of the reachable nodes whose value of a property differs from the most common value. */
export function findDeviatingNodes(
  nodes: readonly NodeState[],
  property: ReleaseProperty,
): readonly string[] {
  const reachableNodes = nodes.filter((node) => node.reachable);
  const values = reachableNodes.map((node) => node[property]);

  const countOccurrences = (value: string | null) => values.filter((other) => other === value).length;
  const [mostCommonValue] = values.toSorted((a, b) => countOccurrences(b) - countOccurrences(a));

  return reachableNodes.filter((node) => node[property] !== mostCommonValue).map(({ name }) => name);
}
