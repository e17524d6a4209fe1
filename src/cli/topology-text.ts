import { formatDuration } from '../base/format-duration.js';
import { findLastResignation, findSickNodes, findStayingLeader } from '../leadership/health.js';
import {
  explainUnlistedMembers,
  memberIdOf,
  membershipOf,
  unlistedMembersOf,
} from '../replicaset/members.js';
import {
  describeUnreachable,
  explainNotWritable,
  type NodeView,
  type ReplicaSetView,
} from '../replicaset/view.js';
import { describeObstacle, describeResignation, describeSicknessReason } from '../tarantool/health-text.js';
import {
  describeDeclarationProblem,
  type ReplicationLink,
  type ReplicationStream,
} from '../tarantool/node-status.js';
import { type Paint, alignColumns } from '../base/terminal.js';

/** The leader, the nodes with their health, replication between each pair, and problems of the declared spaces. */
export function renderTopology(name: string, view: ReplicaSetView, paint: Paint): string {
  const leader = renderLeader(view, paint);
  const { members, quorum } = membershipOf(view);
  const majority =
    quorum === null ? `${view.quorum} of ${view.nodes.length}` : `${quorum} of ${members.length}`;
  return [
    `${paint('bold', name)}  term ${view.term}, quorum ${majority}, ${leader}`,
    '',
    ...renderNodes(view, paint),
    ...explainUnlistedMembers(view).map(({ text, fix }) => paint('red', `!  ${text}: ${fix}`)),
    ...renderHealth(view, paint),
    '',
    ...renderReplication(view, paint),
    ...renderDeclarationProblems(view, paint),
  ].join('\n');
}

function renderLeader(view: ReplicaSetView, paint: Paint): string {
  const reason = explainNotWritable(view);
  if (reason !== null) return paint('red', reason);
  if (findStayingLeader(view.nodes) !== null)
    return paint('red', `leader ${view.leader}, writes are slow or fail`);
  return paint('green', `leader ${view.leader}, writable`);
}

/** One line: whether writes are possible, and what is not healthy. `allNodes` are those of all shards. */
export function renderSummaryLine(
  view: ReplicaSetView,
  paint: Paint,
  { allNodes = view.nodes } = {},
): string {
  const reason = explainNotWritable(view);
  if (reason !== null) return paint('red', `${reason.charAt(0).toUpperCase()}${reason.slice(1)}`);
  const reachable = view.nodes.filter(({ reach }) => reach === 'reachable').length;
  const links = linksOf(view);
  const broken = links.filter(({ link }) => !isHealthy(link)).length;
  const orphans = view.nodes.filter(isOrphan).map((node) => node.name);
  const { declarationProblems: { length: problems } = [] } = view;
  const differences = differencesOf(allNodes);
  const unlisted = unlistedMembersOf(view).map(({ id, name }) => name ?? `member ${id}`);
  const sick = findSickNodes(view.nodes).map(({ name }) => name);
  const detours = describeDetours(view);
  const allHealthy =
    sick.length === 0 &&
    detours.length === 0 &&
    reachable === view.nodes.length &&
    broken === 0 &&
    orphans.length === 0 &&
    unlisted.length === 0 &&
    problems === 0 &&
    differences.length === 0;
  const isHeldUp = findStayingLeader(view.nodes) !== null;
  const color = allHealthy ? 'green' : 'yellow';
  return paint(
    isHeldUp ? 'red' : color,
    `${isHeldUp ? 'Writes are slow or fail' : 'Writable'}: leader ${view.leader}, ${reachable} of ${view.nodes.length} nodes reachable, ` +
      (broken === 0
        ? `replication ${links.length === 0 && reachable > 1 ? 'unknown' : 'healthy'}`
        : `replication broken in ${broken} of ${links.length} rows`) +
      (sick.length === 0 ? '' : `, sick: ${sick.join(', ')}`) +
      (detours.length === 0 ? '' : `, detour to ${detours.join(', ')}`) +
      (orphans.length === 0 ? '' : `, cannot lead yet: ${orphans.join(', ')}`) +
      (unlisted.length === 0 ? '' : `, not in config.yaml: ${unlisted.join(', ')}`) +
      (problems === 0 ? '' : `, problems of declared spaces: ${problems}`) +
      (differences.length === 0 ? '' : `, nodes differ in ${differences.join(' and ')}`),
  );
}

function differencesOf(nodes: readonly NodeView[]): readonly string[] {
  const statuses = nodes.flatMap(({ reach, status }) => (reach === 'reachable' ? (status ?? []) : []));
  return Object.entries({
    package: statuses.map(({ packageVersion }) => packageVersion),
    declaration: statuses.map(({ declaration }) => declaration?.hash),
  }).flatMap(([name, values]) => (new Set(values).size > 1 ? name : []));
}

