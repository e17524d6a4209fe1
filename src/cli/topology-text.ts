import { formatDuration } from '../base/format-duration.js';
import { type Paint, alignColumns } from '../base/terminal.js';
import { findLastResignation, findSickNodes, findLeaderUnableToResign } from '../leadership/health.js';
import { explainUnlistedMembers, findMemberId, getMembership } from '../replicaset/members.js';
import {
  describeUnreachable,
  explainNotWritable,
  type NodeView,
  type ReplicaSetView,
} from '../replicaset/view.js';
import { describeObstacle, describeResignation, describeSicknessReason } from '../tarantool/health-text.js';
import { describeDeclarationProblem } from '../tarantool/node-status.js';
import { renderReplication } from './replication-text.js';

/*
 * Prints a view: the state of one replica set, as polls of its nodes have found it. A "sick" node responds, but reports that it
 * cannot work properly; a sick leader resigns if it can. A "detour" reaches a node through another node.
 */

/** The end of a version such as `2.6.0-0-g47aa4e01e`, which names the Git commit. */
const buildSuffix = /-\d+-g[0-9a-f]+$/;

/** Renders the leader, the nodes with their health, replication between each pair, and problems of the declared spaces. */
export function renderTopology(name: string, view: ReplicaSetView, paint: Paint): string {
  return [
    `${paint('bold', name)}  term ${view.term}, quorum ${describeQuorum(view)}, ${renderLeader(view, paint)}`,
    '',
    ...renderNodeTable(view, paint),
    ...explainUnlistedMembers(view).map(({ text, fix }) => paint('red', `!  ${text}: ${fix}`)),
    ...renderHealth(view, paint),
    '',
    ...renderReplication(view, paint),
    ...renderDeclarationProblems(view, paint),
  ].join('\n');
}

/** Prefers the quorum that the nodes report to the quorum that follows from config.yaml. */
function describeQuorum(view: ReplicaSetView): string {
  const { members, quorum } = getMembership(view);
  if (quorum === null) return `${view.quorum} of ${view.nodes.length}`;
  return `${quorum} of ${members.length}`;
}

function renderLeader(view: ReplicaSetView, paint: Paint): string {
  const notWritableReason = explainNotWritable(view);
  if (notWritableReason !== null) return paint('red', notWritableReason);

  const hasSickLeader = findLeaderUnableToResign(view.nodes) !== null;
  if (hasSickLeader) return paint('red', `leader ${view.leader}, writes are slow or fail`);
  return paint('green', `leader ${view.leader}, writable`);
}

function renderNodeTable(view: ReplicaSetView, paint: Paint): string[] {
  const headings = [
    ' ',
    'node',
    'uri',
    'role',
    'id',
    'term',
    'lsn',
    'version',
    'package',
    'declaration',
    'uptime',
    '',
  ];
  const rows = view.nodes.map((node) => listNodeCells(node, view));
  const [header = '', ...lines] = alignColumns([headings, ...rows]);

  const coloredLines = view.nodes.map((node, index) => {
    const line = lines[index] ?? '';
    if (node.name === view.leader) return paint('green', line);
    return node.reach === 'reachable' ? line : paint('red', line);
  });
  return [paint('dim', header), ...coloredLines];
}

function listNodeCells(node: NodeView, view: ReplicaSetView): readonly string[] {
  // The last status of an unreachable node is outdated.
  const status = node.reach === 'reachable' ? node.status : null;
  // The log sequence number is -1 before the node has joined its replica set.
  const hasLsn = status !== null && status.lsn >= 0;
  const uptimeSeconds = status?.uptimeSeconds ?? null;
  return [
    node.name === view.leader ? '*' : ' ',
    node.name,
    node.uri,
    describeRole(node, view),
    formatCell(findMemberId(node, view)),
    formatCell(status?.term),
    hasLsn ? String(status.lsn) : '-',
    formatCell(status?.version.replace(buildSuffix, '')),
    formatCell(status?.packageVersion),
    formatCell(status?.declaration?.hash),
    uptimeSeconds === null ? '-' : formatDuration(uptimeSeconds),
    node.problem ?? '',
  ];
}

function formatCell(value: string | number | undefined): string {
  return value === undefined ? '-' : String(value);
}

function describeRole(node: NodeView, view: ReplicaSetView): string {
  if (node.reach === 'unknown') return 'unknown';
  if (node.reach === 'unreachable' || node.status === null) return describeUnreachable(node);

  const { role, readOnlyReason } = node.status;
  if (role !== 'leader') return isOrphanNode(node) ? `${role}, not ready (orphan)` : role;

  const isWritableLeader = node.name === view.leader;
  if (isWritableLeader) return role;
  return readOnlyReason === null ? 'leader, not writable' : `leader, not writable (${readOnlyReason})`;
}

/** "Orphan" is Tarantool's term for a node that has not yet caught up with its peers. If elected, it would be read-only. */
export function isOrphanNode({ reach, status }: NodeView): boolean {
  return reach === 'reachable' && status?.readOnlyReason === 'orphan';
}

/** Returns a line for each sick node, for each detour, and for the last resignation of a leader. */
function renderHealth(view: ReplicaSetView, paint: Paint): string[] {
  const lines = findSickNodes(view.nodes).map(({ name, sickness }) => {
    const { reason, seconds, obstacle } = sickness;
    const text = `!  ${name} is sick: it has had ${describeSicknessReason(reason)} for ${formatDuration(seconds)}`;
    if (obstacle === null) return paint('yellow', text);
    return paint('red', `${text}, but stays the leader: ${describeObstacle(obstacle)}`);
  });

  for (const detour of describeDetours(view))
    lines.push(paint('yellow', `!  no direct connection from this host: detour to ${detour}`));

  const resignation = findLastResignation(view.nodes);
  if (resignation !== null) {
    const age = formatDuration(resignation.ageSeconds);
    lines.push(`   ${describeResignation(resignation)}, ${age} ago in term ${resignation.term}`);
  }
  return lines;
}

/** Returns a phrase for each node that this host reaches only through another node. */
export function describeDetours({ nodes }: ReplicaSetView): readonly string[] {
  const relayedNodes = nodes.filter(({ reach, via }) => reach === 'reachable' && via !== undefined);
  return relayedNodes.map(({ name, via }) => `${name} through ${via}`);
}

function renderDeclarationProblems({ declarationProblems = [] }: ReplicaSetView, paint: Paint): string[] {
  if (declarationProblems.length === 0) return [];
  const lines = declarationProblems.map((problem) =>
    paint('red', `!  ${describeDeclarationProblem(problem)}`),
  );
  return ['', paint('dim', '   problems of the spaces in config.yaml'), ...lines];
}
