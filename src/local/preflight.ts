import { existsSync } from 'node:fs';
import { type Address, formatAddress } from '../address.js';
import type { ClusterDefinition } from '../config/cluster-config.js';
import type { Configuration } from '../config/configuration.js';
import { ConfigError, OperatorError } from '../errors.js';
import { findObstacle } from './data-directory.js';
import { nodeDirectory } from './node-command.js';
import { probePort } from './ports.js';
import type { TarantoolBinary } from './tarantool-binary.js';

/**
 * New, empty nodes would take the addresses of nodes that are down, or join their replica set.
 * @throws ConfigError if the configuration describes the cluster of another application
 */
export function checkOwnership({ cluster: { isPlain, spaces, nodes, path }, settings }: Configuration): void {
  const hasData = nodes.some(({ name }) => existsSync(nodeDirectory(settings.dataDir, name)));
  const isAdopted = spaces.some(({ isExisting }) => isExisting) && !hasData;
  if (!isPlain && !isAdopted) return;
  const reason = isPlain
    ? 'its roles lack roles.records'
    : `it has existing spaces, and its nodes have no data in ${settings.dataDir}`;
  throw new ConfigError(`${path} describes a cluster that runs elsewhere`, [
    `${reason}. Run employee-gateway serve, which starts no nodes`,
  ]);
}

/**
 * Nodes on this machine get their users from the same configuration as the gateway.
 * @throws ConfigError if they would reject its login
 */
export function checkLogin({ cluster, login }: Configuration): void {
  const configured = cluster.users.get(login.user);
  // Null: the nodes read the password from elsewhere.
  if (configured === null || configured === login.password) return;
  const problem =
    configured === undefined
      ? `it is not in ${cluster.path}: set TARANTOOL_USER to one of ${[...cluster.users.keys()].join(', ')}`
      : `TARANTOOL_PASSWORD differs from the password in ${cluster.path}: unset TARANTOOL_PASSWORD, or change it there`;
  throw new ConfigError(`The nodes would reject user ${JSON.stringify(login.user)}`, [problem]);
}

export interface Plan {
  readonly cluster: ClusterDefinition;
  readonly dataDir: string;
  readonly tarantool: TarantoolBinary;
  /** Where the gateway will listen; null when the nodes are started alone. */
  readonly gateway: Address | null;
}

/** Checks ports and data directories before anything starts. Rejects with OperatorError, which lists all problems. */
export async function checkPlan({ cluster, dataDir, tarantool, gateway }: Plan): Promise<void> {
  const findings = await Promise.all([
    gateway === null ? null : checkGatewayPort(gateway),
    ...cluster.nodes.flatMap(({ name, listen }) => listen.map((address) => checkNodePort(name, address))),
    ...cluster.nodes.map(({ name }) => findObstacle(nodeDirectory(dataDir, name), tarantool)),
  ]);
  const problems = findings.filter((finding) => finding !== null);
  if (problems.length > 0) throw new OperatorError('Cannot start', problems);
}

async function checkGatewayPort(address: Address): Promise<string | null> {
  if (address.port === 0) return null;
  const state = await probePort(address);
  const place = formatAddress(address);
  if (state.kind === 'free') return null;
  return state.kind === 'taken'
    ? `the address ${place} of the gateway is in use: stop the other process, or set PORT to a free port`
    : `the gateway cannot listen on ${place} (${state.reason}): set HOST to an address of this machine, and PORT to a port that you are allowed to use`;
}

async function checkNodePort(name: string, address: Address): Promise<string | null> {
  const state = await probePort(address);
  const place = formatAddress(address);
  if (state.kind === 'free') return null;
  if (state.kind === 'impossible') {
    return `${name} cannot listen on ${place} (${state.reason}): start runs all nodes of CLUSTER_CONFIG on this machine; for nodes on other machines use employee-gateway serve`;
  }
  return state.byTarantool
    ? `a Tarantool already listens on ${place}, the address of ${name}: stop it, or connect to it with employee-gateway serve`
    : `the address ${place} of ${name} is in use: stop the other process, or change the address in CLUSTER_CONFIG`;
}
