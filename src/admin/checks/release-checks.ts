import { runAtOnce } from '../../base/slices.js';
import type { ClusterDefinition } from '../../config/cluster-config.js';
import { compileDeclaration } from '../../records/declaration/compile.js';
import { isSameDeclaration } from '../../records/declaration/variant.js';
import { joinItemNames } from '../../config/instances.js';
import { listOtherDeclarations } from '../../observability/other-declarations.js';
import { describeCodeVersions, listGatewayCode } from '../release/gateway-code.js';
import { type ClusterFacts, type ReachableNode, listReachableNodes } from './cluster-facts.js';
import { type DeploymentCheck, type CheckVerdict, error, ok, warning } from './findings.js';

/** The time within which a release is expected to finish, without its work on rows. The alert DeclarationsDiffer waits just as long. */
const maxReleaseSeconds = 300;

const releaseAdvice =
  'put the same config.yaml on the hosts of the gateways, and run employee-gateway release';

/** Checks that the nodes of all shards run the same code and the same declaration. A declaration is identified by its hash. */
export const releaseChecks: Readonly<Record<string, DeploymentCheck<ClusterFacts>>> = {
  release: {
    rule: 'All nodes run one version of the package. Nodes, gateways and this `config.yaml` declare the same spaces. All gateways run the same custom code.',
    run: (facts) => {
      const nodes = listReachableNodes(facts);
      const problems = [
        ...findDifferentPackages(nodes),
        ...findMissingDeclarations(nodes),
        ...findDifferentDeclarations(nodes),
        ...findDifferentCode(nodes),
        ...warnOfUnreleasedFile(nodes, facts.cluster),
      ];
      if (problems.length > 0) return problems;

      // All nodes have the same package and declaration, so the message can take them from the first node.
      const status = nodes[0]?.status;
      if (status?.declaration === undefined) return [];
      return ok(`package ${status.packageVersion}, declaration ${status.declaration.hash}`);
    },
  },
};

const describeGroups = (groups: ReadonlyMap<string, readonly ReachableNode[]>): string =>
  [...groups].map(([value, nodes]) => `${value} on ${joinItemNames(nodes)}`).join('; ');

function findDifferentPackages(nodes: readonly ReachableNode[]): readonly CheckVerdict[] {
  const nodesByVersion = Map.groupBy(nodes, ({ status }) => status.packageVersion ?? 'none reported');
  if (nodesByVersion.size <= 1) return [];
  return [
    warning(
      `the packages differ: ${describeGroups(nodesByVersion)}`,
      'finish the upgrade, one node at a time',
    ),
  ];
}

/** Only a warning for an empty cluster, which gets its declaration from the first gateway. */
function findMissingDeclarations(nodes: readonly ReachableNode[]): readonly CheckVerdict[] {
  const lacking = nodes.filter(({ status }) => status.lacksDeclaration !== undefined);
  const [first] = lacking;
  if (first?.status.lacksDeclaration === undefined) return [];
  const createFinding = first.status.schemaVersion === null ? warning : error;
  return [createFinding(`no rows are served by ${joinItemNames(lacking)}`, first.status.lacksDeclaration)];
}

function findDifferentDeclarations(nodes: readonly ReachableNode[]): readonly CheckVerdict[] {
  const declarations = nodes.flatMap(({ status }) => status.declaration ?? []);
  // Declarations differ during each release. So a difference is only a warning while some node has loaded its declaration recently.
  const mayBeReleasing = declarations.some(({ ageSeconds }) => ageSeconds < maxReleaseSeconds);
  const createFinding = (text: string, fix: string) =>
    mayBeReleasing ? warning(`${text} (a release can be in progress)`, fix) : error(text, fix);
  const findings: CheckVerdict[] = [];

  const servingNodes = nodes.filter(({ status }) => status.declaration !== undefined);
  const nodesByHash = Map.groupBy(servingNodes, ({ status }) => status.declaration?.hash ?? '');
  if (nodesByHash.size > 1) {
    findings.push(createFinding(`the declarations differ: ${describeGroups(nodesByHash)}`, releaseAdvice));
  }

  const gatewayHashes = listOtherDeclarations(declarations);
  // Gateways get the new declaration only after the nodes are prepared, however long that takes.
  const isPreparing = declarations.some((declaration) => declaration.isPreparing === true);
  if (gatewayHashes.length > 0 && isPreparing) {
    findings.push(ok('the nodes are preparing a release; gateways keep the former declaration meanwhile'));
  } else if (gatewayHashes.length > 0) {
    const text = `gateways have another declaration than their nodes: ${gatewayHashes.join(', ')}`;
    findings.push(createFinding(text, releaseAdvice));
  }
  return findings;
}

/** Only a warning, because the code also differs while gateways are replaced one at a time. */
function findDifferentCode(nodes: readonly ReachableNode[]): readonly CheckVerdict[] {
  const versions = describeCodeVersions(listGatewayCode(nodes.map(({ status }) => status)));
  if (versions.length <= 1) return [];
  return [
    warning(
      `the gateways run different custom code: ${versions.join('; ')}`,
      'put the same operations and plugins on their hosts, and run employee-gateway release',
    ),
  ];
}

/** Warns if no node runs the declaration of the local config.yaml. */
function warnOfUnreleasedFile(
  nodes: readonly ReachableNode[],
  cluster: ClusterDefinition,
): readonly CheckVerdict[] {
  const running = nodes.flatMap(({ status }) => status.declaration ?? []);
  const same = running.filter((declaration) => isSameDeclaration(declaration, cluster.declaration));
  if (running.length > 0 && same.length === 0)
    return [
      warning(
        `no node has the declaration of CLUSTER_CONFIG, ${cluster.declaration.hash}`,
        `see what it changes with employee-gateway plan; then ${releaseAdvice}`,
      ),
    ];

  const digests = same.flatMap(({ digest }) => digest ?? []);
  if (digests.length === 0 || digests.includes(runAtOnce(compileDeclaration(cluster)).summary.digest))
    return [];
  return [
    warning(
      'CLUSTER_CONFIG has other settings of roles.records, or other initial rows, than the cluster has stored',
      'run employee-gateway release',
    ),
  ];
}
