import { type Exposure, restrictProxy } from './exposure.js';
import { hasLoopbackGateway, type Hosts, listProxyHosts, listServices } from './hosts.js';
import { type GeneratedFile, readShippedFile } from './project-files.js';
import { buildProxyConfig, httpPort } from './proxy-config.js';

const copiedFiles = [
  'deploy.sh',
  'node-data.sh',
  'single-server.sh',
  'find-secrets.sh',
  'install.sh',
  'require-versions.sh',
  'rsync-filter',
  'employee-node@.service',
  'employee-gateway.service',
  'employee-proxy.service',
  'employee-archive.service',
];

interface ServiceOptions {
  readonly gatewayPort: number;
  readonly exposure: Exposure | undefined;
  /** True if the data of a node is not where deploy.sh looks for it. */
  readonly hasOwnDirectories: boolean;
  readonly isNodeOnLoopback: boolean;
}

/** Builds the units, the scripts, the list of services and the configuration of the proxy. */
export async function buildSystemdFiles(
  hosts: Hosts,
  options: ServiceOptions,
): Promise<readonly GeneratedFile[]> {
  const copies = await Promise.all(copiedFiles.map((name) => readShippedFile(`deploy/systemd/${name}`)));
  const proxyConfig = await buildProxyConfig(hosts, options.gatewayPort);
  return [...copies, buildServiceList(hosts, options), restrictProxy(proxyConfig, options.exposure)];
}

/** Describes for the user what runs where, and what `setup` has left out. */
export function describeHosts(hosts: Hosts, previous: Hosts | undefined): readonly string[] {
  const services = listServices(hosts);
  const unitsByHost = new Map<string, readonly string[]>();
  for (const { host, unit } of services) unitsByHost.set(host, [...(unitsByHost.get(host) ?? []), unit]);
  const width = Math.max(...services.map(({ host }) => host.length));
  const lines = [...unitsByHost].map(([host, units]) => `${host.padEnd(width)}  ${units.join(', ')}`);

  const urls = listProxyHosts(hosts).map((host) =>
    hosts.certificate === null ? `http://${host}:${httpPort}/graphql` : `https://${host}/graphql`,
  );
  lines.push(`API: ${urls.join(', ')}`);
  if (hosts.certificate === null)
    lines.push('The proxy has no TLS: give --certificate, or put your own TLS in front');
  const sharesHost = hosts.archive !== null && Object.values(hosts.nodes).includes(hosts.archive);
  // A single server has its own warning.
  if (sharesHost && hosts.isSingleServer !== true)
    lines.push(
      `The archive shares ${hosts.archive} with a node, and would be lost with it: give --archive another host`,
    );

  for (const { host, unit } of previous === undefined ? [] : listServices(previous)) {
    if (unitsByHost.get(host)?.includes(unit) !== true)
      lines.push(
        `${host} no longer has ${unit}. Unless the host was only renamed, stop it there: systemctl disable --now ${unit}`,
      );
  }
  return lines;
}

function buildServiceList(hosts: Hosts, options: ServiceOptions): GeneratedFile {
  const lines = listServices(hosts).map(({ host, unit }) => {
    const words = [host, unit];
    if (unit === 'employee-gateway') {
      words.push(String(options.gatewayPort));
      if (hasLoopbackGateway(hosts)) words.push('loopback');
    } else if (unit.startsWith('employee-node@')) {
      if (options.isNodeOnLoopback) words.push('loopback');
      if (options.hasOwnDirectories) words.push('own-directories');
    }
    return words.join(' ');
  });
  const header =
    '# Written by `employee-gateway setup` for deploy.sh: a host, a unit, and the port of a gateway.';
  return { path: 'deploy/systemd/services', text: `${[header, ...lines].join('\n')}\n` };
}
