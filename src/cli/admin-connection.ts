import { once } from 'node:events';
import { systemClock, timeoutSignal } from '../base/clock.js';
import type { ClusterDefinition, Login } from '../config/cluster-config.js';
import type { Configuration } from '../config/configuration.js';
import { readConfiguredPassword } from '../config/login.js';
import { readPasswordFile } from '../config/setting-files.js';
import { ConfigError, messageOf, OperatorError } from '../base/errors.js';
import { warnOfOtherProject } from '../local/locks.js';
import { silentLog } from '../observability/log.js';
import { NodeSteps, type Evaluate } from '../admin/node-steps.js';
import { waitForViews } from '../shards/observed-shards.js';
import { OpenShards } from '../shards/open-shards.js';
import { openTerminal, type Terminal } from '../base/terminal.js';
import { connect } from '../admin/checks/cluster-facts.js';
import { readCommandConfiguration } from './command-configuration.js';
import { environmentFileOf, valueOf, type Arguments } from './command.js';
import { readOrReport } from './run-command.js';

interface Connected {
  readonly configuration: Configuration;
  /** Connected as the user of the gateway. */
  readonly shards: OpenShards;
  readonly terminal: Terminal;
}

/** What a command has that acts on the nodes. */
export interface Operator extends Connected {
  readonly nodes: NodeSteps;
}

/** Healthy nodes respond in milliseconds; a frozen one is detected after a second. */
const firstViewsMs = 3_000;
/** A plan reads all rows of the spaces that change. */
const timeoutMs = 600_000;

/** Like `asGateway`, and logs in as an operator for each step. */
export const asOperator = (
  signal: AbortSignal,
  args: Arguments,
  run: (operator: Operator) => Promise<number>,
): Promise<number> =>
  asGateway(signal, args, async (connected) => {
    const { cluster } = connected.configuration;
    const login = await readOrReport(() => readOperatorLogin(cluster, args));
    if (login === null) return 2;
    const report = (text: string) => connected.terminal.say(text);
    const nodes = new NodeSteps(connected.shards, { evaluate: evaluateAs(login, cluster), signal, report });
    return run({ ...connected, nodes });
  });

/** Connects to the nodes for the time of `run`. Resolves to its exit code, or to 2 for invalid settings. */
export async function asGateway(
  signal: AbortSignal,
  args: Arguments,
  run: (connected: Connected) => Promise<number>,
): Promise<number> {
  const configuration = await readOrReport(() => readSettings(args));
  if (configuration === null) return 2;
  const { settings, cluster, login } = configuration;
  const shards = new OpenShards({ ...settings, ...login, cluster, clock: systemClock, log: silentLog });
  const terminal = openTerminal(process.stdout, process.env);
  try {
    shards.start();
    await waitForViews(
      shards,
      ({ nodes }) => nodes.every(({ reach }) => reach !== 'unknown'),
      timeoutSignal(firstViewsMs, signal),
    ).catch(() => {});
    return await run({ configuration, shards, terminal });
  } catch (cause) {
    if (!signal.aborted) throw cause;
    throw new OperatorError('Interrupted', ['the command can be repeated'], { cause });
  } finally {
    await shards.stop();
  }
}

async function readSettings(args: Arguments): Promise<Configuration> {
  const configuration = await readCommandConfiguration(environmentFileOf(args));
  const { cluster } = configuration;
  if (cluster.isPlain)
    throw new OperatorError('The nodes lack the role roles.records', [
      'this command needs it. Gateways take a changed config.yaml when they restart',
    ]);
  const [other] = await warnOfOtherProject(cluster);
  if (other !== undefined) throw new OperatorError('These nodes belong to another project', [other]);
  return configuration;
}

/** The login for commands that need more rights than a gateway has. Rejects with ConfigError. */
async function readOperatorLogin(cluster: ClusterDefinition, args: Arguments): Promise<Login> {
  const [user = 'admin', passwordFile] = ['--user', '--password-file'].map((name) => valueOf(args, name));
  const password =
    passwordFile === undefined
      ? await readConfiguredPassword(user, { cluster, environment: process.env })
      : await readPasswordFile(passwordFile);
  if (password !== null) return { user, password };
  throw new ConfigError(`No password for user ${JSON.stringify(user)}`, [
    'set the variable that config.yaml names for it, or give --password-file, and --user for another user with the role super',
  ]);
}

/** Opens a connection for each call. */
const evaluateAs =
  (login: Login, cluster: ClusterDefinition): Evaluate =>
  async (name, expression, signal) => {
    const address = cluster.nodes.find((node) => node.name === name);
    if (address === undefined) throw new Error(`There is no node ${name}`);
    const { node, failure } = await connect(address, { login, clock: systemClock });
    const ended = new AbortController();
    once(signal, 'abort', { signal: ended.signal }).then(
      () => node.stop(),
      () => {},
    );
    try {
      if (failure !== null) throw failure;
      signal.throwIfAborted();
      const reply = await node.call(
        'dostring',
        [`return {status = 'ok', text = ${expression}}`],
        systemClock.now() + timeoutMs,
      );
      return String(reply['text']);
    } catch (cause) {
      throw new OperatorError(
        `Cannot call ${name} as user ${JSON.stringify(login.user)}, who needs the role super`,
        [messageOf(cause)],
        { cause },
      );
    } finally {
      ended.abort();
      node.stop();
    }
  };
