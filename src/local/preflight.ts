/* The checks that run before `employee-gateway start` starts Tarantool nodes on this machine. */
import { existsSync } from 'node:fs';
import { type Address, formatAddress } from '../base/address.js';
import type { ClusterDefinition } from '../config/cluster-config.js';
import type { Configuration } from '../config/configuration.js';
import { ConfigError, OperatorError } from '../base/errors.js';
import { hasTemplate } from '../config/scopes.js';
import { findDataDirectoryProblem } from '../node-setup/data-directory.js';
import { tryLock } from './locks.js';
import { breaksLuaPath, getNodeDirectory, bundledApplicationDir } from '../node-setup/node-command.js';
import { probePort } from './ports.js';
import type { TarantoolBinary } from '../node-setup/tarantool-binary.js';

/**
 * Refuses to start nodes for a cluster that runs elsewhere: new, empty nodes would take the addresses of its nodes that are down,
 * or join their replica set. `backupFolder` is given if the nodes will get their data from a backup.
 * @throws ConfigError if the configuration describes the cluster of another application
 */
export function checkClusterIsLocal({ cluster, settings }: Configuration, backupFolder?: string): void {
  const createError = (reason: string) =>
    new ConfigError(`${cluster.path} describes a cluster that runs elsewhere`, [
      `${reason}. Run employee-gateway serve, which starts no nodes`,
    ]);

  // In select-only mode, the nodes belong to another application.
  if (cluster.isSelectOnly) throw createError('its roles lack roles.records');

  // `isExisting` marks a space that another application has created. Nodes that start without data would not have that space.
  const usesExistingSpaces = cluster.spaces.some(({ isExisting }) => isExisting);
  const hasData =
    backupFolder !== undefined ||
    cluster.nodes.some(({ name }) => existsSync(getNodeDirectory(settings.dataDir, name)));
  if (usesExistingSpaces && !hasData) {
    throw createError(`it has existing spaces, and its nodes have no data in ${settings.dataDir}`);
  }
}

/**
 * Compares the login of the gateway with the users in config.yaml, which local nodes create.
 * @throws ConfigError if the nodes would reject the login
 */
export function checkLogin({ cluster, login }: Configuration): void {
  const configuredPassword = cluster.users.get(login.user);
  // Null means that the nodes read the password from elsewhere, so it cannot be compared. Undefined means an unknown user.
  if (configuredPassword === null || configuredPassword === login.password) return;

  const knownUsers = [...cluster.users.keys()].join(', ');
  const problem =
    configuredPassword === undefined
      ? `it is not in ${cluster.path}: set TARANTOOL_USER to one of ${knownUsers}`
      : `TARANTOOL_PASSWORD differs from the password in ${cluster.path}: unset TARANTOOL_PASSWORD, or change it there`;
  throw new ConfigError(`The nodes would reject user ${JSON.stringify(login.user)}`, [problem]);
}

/** @throws OperatorError if Tarantool would misread a path */
export function checkPaths(dataDir: string, { engine }: TarantoolBinary): void {
  if (breaksLuaPath(bundledApplicationDir))
    throw new OperatorError(`Lua cannot load modules from ${bundledApplicationDir}`, [
      'rename the folder that has "?" or ";" in its name',
    ]);
  if (engine === 'tarantool3' && hasTemplate(dataDir))
    throw new OperatorError(`Tarantool takes the {{ }} in ${dataDir} for a variable`, [
      'rename the folder, or set DATA_DIR to another one',
    ]);
}

interface StartPlan {
  readonly cluster: ClusterDefinition;
  readonly dataDir: string;
  readonly tarantool: TarantoolBinary;
  /** Where the gateway will listen; null when the nodes are started alone. */
  readonly gateway: Address | null;
  /** The cleanup steps, to which the release of each address lock is added. */
  readonly releases: AsyncDisposableStack;
}

/** Checks ports and data directories, and locks the addresses of the nodes. Rejects with OperatorError, which lists all problems. */
export async function checkStartAndLockPorts(plan: StartPlan): Promise<void> {
  const { cluster, dataDir, tarantool, gateway } = plan;
  const gatewayCheck = gateway === null ? null : checkGatewayPort(gateway);
  const portChecks = cluster.nodes.flatMap(({ name, listen }) =>
    listen.map((address) => lockAndCheckNodePort(name, address, plan)),
  );
  const directoryChecks = cluster.nodes.map(({ name }) =>
    findDataDirectoryProblem(getNodeDirectory(dataDir, name), tarantool),
  );

  const results = await Promise.all([gatewayCheck, ...portChecks, ...directoryChecks]);
  const problems = results.filter((problem) => problem !== null);
  if (problems.length > 0) throw new OperatorError('Cannot start', problems);
}

/** Resolves to the reason why the gateway cannot listen on the address, or to null if it can. */
async function checkGatewayPort(address: Address): Promise<string | null> {
  // With port 0, the system picks a free port.
  if (address.port === 0) return null;

  const state = await probePort(address);
  const addressText = formatAddress(address);
  if (state.kind === 'free') return null;
  return state.kind === 'taken'
    ? `the address ${addressText} of the gateway is in use: stop the other process, or set PORT to a free port`
    : `the gateway cannot listen on ${addressText} (${state.reason}): set HOST to an address of this machine, and PORT to a port that you are allowed to use`;
}

/**
 * Locks the address of a node. Resolves to the reason why the node cannot listen there, or to null if it can. For a port in use,
 * the message does not suggest connecting with `employee-gateway serve`: the nodes there can have the data of another project.
 */
async function lockAndCheckNodePort(name: string, address: Address, plan: StartPlan): Promise<string | null> {
  const addressText = formatAddress(address);
  const firstListener = plan.cluster.nodes.find(({ listen }) =>
    listen.map(formatAddress).includes(addressText),
  );
  const isUsedByEarlierNode = firstListener?.name !== name;
  if (isUsedByEarlierNode)
    return `${firstListener?.name} and ${name} both listen on ${addressText}: start runs all nodes on this machine, so each needs its own port`;

  const otherTarantoolProblem = `another Tarantool has ${addressText}, the address of ${name}: stop it, or change this port in ${plan.cluster.path}`;
  // Probing the port is not enough, because the port of another project's node is free while that node starts or is down. That project
  // holds the lock on the address the whole time.
  const isLockAcquired = await tryLock(addressText, plan);
  if (!isLockAcquired) return otherTarantoolProblem;

  const state = await probePort(address);
  if (state.kind === 'free') return null;
  if (state.kind === 'impossible') {
    return `${name} cannot listen on ${addressText} (${state.reason}): start runs all nodes of CLUSTER_CONFIG on this machine; for nodes on other machines use employee-gateway serve`;
  }
  return state.byTarantool
    ? otherTarantoolProblem
    : `the address ${addressText} of ${name} is in use: stop the other process, or change the address in CLUSTER_CONFIG`;
}
