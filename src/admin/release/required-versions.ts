import { OperatorError } from '../../base/errors.js';
import { readPackageVersion } from '../../base/package-root.js';
import { sortDistinct } from '../../base/sort-distinct.js';
import { compareVersions } from '../../config/options/versions.js';
import { getNodeVersion } from '../../tarantool/node-features.js';
import type { NodeStatus } from '../../tarantool/node-status.js';
import type { NewerKey } from './newer-code.js';
import { listNewerKeys, type ReleasedProject } from './newer-keys.js';

/*
 * Keeps a project away from nodes and gateways that are too old for it. Such a node refuses the file. Such a gateway keeps its former
 * file and code, and would go on writing without the new constraints.
 */

export interface ObservedNode {
  readonly name: string;
  /** Null if the node is unreachable, so that its version is unknown. */
  readonly status: Pick<NodeStatus, 'packageVersion' | 'declaration'> | null;
}

/** A running node or gateway. A gateway is named by its host. */
interface Program {
  readonly name: string;
  readonly version: string;
}

/** The first version that takes releases. Its gateways report no version. */
const firstVersion = '0.5.0';

const isBefore = (a: string, b: string): boolean => compareVersions(a, b) < 0;
const listVersions = (items: readonly (Program | NewerKey)[]): readonly string[] =>
  [...new Set(items.map(({ version }) => version))].toSorted(compareVersions);

/**
 * Checks that no reachable node, and no gateway that polls such a node, is too old for the project. Returns a warning for each
 * unreachable node: an outage must not block a release.
 * @throws OperatorError
 */
export function checkVersionsKnowKeys(
  project: ReleasedProject,
  nodes: readonly ObservedNode[],
): readonly string[] {
  if (areAllUpToDate(nodes)) return [];

  const keys = listNewerKeys(project);
  const required = listVersions(keys).at(-1);
  if (required === undefined) return [];

  const isTooOld = ({ version }: Program) => isBefore(version, required);
  const olderNodes = nodes.flatMap(identifyNode).filter(isTooOld);
  const olderGateways = nodes.flatMap(listGateways).filter(isTooOld);
  const [oldest] = listVersions([...olderNodes, ...olderGateways]);
  if (oldest !== undefined) {
    const unknownKeys = keys.filter(({ version }) => isBefore(oldest, version));
    throw new OperatorError(`This project needs version ${required} on all nodes and gateways`, [
      ...unknownKeys.map(({ place }) => `${place}: version ${oldest} does not know this`),
      ...groupNames(olderNodes).map(({ version, names }) => `nodes with version ${version}: ${names}`),
      ...groupNames(olderGateways).map(
        ({ version, names }) => `gateways with version ${version} connect from ${names}`,
      ),
      'first upgrade all nodes and gateways with the former files (docs/upgrading.md), or release without these features',
    ]);
  }

  return nodes
    .filter(({ status }) => status === null)
    .map(
      ({ name }) =>
        `The version of ${name} cannot be checked while it is unreachable; this project needs ${required} or later`,
    );
}

/** True if all nodes and gateways are known to understand every key that this version does. */
function areAllUpToDate(nodes: readonly ObservedNode[]): boolean {
  const ownVersion = readPackageVersion();
  const programs = [...nodes.flatMap(identifyNode), ...nodes.flatMap(listGateways)];
  const areAllReachable = nodes.every(({ status }) => status !== null);
  return areAllReachable && !programs.some(({ version }) => isBefore(version, ownVersion));
}

function identifyNode({ name, status }: ObservedNode): readonly Program[] {
  const version = getNodeVersion(status);
  return version === null ? [] : [{ name, version }];
}

function listGateways({ status }: ObservedNode): readonly Program[] {
  const { olderGatewayHosts = [], gatewayVersions = [] } = status?.declaration ?? {};
  return [
    ...olderGatewayHosts.map((name) => ({ name, version: firstVersion })),
    ...gatewayVersions.map(({ host, version }) => ({ name: host, version })),
  ];
}

function groupNames(programs: readonly Program[]): readonly { version: string; names: string }[] {
  return listVersions(programs).map((version) => {
    const names = programs.filter((program) => program.version === version).map(({ name }) => name);
    return { version, names: sortDistinct(names).join(', ') };
  });
}
