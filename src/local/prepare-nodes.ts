import { dirname } from 'node:path';
import type { Address } from '../base/address.js';
import { parseClusterConfig, readConfigText } from '../config/cluster-config.js';
import type { Configuration } from '../config/configuration.js';
import type { DisposeStack } from '../base/dispose-stack.js';
import { OperatorError } from '../base/errors.js';
import type { Terminal } from '../base/terminal.js';
import { appliedConfigIn, writeAppliedConfig } from './applied-config.js';
import { checkDataAccess, createNodeDirectories } from '../node-setup/data-directory.js';
import { LocalNodes } from './local-nodes.js';
import { lockDirectory } from './locks.js';
import { breaksLuaPath, nodeCommand } from '../node-setup/node-command.js';
import { findParentDeathWrapper, noParentDeathSignal } from './parent-death-signal.js';
import { checkPaths, checkPlan } from './preflight.js';
import type { TarantoolBinary } from '../node-setup/tarantool-binary.js';
import { checkVshard, validatesWithVshard } from '../node-setup/vshard.js';

/** What is going to run: the nodes of a configuration, and the gateway at an address, unless that is null. */
export interface NodePlan {
  readonly configuration: Configuration;
  readonly gateway: Address | null;
}

interface PrepareDeps {
  readonly tarantool: TarantoolBinary;
  readonly terminal: Terminal;
  readonly releases: DisposeStack;
}

/**
 * Checks that the nodes can start, and locks their data directory and addresses until `releases` are released. Starts nothing. Rejects with
 * OperatorError.
 */
export async function prepareNodes(
  { configuration, gateway }: NodePlan,
  { tarantool, terminal, releases }: PrepareDeps,
): Promise<LocalNodes> {
  const { cluster, settings } = configuration;
  const { dataDir } = settings;
  const names = cluster.nodes.map(({ name }) => name);
  checkPaths(dataDir, tarantool);
  await createNodeDirectories(dataDir, names);
  await lockDirectory(dataDir, { cluster, releases });
  await checkDataAccess(dataDir, names);
  await checkPlan({ cluster, dataDir, tarantool, gateway, releases });
  const wrapper = await findParentDeathWrapper();
  if (wrapper === noParentDeathSignal)
    terminal.say(
      'setpriv (util-linux) is missing: after a SIGKILL of this process, the nodes continue to run',
    );
  const text = configuration.configText ?? (await readConfigText(cluster.path));
  const place = await placeConfig({ configuration, gateway }, text);
  if (breaksLuaPath(place.project ?? ''))
    terminal.say(`The nodes cannot load Lua modules from ${place.project}: its path has "?" or ";"`);
  const commands = names.map((name) => nodeCommand(tarantool, { ...place, name }, process.env));
  const needsVshard = cluster.bucketCount !== null || validatesWithVshard(tarantool, text);
  if (needsVshard && commands[0] !== undefined) await checkVshard(tarantool, { ...place, ...commands[0] });
  return new LocalNodes(commands, wrapper);
}

/**
 * Adds nodes that are new in config.yaml, without starting them. Resolves to the names of all its nodes. Rejects with
 * OperatorError.
 */
export async function addNewNodes(
  nodes: LocalNodes,
  { plan, tarantool }: { plan: NodePlan; tarantool: TarantoolBinary },
): Promise<readonly string[]> {
  const { path, bucketCount } = plan.configuration.cluster;
  const text = await readConfigText(path);
  const cluster = parseClusterConfig(path, text);
  if (cluster.bucketCount !== bucketCount)
    throw new OperatorError(`The sharding has changed in ${path}`, ['stop, and start again']);
  const names = cluster.nodes.map(({ name }) => name);
  const added = names.filter((name) => !nodes.names.includes(name));
  if (added.length === 0) return names;
  const place = await placeConfig(plan, text);
  await createNodeDirectories(place.dataDir, added);
  for (const name of added) nodes.add(nodeCommand(tarantool, { ...place, name }, process.env));
  return names;
}

/** Without a gateway nothing is reloaded, and the nodes read config.yaml itself. */
async function placeConfig({ configuration: { cluster, settings }, gateway }: NodePlan, text: string) {
  const { dataDir } = settings;
  if (gateway === null) return { configPath: cluster.path, dataDir };
  await writeAppliedConfig(dataDir, text);
  return { configPath: appliedConfigIn(dataDir), dataDir, project: dirname(cluster.path) };
}
