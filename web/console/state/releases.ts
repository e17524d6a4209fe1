import type { NodeState } from '../graphql/operations.js';

type Fact = 'packageVersion' | 'declarationHash';

/** The names of the reachable nodes whose value is not the most common one. Pure. */
export function deviatingNodes(nodes: readonly NodeState[], fact: Fact): readonly string[] {
  const reachable = nodes.filter((node) => node.reachable);
  const countOf = (one: NodeState) => reachable.filter((node) => node[fact] === one[fact]).length;
  const [usual] = reachable.toSorted((a, b) => countOf(b) - countOf(a));
  return reachable.filter((node) => node[fact] !== usual?.[fact]).map(({ name }) => name);
}
