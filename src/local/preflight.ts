import { existsSync } from 'node:fs';
import { type Address, formatAddress } from '../base/address.js';
import type { ClusterDefinition } from '../config/cluster-config.js';
import type { Configuration } from '../config/configuration.js';
import type { DisposeStack } from '../base/dispose-stack.js';
import { ConfigError, OperatorError } from '../base/errors.js';
import { hasTemplate } from '../config/scopes.js';
import { findObstacle } from '../node-setup/data-directory.js';
import { tryLock } from './locks.js';
import { breaksLuaPath, nodeDirectory, ownApplication } from '../node-setup/node-command.js';
import { probePort } from './ports.js';
import type { TarantoolBinary } from '../node-setup/tarantool-binary.js';

/**
 * New, empty nodes would take the addresses of nodes that are down, or join their replica set.
 * @throws ConfigError if the configuration describes the cluster of another application
 */
export function checkOwnership(
  { cluster: { isPlain, spaces, nodes, path }, settings }: Configuration,
  backup?: string,
): void {
  const hasData =
    backup !== undefined || nodes.some(({ name }) => existsSync(nodeDirectory(settings.dataDir, name)));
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

/** @throws OperatorError if Tarantool would misread a path */
export function checkPaths(dataDir: string, { engine }: TarantoolBinary): void {
  if (breaksLuaPath(ownApplication))
    throw new OperatorError(`Lua cannot load modules from ${ownApplication}`, [
      'rename the folder that has "?" or ";" in its name',
    ]);
  if (engine === 'tarantool3' && hasTemplate(dataDir))
    throw new OperatorError(`Tarantool takes the {{ }} in ${dataDir} for a variable`, [
      'rename the folder, or set DATA_DIR to another one',
    ]);
}

export interface Plan {
  readonly cluster: ClusterDefinition;
  readonly dataDir: string;
  readonly tarantool: TarantoolBinary;
  /** Where the gateway will listen; null when the nodes are started alone. */
  readonly gateway: Address | null;
  /** Gets the locks of the addresses. */
  readonly releases: DisposeStack;
}

/** Checks ports and data directories before anything starts. Rejects with OperatorError, which lists all problems. */
export async function checkPlan(plan: Plan): Promise<void> {
  const { cluster, dataDir, tarantool, gateway } = plan;
  const findings = await Promise.all([
    gateway === null ? null : checkGatewayPort(gateway),
    ...cluster.nodes.flatMap(({ name, listen }) =>
      listen.map((address) => checkNodePort(name, address, plan)),
    ),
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

/** Does not advise `serve` for a port that is in use: the nodes there can have the data of another project. */
async function checkNodePort(name: string, address: Address, plan: Plan): Promise<string | null> {
  const place = formatAddress(address);
  const first = plan.cluster.nodes.find(({ listen }) => listen.map(formatAddress).includes(place));
  if (first?.name !== name)
    return `${first?.name} and ${name} both listen on ${place}: start runs all nodes on this machine, so each needs its own port`;
  const otherNode = `another Tarantool has ${place}, the address of ${name}: stop it, or change this port in ${plan.cluster.path}`;
  // The port of another project's node is free while that node starts, or is down.
  if (!(await tryLock(place, plan))) return otherNode;
  const state = await probePort(address);
  if (state.kind === 'free') return null;
  if (state.kind === 'impossible') {
    return `${name} cannot listen on ${place} (${state.reason}): start runs all nodes of CLUSTER_CONFIG on this machine; for nodes on other machines use employee-gateway serve`;
  }
  return state.byTarantool
    ? otherNode
    : `the address ${place} of ${name} is in use: stop the other process, or change the address in CLUSTER_CONFIG`;
}
