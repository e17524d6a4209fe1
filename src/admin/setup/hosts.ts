/* The hosts of a deployment with systemd, and what runs on each of them. */
import { isIPv4 } from 'node:net';
import { isLoopbackHost } from '../../auth/loopback.js';
import { ConfigError } from '../../base/errors.js';

export interface Hosts {
  /** The host of each node, by the name of the node. */
  readonly nodes: Readonly<Record<string, string>>;
  readonly gateways: readonly string[];
  /** Empty if each host of a gateway also runs a proxy. */
  readonly proxies: readonly string[];
  /** The path of the TLS certificate on the hosts of the proxies; null for plain HTTP. */
  readonly certificate: string | null;
  /** The host of the archive; null without an archive. */
  readonly archive: string | null;
  /**
   * True if the deployment has begun with one host for the nodes, and has not grown. It runs only one node of config.yaml, and a service
   * that no other host needs listens on loopback.
   */
  readonly isSingleServer?: true | undefined;
}

/** What the command line says. An empty list or an undefined value keeps the choice of the previous run. */
export interface HostChoices {
  readonly nodes: readonly string[];
  readonly gateways: readonly string[];
  readonly proxies: readonly string[];
  readonly certificate: string | undefined;
  readonly archive: string | undefined;
}

/** The nodes of config.yaml, with deploy/overrides.yaml. */
interface DeclaredNodes {
  readonly names: readonly string[];
  readonly replicaSetCount: number;
}

/** The value of `--certificate` and `--archive` that turns the feature off. */
const none = 'none';
/** With two gateways, one serves while the other restarts. */
const defaultGatewayCount = 2;

// Names and paths go into YAML, the configuration of HAProxy, and arguments of ssh. None of these gives a meaning to the characters
// that the patterns allow.
const hostLabel = /^[a-z\d](?:[a-z\d-]{0,61}[a-z\d])?$/;
const maxHostLength = 253;
const certificatePath = /^(?:\/[\w.@+-]+)+$/;
/** Tarantool's rule for the name of an instance. */
const nodeName = /^[a-z][a-z\d_-]{0,62}$/;

/**
 * Combines the command line with the hosts of the previous run, and gives each node a host. A single host gets only one node.
 * @throws ConfigError with all problems
 */
export function decideHosts(declared: DeclaredNodes, choices: HostChoices, previous?: Hosts): Hosts {
  const previousNodes = previous?.nodes ?? {};
  const remainingHosts = declared.names.flatMap((name) => previousNodes[name] ?? []);
  const nodeHosts = chooseList(choices.nodes, remainingHosts);
  // A running cluster must not lose its quorum because a command names too few hosts.
  const wasCluster = previous !== undefined && previous.isSingleServer !== true;
  const isSingleServer = nodeHosts.length === 1 && declared.replicaSetCount === 1 && !wasCluster;
  const nodeNames = isSingleServer ? chooseOnlyNode(declared.names, previousNodes) : declared.names;
  const gateways = chooseList(choices.gateways, chooseDefaultGateways(nodeHosts, previous));
  const proxies = chooseList(choices.proxies, previous?.proxies ?? []);
  const chosenCertificate = choices.certificate ?? previous?.certificate ?? none;
  const certificate = chosenCertificate === none ? null : chosenCertificate;
  const archive = chooseArchiveHost(choices.archive?.toLowerCase(), { previous, nodeHosts });

  const problems = [
    ...checkNodes(nodeNames, nodeHosts),
    ...checkHostList('node', nodeHosts),
    ...checkHostList('gateway', gateways),
    ...checkHostList('proxy', proxies),
    ...checkHostList('archive', archive === null ? [] : [archive]),
  ];
  if (nodeHosts.length === 1 && nodeNames.length > 1) problems.push(explainSingleHostRefusal(declared));
  if (certificate !== null && !certificatePath.test(certificate))
    problems.push(
      `--certificate ${JSON.stringify(certificate)} must be an absolute path of letters, digits and _ . @ + -`,
    );
  if (problems.length > 0) throw new ConfigError('Invalid hosts', [...new Set(problems)]);

  const nodes = assignNodes(nodeNames, nodeHosts, previousNodes);
  return { nodes, gateways, proxies, certificate, archive, ...(isSingleServer && { isSingleServer }) };
}

export const loopbackAddress = '127.0.0.1';

/** Returns the host of the only node of a single server; undefined for any other deployment. */
export const findSingleServer = (hosts: Hosts): string | undefined =>
  hosts.isSingleServer === true ? Object.values(hosts.nodes)[0] : undefined;

/** True if all clients of the node are on the single server. */
export function hasLoopbackNode(hosts: Hosts): boolean {
  const clients = hosts.archive === null ? hosts.gateways : [...hosts.gateways, hosts.archive];
  return clients.every((host) => host === findSingleServer(hosts));
}

