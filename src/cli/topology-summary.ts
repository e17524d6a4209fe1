import type { Paint } from '../base/terminal.js';
import { findSickNodes, findLeaderUnableToResign } from '../leadership/health.js';
import { capitalize } from '../records/model/names.js';
import { findUnlistedMembers } from '../replicaset/members.js';
import { explainNotWritable, type NodeView, type ReplicaSetView } from '../replicaset/view.js';
import { isLinkHealthy, listReportedLinks } from './replication-text.js';
import { describeDetours, isOrphanNode } from './topology-text.js';

/**
 * Returns the last line that the command `topology` prints for a replica set: whether it accepts writes, and what is not healthy.
 * `allNodes` are the nodes of all replica sets, which should all run the same files.
 */
export function renderSummaryLine(
  view: ReplicaSetView,
  paint: Paint,
  { allNodes = view.nodes } = {},
): string {
  const notWritableReason = explainNotWritable(view);
  if (notWritableReason !== null) return paint('red', capitalize(notWritableReason));

  const reachableCount = view.nodes.filter(isReachable).length;
  const replication = summarizeReplication(view);
  const otherProblems = listOtherProblems(view, allNodes);
  const details = [
    `leader ${view.leader}`,
    `${reachableCount} of ${view.nodes.length} nodes reachable`,
    `replication ${replication.text}`,
    ...otherProblems,
  ].join(', ');

  // A sick node responds, but reports that it cannot work properly. A sick leader normally resigns.
  const hasSickLeader = findLeaderUnableToResign(view.nodes) !== null;
  if (hasSickLeader) return paint('red', `Writes are slow or fail: ${details}`);

  const areAllReachable = reachableCount === view.nodes.length;
  const isHealthy = areAllReachable && !replication.isBroken && otherProblems.length === 0;
  return paint(isHealthy ? 'green' : 'yellow', `Writable: ${details}`);
}

/** Says whether the replication links work. The text calls the links "rows", because each is a row of the table above the summary. */
function summarizeReplication(view: ReplicaSetView): { text: string; isBroken: boolean } {
  const links = listReportedLinks(view);
  const brokenCount = links.filter(({ link }) => !isLinkHealthy(link)).length;
  if (brokenCount > 0) return { text: `broken in ${brokenCount} of ${links.length} rows`, isBroken: true };

  // With a single node, having no links is normal.
  const isUnreported = links.length === 0 && view.nodes.length > 1;
  return { text: isUnreported ? 'unknown' : 'healthy', isBroken: false };
}

/** Returns a phrase for each kind of problem other than unreachable nodes and broken replication. */
function listOtherProblems(view: ReplicaSetView, allNodes: readonly NodeView[]): readonly string[] {
  const problems: string[] = [];

  const sickNodes = findSickNodes(view.nodes).map(({ name }) => name);
  if (sickNodes.length > 0) problems.push(`sick: ${sickNodes.join(', ')}`);

  // A detour is a connection from this host to a node through another node.
  const detours = describeDetours(view);
  if (detours.length > 0) problems.push(`detour to ${detours.join(', ')}`);

  // An orphan has not yet caught up with its peers.
  const orphans = view.nodes.filter(isOrphanNode).map(({ name }) => name);
  if (orphans.length > 0) problems.push(`cannot lead yet: ${orphans.join(', ')}`);

  const unlistedMembers = findUnlistedMembers(view).map(({ id, name }) => name ?? `member ${id}`);
  if (unlistedMembers.length > 0) problems.push(`not in config.yaml: ${unlistedMembers.join(', ')}`);

  const spaceProblemCount = view.declarationProblems?.length ?? 0;
  if (spaceProblemCount > 0) problems.push(`problems of declared spaces: ${spaceProblemCount}`);

  const differences = findDifferences(allNodes);
  if (differences.length > 0) problems.push(`nodes differ in ${differences.join(' and ')}`);

  return problems;
}

/** Names what differs between the reachable nodes: the version of this package, or the spaces that their config.yaml declares. */
function findDifferences(nodes: readonly NodeView[]): readonly string[] {
  const statuses = nodes.filter(isReachable).flatMap(({ status }) => status ?? []);
  const packageVersions = new Set(statuses.map(({ packageVersion }) => packageVersion));
  const declarationHashes = new Set(statuses.map(({ declaration }) => declaration?.hash));

  const differences: string[] = [];
  if (packageVersions.size > 1) differences.push('package');
  if (declarationHashes.size > 1) differences.push('declaration');
  return differences;
}

const isReachable = ({ reach }: NodeView): boolean => reach === 'reachable';
