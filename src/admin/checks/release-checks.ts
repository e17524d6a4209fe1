import { type ClusterFacts, type ReachableNode, groupBy, namesOf, reachableNodes } from './cluster-facts.js';
import { type Check, type Finding, error, ok, warning } from './findings.js';

/** A release takes less time; the alert DeclarationsDiffer waits as long. */
const releaseSeconds = 300;

const release = 'put the same config.yaml on the hosts, and run employee-gateway release';

/** Over all shards together. */
export const releaseChecks: Readonly<Record<string, Check<ClusterFacts>>> = {
  release: {
    rule: 'All nodes run one version of the package. Nodes, gateways and this `config.yaml` declare the same spaces.',
    run: (facts) => {
      const nodes = reachableNodes(facts);
      const found = [
        ...differentPackages(nodes),
        ...differentDeclarations(nodes),
        ...unreleasedFile(nodes, facts.cluster.declaration.hash),
      ];
      const status = nodes[0]?.status;
      if (found.length > 0 || status?.declaration === undefined) return found;
      return ok(`package ${status.packageVersion}, declaration ${status.declaration.hash}`);
    },
  },
};

const listOf = (groups: ReadonlyMap<string, readonly ReachableNode[]>): string =>
  [...groups].map(([value, nodes]) => `${value} on ${namesOf(nodes)}`).join('; ');

function differentPackages(nodes: readonly ReachableNode[]): readonly Finding[] {
  const versions = groupBy(nodes, ({ status }) => status.packageVersion ?? 'an older one');
  if (versions.size <= 1) return [];
  return [warning(`the packages differ: ${listOf(versions)}`, 'finish the upgrade, one node at a time')];
}

function differentDeclarations(nodes: readonly ReachableNode[]): readonly Finding[] {
  const declarations = nodes.flatMap(({ status }) => status.declaration ?? []);
  const hashes = groupBy(nodes, ({ status }) => status.declaration?.hash ?? 'none reported');
  const ofGateways = new Set(declarations.flatMap((declaration) => declaration.ofGateways));
  const isRecent = declarations.some(({ ageSeconds }) => ageSeconds < releaseSeconds);
  const report = (text: string, fix: string) =>
    isRecent ? warning(`${text} (a release can be in progress)`, fix) : error(text, fix);
  const upgrade = declarations.length < nodes.length ? 'upgrade the nodes that report none, ' : '';
  const gateways = `gateways have another declaration than their nodes: ${[...ofGateways].join(', ')}`;
  return [
    ...(hashes.size > 1 ? [report(`the declarations differ: ${listOf(hashes)}`, upgrade + release)] : []),
    ...(ofGateways.size > 0 ? [report(gateways, release)] : []),
  ];
}

function unreleasedFile(nodes: readonly ReachableNode[], hash: string): readonly Finding[] {
  const hashes = nodes.flatMap(({ status }) => status.declaration?.hash ?? []);
  if (hashes.length === 0 || hashes.includes(hash)) return [];
  return [
    warning(
      `no node has the declaration of CLUSTER_CONFIG, ${hash}`,
      `see what it changes with employee-gateway plan; then ${release}`,
    ),
  ];
}
