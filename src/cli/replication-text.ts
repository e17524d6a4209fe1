import { formatDuration } from '../base/format-duration.js';
import { type Paint, alignColumns } from '../base/terminal.js';
import type { ReplicaSetView } from '../replicaset/view.js';
import {
  isReplicating,
  isUnknownLag,
  type ReplicationLinkStatus,
  type ReplicationStreamStatus,
} from '../tarantool/node-status.js';

/** The replication between a node and one peer, as that node reports it. */
interface ReportedLink {
  readonly nodeName: string;
  readonly link: ReplicationLinkStatus;
}

/** Returns the lines of a table with one row for each ordered pair of nodes. Broken links are marked and red. */
export function renderReplication(view: ReplicaSetView, paint: Paint): string[] {
  const links = listReportedLinks(view);
  if (links.length === 0 && view.nodes.length === 1)
    return [paint('dim', 'No replication: there is one node')];
  if (links.length === 0) return [paint('dim', 'Replication unknown: no node reports it')];

  const headings = [' ', 'node', 'peer', 'upstream (from peer)', 'downstream (to peer)', ''];
  const rows = links.map(({ nodeName, link }) => [
    isLinkHealthy(link) ? ' ' : '!',
    nodeName,
    link.peer,
    describeStream(link.upstream),
    describeStream(link.downstream),
    explainLink(link, view),
  ]);
  const [header = '', ...lines] = alignColumns([headings, ...rows]);

  const coloredLines = links.map(({ link }, index) => {
    const line = lines[index] ?? '';
    return isLinkHealthy(link) ? line : paint('red', line);
  });
  return [paint('dim', header), ...coloredLines];
}

/** Returns the links of the reachable nodes. The last status of an unreachable node is outdated. */
export function listReportedLinks({ nodes }: ReplicaSetView): readonly ReportedLink[] {
  return nodes.flatMap(({ name, reach, status }) => {
    if (reach !== 'reachable' || status === null) return [];
    return status.replication.map((link) => ({ nodeName: name, link }));
  });
}

export function isLinkHealthy({ upstream, downstream }: ReplicationLinkStatus): boolean {
  return isReplicating(upstream) && isReplicating(downstream);
}

function describeStream(stream: ReplicationStreamStatus | null): string {
  if (stream === null) return 'none';

  const { status, lagSeconds, idleSeconds } = stream;
  if (!isReplicating(stream))
    return idleSeconds === null ? status : `${status}, idle for ${formatDuration(idleSeconds)}`;
  if (lagSeconds === null || isUnknownLag(lagSeconds)) return status;
  return `${status}, lag ${formatDuration(lagSeconds)}`;
}

/** Returns Tarantool's message about the link. If the peer is down, adds a hint that the peer is the likely cause. */
function explainLink(link: ReplicationLinkStatus, { nodes }: ReplicaSetView): string {
  const message = link.upstream?.message ?? link.downstream?.message ?? '';
  const isPeerDown = nodes.some(({ name, reach }) => name === link.peer && reach === 'unreachable');
  if (isLinkHealthy(link) || !isPeerDown) return message;
  return `${message} (check ${link.peer} first)`.trimStart();
}
