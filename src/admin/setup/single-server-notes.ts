/* What `setup` tells the user about a deployment on one server. */
import { findSingleServer, hasLoopbackGateway, type Hosts, listProxyHosts } from './hosts.js';

const mebibyte = 2 ** 20;

/** The resident memory of each service beside the rows, in MiB, rounded up: see "Hosts" in docs/sizing.md. */
const overheadMiB = { node: 60, archive: 150, backup: 180, gatewayWithProxy: 350 };

interface NodeOptions {
  readonly isNodeOnLoopback: boolean;
  /** `memtx.memory`. */
  readonly memoryLimitBytes: number;
}

/** Describes the open ports, the risks and the memory of a single server. Returns no lines for any other deployment. */
export function describeSingleServer(hosts: Hosts, node: NodeOptions): readonly string[] {
  const server = findSingleServer(hosts);
  if (server === undefined) return [];

  return [
    describePorts(hosts, node),
    '',
    `One server has no failover: while ${server} is down or reboots, so is the API. Requests wait during deploy.sh restart`,
    describeDiskLoss(server, hosts.archive),
    'To grow to three hosts with the same data: see "From one server to three" in docs/operations.md',
    '',
    ...describeMemory(server, { hosts, limitMiB: Math.ceil(node.memoryLimitBytes / mebibyte) }),
  ];
}

/** Describes what a single server needs before it becomes a cluster. Returns no lines for any other run. */
export function describeGrowth(hosts: Hosts, previous: Hosts | undefined): readonly string[] {
  if (previous?.isSingleServer !== true || hosts.isSingleServer === true) return [];

  const proxies = listProxyHosts(hosts).join(', ');
  const lines = [`Nodes, gateways and metrics will listen on the network: ${firewallAdvice}`];
  if (hosts.certificate !== null) lines.push(`Each of ${proxies} needs ${hosts.certificate}`);
  lines.push(
    `After the installation, point the DNS name of the API at ${proxies}. That name must differ from the names of the hosts`,
  );
  return lines;
}

const firewallAdvice = 'set up the firewall of "Hosts and TLS" in docs/operations.md';

function describePorts(hosts: Hosts, { isNodeOnLoopback }: NodeOptions): string {
  const services: string[] = [];
  if (!isNodeOnLoopback) services.push('the node');
  if (!hasLoopbackGateway(hosts)) services.push('the gateways');
  if (services.length === 0) return 'Only the proxy listens on the network';
  return `Other hosts can connect to ${services.join(' and ')}, without encryption: ${firewallAdvice}`;
}

function describeDiskLoss(server: string, archive: string | null): string {
  const loss = `If the disk of ${server} is lost`;
  if (archive === null)
    return `${loss}, so is all data: give --archive another host, or keep backups elsewhere`;
  if (archive !== server) return `${loss}, so are the writes that have not reached ${archive}`;
  return `${loss}, so are the data and the archive: copy the archive off the host (docs/archive.md), or give --archive another host`;
}

function describeMemory(
  server: string,
  { hosts, limitMiB }: { hosts: Hosts; limitMiB: number },
): readonly string[] {
  const parts = [{ sizeMiB: limitMiB + overheadMiB.node, purpose: 'the node' }];
  if (hosts.archive === server)
    parts.push({
      sizeMiB: limitMiB + overheadMiB.archive,
      purpose: 'the archive, which has all rows in memory too',
    });
  if (hosts.gateways.includes(server))
    parts.push({ sizeMiB: overheadMiB.gatewayWithProxy, purpose: 'the gateway and the proxy' });
  parts.push({
    sizeMiB: limitMiB + overheadMiB.backup,
    purpose: 'a backup or a restore, while it runs',
  });

  const totalMiB = parts.reduce((sum, { sizeMiB }) => sum + sizeMiB, 0);
  return [
    `When the ${limitMiB} MiB of memtx.memory are full, ${server} needs about ${totalMiB} MiB (docs/sizing.md):`,
    ...parts.map(({ sizeMiB, purpose }) => `${String(sizeMiB).padStart(6)} MiB for ${purpose}`),
  ];
}