function renderNodes(view: ReplicaSetView, paint: Paint): string[] {
  const rows = view.nodes.map((node) => {
    const status = node.reach === 'reachable' ? node.status : null;
    return [
      node.name === view.leader ? '*' : ' ',
      node.name,
      node.uri,
      describeRole(node, view),
      orDash(memberIdOf(node, view)),
      orDash(status?.term),
      status === null || status.lsn < 0 ? '-' : String(status.lsn),
      orDash(status?.version.replace(/-\d+-g[0-9a-f]+$/, '')),
      orDash(status?.packageVersion),
      orDash(status?.declaration?.hash),
      status?.uptimeSeconds == null ? '-' : formatDuration(status.uptimeSeconds),
      node.problem ?? '',
    ];
  });
  const [header = '', ...lines] = alignColumns([
    [' ', 'node', 'uri', 'role', 'id', 'term', 'lsn', 'version', 'package', 'declaration', 'uptime', ''],
    ...rows,
  ]);
  return [
    paint('dim', header),
    ...lines.map((line, index) => {
      const node = view.nodes[index];
      if (node?.name === view.leader) return paint('green', line);
      return node?.reach === 'reachable' ? line : paint('red', line);
    }),
  ];
}

/** A line for each sick node, for each detour, and for the last resignation. */
function renderHealth(view: ReplicaSetView, paint: Paint): string[] {
  const lines = findSickNodes(view.nodes).map(({ name, sickness: { reason, seconds, obstacle } }) => {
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

function describeDetours({ nodes }: ReplicaSetView): readonly string[] {
  return nodes.flatMap(({ name, reach, via }) =>
    reach === 'reachable' && via !== undefined ? `${name} through ${via}` : [],
  );
}

function describeRole(node: NodeView, view: ReplicaSetView): string {
  if (node.reach === 'unknown') return 'unknown';
  if (node.reach === 'unreachable' || node.status === null) return describeUnreachable(node);
  const { role, readOnlyReason } = node.status;
  if (role !== 'leader' && isOrphan(node)) return `${role}, not ready (orphan)`;
  if (role !== 'leader' || node.name === view.leader) return role;
  return `leader, not writable${readOnlyReason === null ? '' : ` (${readOnlyReason})`}`;
}

/** Tarantool's term for a node that has not yet caught up with the others. If elected, it would be read-only. */
const isOrphan = ({ reach, status }: NodeView): boolean =>
  reach === 'reachable' && status?.readOnlyReason === 'orphan';

function linksOf({
  nodes,
}: ReplicaSetView): readonly { readonly node: string; readonly link: ReplicationLink }[] {
  return nodes.flatMap((node) =>
    node.reach === 'reachable' && node.status !== null
      ? node.status.replication.map((link) => ({ node: node.name, link }))
      : [],
  );
}

/** One row for each ordered pair, as the node in the first column reports it. */
function renderReplication(view: ReplicaSetView, paint: Paint): string[] {
  const links = linksOf(view);
  if (links.length === 0) return [paint('dim', 'Replication unknown: no node reports it')];
  const [header = '', ...lines] = alignColumns([
    [' ', 'node', 'peer', 'upstream (from peer)', 'downstream (to peer)', ''],
    ...links.map(({ node, link }) => [
      isHealthy(link) ? ' ' : '!',
      node,
      link.peer,
      describeStream(link.upstream),
      describeStream(link.downstream),
      explainLink(link, view),
    ]),
  ]);
  return [
    paint('dim', header),
    ...lines.map((line, index) => {
      const link = links[index]?.link;
      return link === undefined || isHealthy(link) ? line : paint('red', line);
    }),
  ];
}

/** A link to a failed peer is no fault of the node that reports it. */
function explainLink(link: ReplicationLink, { nodes }: ReplicaSetView): string {
  const message = link.upstream?.message ?? link.downstream?.message ?? '';
  const isPeerDown =
    !isHealthy(link) && nodes.some(({ name, reach }) => name === link.peer && reach === 'unreachable');
  return isPeerDown ? `${message} (check ${link.peer} first)`.trimStart() : message;
}

function renderDeclarationProblems({ declarationProblems = [] }: ReplicaSetView, paint: Paint): string[] {
  if (declarationProblems.length === 0) return [];
  const lines = declarationProblems.map((problem) =>
    paint('red', `!  ${describeDeclarationProblem(problem)}`),
  );
  return ['', paint('dim', '   problems of the spaces in config.yaml'), ...lines];
}

const isHealthy = ({ upstream, downstream }: ReplicationLink): boolean =>
  [upstream, downstream].every((stream) => stream?.status === 'follow' || stream?.status === 'sync');

function describeStream(stream: ReplicationStream | null): string {
  if (stream === null) return 'none';
  const { status, lagSeconds, idleSeconds } = stream;
  if (status === 'follow' || status === 'sync') {
    return lagSeconds === null ? status : `${status}, lag ${formatDuration(lagSeconds)}`;
  }
  return idleSeconds === null ? status : `${status}, idle for ${formatDuration(idleSeconds)}`;
}

const orDash = (value: string | number | undefined): string => (value === undefined ? '-' : String(value));
