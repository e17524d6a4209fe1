import { type Hosts, listProxyHosts, listServices } from './hosts.js';
import { type GeneratedFile, readShippedFile } from './project-files.js';

const copiedFiles = [
  'deploy.sh',
  'node-data.sh',
  'find-secrets.sh',
  'install.sh',
  'rsync-filter',
  'employee-node@.service',
  'employee-gateway.service',
  'employee-proxy.service',
  'employee-archive.service',
];

const httpPort = 8080;

const toleranceOfUnknownNames = `  # HAProxy also starts while the name of a gateway does not resolve.
  default-server init-addr libc,none
`;

interface ServiceOptions {
  readonly gatewayPort: number;
  /** True if the data of a node is not where deploy.sh looks for it. */
  readonly hasOwnDirectories: boolean;
}

/** Builds the units, the scripts, the list of services and the configuration of the proxy. */
export async function buildSystemdFiles(
  hosts: Hosts,
  options: ServiceOptions,
): Promise<readonly GeneratedFile[]> {
  const copies = await Promise.all(copiedFiles.map((name) => readShippedFile(`deploy/systemd/${name}`)));
  return [...copies, buildServiceList(hosts, options), await buildProxyConfig(hosts, options.gatewayPort)];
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
  if (hosts.archive !== null && Object.values(hosts.nodes).includes(hosts.archive))
    lines.push(
      `The archive shares ${hosts.archive} with a node, and would be lost with it: give --archive another host`,
    );

  for (const { host, unit } of previous === undefined ? [] : listServices(previous)) {
    if (unitsByHost.get(host)?.includes(unit) !== true)
      lines.push(`${host} no longer has ${unit}. Stop it there: systemctl disable --now ${unit}`);
  }
  return lines;
}

function buildServiceList(hosts: Hosts, { gatewayPort, hasOwnDirectories }: ServiceOptions): GeneratedFile {
  const lines = listServices(hosts).map(({ host, unit }) => {
    if (unit === 'employee-gateway') return `${host} ${unit} ${gatewayPort}`;
    if (unit.startsWith('employee-node@') && hasOwnDirectories) return `${host} ${unit} own-directories`;
    return `${host} ${unit}`;
  });
  const header =
    '# Written by `employee-gateway setup` for deploy.sh: a host, a unit, and the port of a gateway.';
  return { path: 'deploy/systemd/services', text: `${[header, ...lines].join('\n')}\n` };
}

/** Adapts the configuration for Compose, so that all platforms have the same timeouts and health checks. */
async function buildProxyConfig(hosts: Hosts, gatewayPort: number): Promise<GeneratedFile> {
  const { text: composeText } = await readShippedFile('deploy/compose/haproxy.cfg');
  const bind =
    hosts.certificate === null ? `:${httpPort}` : `:443 ssl crt ${hosts.certificate} alpn h2,http/1.1`;
  const servers = hosts.gateways.map((host) => `  server ${host} ${host}:${gatewayPort}\n`);
  const header = '# The proxy in front of the gateways. Written by `employee-gateway setup`.\n';

  const text = composeText
    .replace(/^(?:#.*\n)+global\n/, `${header}global\n  user haproxy\n  group haproxy\n`)
    // HAProxy's own resolver does not read /etc/hosts. Without that resolver, the system resolves the names at each start and reload.
    .replace(/^(?:#.*\n)*resolvers dns\n(?:.+\n)+\n/m, '')
    .replace(/^(?: +#.*\n)* +default-server resolvers .*\n/m, toleranceOfUnknownNames)
    .replace(/^ +bind .*$/m, () => `  bind ${bind}`)
    .replace(/(?:^ +server .*\n)+/m, () => servers.join(''));
  return { path: 'deploy/systemd/haproxy.cfg', text };
}