/** True if the single server has the only gateway and the only proxy. */
export const hasLoopbackGateway = (hosts: Hosts): boolean =>
  [...hosts.gateways, ...hosts.proxies].every((host) => host === findSingleServer(hosts));

export const listProxyHosts = ({ proxies, gateways }: Hosts): readonly string[] =>
  proxies.length > 0 ? proxies : gateways;

/** A systemd unit on a host. */
export interface Service {
  readonly host: string;
  readonly unit: string;
}

export function listServices(hosts: Hosts): readonly Service[] {
  return [
    ...Object.entries(hosts.nodes).map(([name, host]) => ({ host, unit: `employee-node@${name}` })),
    ...hosts.gateways.map((host) => ({ host, unit: 'employee-gateway' })),
    ...listProxyHosts(hosts).map((host) => ({ host, unit: 'employee-proxy' })),
    ...(hosts.archive === null ? [] : [{ host: hosts.archive, unit: 'employee-archive' }]),
  ];
}

/** Returns the given hosts, or else the fallback. Host names are case-insensitive. */
function chooseList(given: readonly string[], fallback: readonly string[]): readonly string[] {
  const hosts = given.length > 0 ? given : fallback;
  return hosts.map((host) => host.toLowerCase());
}

/** Returns a list of one name. The node of the previous run has the data, wherever config.yaml lists that node now. */
function chooseOnlyNode(names: readonly string[], previous: Hosts['nodes']): readonly string[] {
  const keptName = names.find((name) => Object.hasOwn(previous, name));
  return keptName === undefined ? names.slice(0, 1) : [keptName];
}

function explainSingleHostRefusal({ replicaSetCount }: DeclaredNodes): string {
  if (replicaSetCount > 1) return 'one server cannot have several shards';
  return 'a cluster shrinks by one node at a time: see docs/maintenance.md. If nothing is installed yet, delete "hosts" in deploy/setup.json';
}

/** The gateway of a single server follows the nodes, so that a grown cluster does not depend on its first host. */
function chooseDefaultGateways(nodeHosts: readonly string[], previous: Hosts | undefined): readonly string[] {
  if (previous === undefined) return nodeHosts.slice(0, defaultGatewayCount);
  if (!hasLoopbackGateway(previous)) return previous.gateways;

  // The clients know the address of the first host, so that host keeps its gateway.
  const keptHosts = previous.gateways.filter((host) => nodeHosts.includes(host));
  return [...new Set([...keptHosts, ...nodeHosts])].slice(0, defaultGatewayCount);
}

/** The default is the host of a node, because only those hosts are known to have Tarantool. */
function chooseArchiveHost(
  given: string | undefined,
  { previous, nodeHosts }: { previous: Hosts | undefined; nodeHosts: readonly string[] },
): string | null {
  if (given !== undefined) return given === none ? null : given;
  if (previous === undefined) return nodeHosts.at(-1) ?? null;

  const server = findSingleServer(previous);
  const isOnReplacedServer = previous.archive === server && !nodeHosts.includes(server);
  // The archive moves with the node, because the server may only have got another name.
  return isOnReplacedServer ? (nodeHosts[0] ?? null) : previous.archive;
}

function checkNodes(names: readonly string[], hosts: readonly string[]): readonly string[] {
  const problems = names
    .filter((name) => !nodeName.test(name))
    .map((name) => `rename the node ${JSON.stringify(name)}: use lower-case letters, digits, - and _`);
  if (hosts.length !== names.length)
    problems.push(
      `name one host for each node (${names.join(', ')}): ${names.length}, not ${hosts.length}. deploy/overrides.yaml can add or remove nodes`,
    );
  return problems;
}

function checkHostList(service: string, hosts: readonly string[]): readonly string[] {
  return hosts.flatMap((host, index) => {
    if (!isHostName(host))
      return [`${JSON.stringify(host)} is no host: use a DNS name or an IPv4 address, without user and port`];
    if (isLoopbackHost(host)) return [`other hosts cannot connect to ${host}: use its name in the network`];
    if (hosts.indexOf(host) < index) return [`${host} is named twice: a host runs at most one ${service}`];
    return [];
  });
}

function isHostName(host: string): boolean {
  const looksLikeAddress = /^[\d.]+$/.test(host);
  if (looksLikeAddress) return isIPv4(host) && host !== '0.0.0.0';
  return host.length <= maxHostLength && host.split('.').every((label) => hostLabel.test(label));
}

/** A node stays on its previous host, which has its data, in whatever order the hosts are named. The other nodes get the other hosts. */
function assignNodes(
  names: readonly string[],
  hosts: readonly string[],
  previous: Hosts['nodes'],
): Hosts['nodes'] {
  const keptHosts = names.map((name) => hosts.find((host) => host === previous[name]?.toLowerCase()));
  const freeHosts = hosts.filter((host) => !keptHosts.includes(host));
  return Object.fromEntries(names.map((name, index) => [name, keptHosts[index] ?? freeHosts.shift() ?? '']));
}
