import { dirname } from 'node:path';
import type { Address } from '../base/address.js';
import { parseClusterConfig, readConfigText } from '../config/cluster-config.js';
import type { Configuration } from '../config/configuration.js';
import { assertSafeOptions } from '../config/options/unsafe-options.js';
import { OperatorError } from '../base/errors.js';
import type { Terminal } from '../base/terminal.js';
import { getAppliedConfigPath, writeAppliedConfig } from './applied-config.js';
import { checkDataAccess, createNodeDirectories } from '../node-setup/data-directory.js';
import { LocalNodes } from './local-nodes.js';
import { lockDirectory } from './locks.js';
import { breaksLuaPath, buildNodeCommand } from '../node-setup/node-command.js';
import { findParentDeathWrapper, noParentDeathSignal } from './parent-death-signal.js';
import { checkPaths, checkStartAndLockPorts } from './preflight.js';
import type { TarantoolBinary } from '../node-setup/tarantool-binary.js';
import { checkVshard, validatesWithVshard } from '../node-setup/vshard.js';

/** What is going to run: the Tarantool nodes of a configuration, and optionally the gateway. */
export interface NodePlan {
  readonly configuration: Configuration;
  /** The address on which the gateway will listen; null if the nodes run alone. */
  readonly gateway: Address | null;
}

interface PrepareOptions {
  readonly tarantool: TarantoolBinary;
  readonly terminal: Terminal;
  /** The cleanup steps, to which the release of each lock is added. */
  readonly releases: AsyncDisposableStack;
}

/**
 * Checks that the nodes can start, and locks their data directory and addresses. Resolves to the nodes, which are not started yet.
 * Rejects with OperatorError.
 */
export async function prepareNodes(
  { configuration, gateway }: NodePlan,
  { tarantool, terminal, releases }: PrepareOptions,
): Promise<LocalNodes> {
  const { cluster, settings } = configuration;
  const { dataDir } = settings;
  const names = cluster.nodes.map(({ name }) => name);

  checkPaths(dataDir, tarantool);
  await createNodeDirectories(dataDir, names);
  await lockDirectory(dataDir, { cluster, releases });
  await checkDataAccess(dataDir, names);
  await checkStartAndLockPorts({ cluster, dataDir, tarantool, gateway, releases });

  const parentDeathWrapper = await findParentDeathWrapper();
  if (parentDeathWrapper === noParentDeathSignal)
    terminal.say(
      'setpriv (util-linux) is missing: after a SIGKILL of this process, the nodes continue to run',
    );

  // `configText` is set only for a test gateway, whose configuration is generated and differs from the file.
  const configText = configuration.configText ?? (await readConfigText(cluster.path));
  const paths = await provideConfigToNodes({ configuration, gateway }, configText);
  if (paths.project !== undefined && breaksLuaPath(paths.project)) {
    terminal.say(`The nodes cannot load Lua modules from ${paths.project}: its path has "?" or ";"`);
  }
  const environment = buildEnvironment(gateway);
  const commands = names.map((name) => buildNodeCommand(tarantool, { ...paths, name }, environment));

  // vshard is Tarantool's sharding module. Newer versions of Tarantool also load it just to validate `sharding` options.
  const isSharded = cluster.bucketCount !== null;
  const needsVshard = isSharded || validatesWithVshard(tarantool, configText);
  // All nodes find their modules in the same way, so checking the first node is enough.
  const [firstCommand] = commands;
  if (needsVshard && firstCommand !== undefined) {
    await checkVshard(tarantool, { ...firstCommand, project: paths.project });
  }

  return new LocalNodes(commands, parentDeathWrapper);
}

/**
 * Adds nodes that are new in config.yaml, without starting them. Resolves to the names of all nodes in the file. Rejects with
 * OperatorError.
 */
export async function addNewNodes(
  nodes: LocalNodes,
  { plan, tarantool }: { plan: NodePlan; tarantool: TarantoolBinary },
): Promise<readonly string[]> {
  const { path, bucketCount } = plan.configuration.cluster;
  const text = await readConfigText(path);
  const cluster = parseClusterConfig(path, text);
  assertSafeOptions(cluster);
  if (cluster.bucketCount !== bucketCount)
    throw new OperatorError(`The sharding has changed in ${path}`, ['stop, and start again']);

  const names = cluster.nodes.map(({ name }) => name);
  const newNames = names.filter((name) => !nodes.names.includes(name));
  if (newNames.length === 0) return names;

  const paths = await provideConfigToNodes(plan, text);
  await createNodeDirectories(paths.dataDir, newNames);
  const environment = buildEnvironment(plan.gateway);
  for (const name of newNames) nodes.add(buildNodeCommand(tarantool, { ...paths, name }, environment));
  return names;
}

/** Under `start`, the timestamps in rows follow a step of the clock at once: replicaset/trusted_clock.lua. */
const buildEnvironment = (gateway: NodePlan['gateway']): NodeJS.ProcessEnv =>
  gateway === null ? process.env : { ...process.env, RECORDS_STAMPS_FOLLOW_HOST: 'true' };

interface NodePaths {
  /** The configuration file that the nodes read. */
  readonly configPath: string;
  readonly dataDir: string;
  /** The folder of the original config.yaml, with the project's Lua modules. Present only if `configPath` is a copy. */
  readonly project?: string;
}

/**
 * Resolves to the paths with which the nodes start. With a gateway, config.yaml is edited and reloaded while the nodes run. So the nodes
 * get a copy, with which they can restart while the original has a mistake. Without a gateway nothing is reloaded, and the nodes read
 * config.yaml itself.
 */
async function provideConfigToNodes({ configuration, gateway }: NodePlan, text: string): Promise<NodePaths> {
  const { cluster, settings } = configuration;
  const { dataDir } = settings;
  if (gateway === null) return { configPath: cluster.path, dataDir };
  await writeAppliedConfig(dataDir, text);
  return { configPath: getAppliedConfigPath(dataDir), dataDir, project: dirname(cluster.path) };
}
