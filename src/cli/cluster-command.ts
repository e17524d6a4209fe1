/* The common beginning of the commands that act on running nodes: read the settings, connect, and find the operator's login. */

import {
  ClusterConnection,
  type ClusterConnectionOptions,
  hasPolledAllNodes,
} from '../admin/cluster-connection.js';
import { NodeSteps } from '../admin/node-steps.js';
import { ConfigError, OperatorError } from '../base/errors.js';
import { openTerminal, type Terminal } from '../base/terminal.js';
import type { ClusterDefinition, Login } from '../config/cluster-config.js';
import type { Configuration } from '../config/configuration.js';
import { readConfiguredPassword } from '../config/login.js';
import { readPasswordFile } from '../config/setting-files.js';
import { findOtherProjectWarnings } from '../local/locks.js';
import { describeTooOldNodes } from '../replicaset/view.js';
import { listAllNodes } from '../shards/observed-shards.js';
import type { CommandArguments } from './command-arguments.js';
import { readCommandConfiguration } from './command-configuration.js';
import { defaultOperatorUser } from './command.js';
import { warnOfUnreadTargets } from './environment-file.js';
import { exitCodes } from './exit-codes.js';
import { readOrReport } from './run-command.js';

interface SessionOptions extends ClusterConnectionOptions {
  readonly signal: AbortSignal;
}

interface ClusterSession {
  readonly connection: ClusterConnection;
  readonly terminal: Terminal;
}

export interface OperatorSession extends ClusterSession {
  /** Runs administrative steps on the nodes as an operator: a Tarantool user with the role `super`. */
  readonly nodes: NodeSteps;
  readonly login: Login;
}

/** Healthy nodes respond in milliseconds; a frozen node is detected after a second. */
const firstPollsTimeoutMs = 3_000;

/** Runs `command` while connected to the nodes. Resolves to the exit code. */
export async function runOnCluster(
  args: CommandArguments,
  { signal, ...connectionOptions }: SessionOptions,
  command: (session: ClusterSession) => Promise<number>,
): Promise<number> {
  const configuration = await readOrReport(() => readCheckedConfiguration(args));
  if (configuration === null) return exitCodes.invalidUsage;

  const connection = new ClusterConnection(configuration, connectionOptions);
  const terminal = openTerminal(process.stdout, process.env);
  return connection.runConnected(async () => {
    try {
      await connection.waitUntil(hasPolledAllNodes, { timeoutMs: firstPollsTimeoutMs, signal });
      const tooOld = describeTooOldNodes(listAllNodes(connection.shards));
      if (tooOld.length > 0) throw new OperatorError('The nodes are too old for this command', tooOld);
      return await command({ connection, terminal });
    } catch (cause) {
      if (!signal.aborted) throw cause;
      throw new OperatorError('Interrupted', ['the command can be repeated'], { cause });
    }
  });
}

/** Like `runOnCluster`, for a command that also needs the login of an operator. */
export function runAsOperator(
  args: CommandArguments,
  options: SessionOptions,
  command: (session: OperatorSession) => Promise<number>,
): Promise<number> {
  return runOnCluster(args, options, async ({ connection, terminal }) => {
    const login = await readOrReport(() => readOperatorLogin(connection.configuration.cluster, args));
    if (login === null) return exitCodes.invalidUsage;

    const nodes = new NodeSteps(connection.shards, {
      evaluate: connection.createEvaluator(login),
      signal: options.signal,
      report: (text) => terminal.say(text),
    });
    return command({ connection, terminal, nodes, login });
  });
}

/** Rejects with OperatorError if the nodes do not run the gateway's Lua role, or if another project has started them. */
async function readCheckedConfiguration(args: CommandArguments): Promise<Configuration> {
  const configuration = await readCommandConfiguration(args.environmentFile, {
    toleratesPermissionMistakes: true,
  });
  await warnOfUnreadTargets(args.environmentFile, ['CLUSTER_CONFIG']);
  const { cluster } = configuration;
  if (cluster.isSelectOnly)
    throw new OperatorError('The nodes lack the role roles.records', [
      'this command does not work in select-only mode. Gateways load a changed config.yaml when they restart',
    ]);

  const [warning] = await findOtherProjectWarnings(cluster);
  if (warning !== undefined) throw new OperatorError('These nodes belong to another project', [warning]);
  return configuration;
}

/** Rejects with ConfigError if there is no password. */
async function readOperatorLogin(cluster: ClusterDefinition, args: CommandArguments): Promise<Login> {
  const user = args.getValue('--user') ?? defaultOperatorUser;
  const passwordFile = args.getValue('--password-file');
  const password =
    passwordFile === undefined
      ? await readConfiguredPassword(user, { cluster, environment: process.env })
      : await readPasswordFile(passwordFile);
  if (password !== null) return { user, password };

  throw new ConfigError(`No password for user ${JSON.stringify(user)}`, [
    'set the variable that config.yaml names for it, or give --password-file, and --user for another user with the role super',
  ]);
}
