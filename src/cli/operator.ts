import { once } from 'node:events';
import { systemClock } from '../clock.js';
import type { ClusterDefinition, Login } from '../config/cluster-config.js';
import { readPasswordFile } from '../config/setting-files.js';
import { ConfigError, messageOf, OperatorError } from '../errors.js';
import type { Evaluate } from '../release/node-steps.js';
import { connect } from './checks/cluster-facts.js';

export interface OperatorArguments {
  readonly user?: string | undefined;
  readonly passwordFile?: string | undefined;
}

/** A plan reads all rows of the spaces that change. */
const timeoutMs = 600_000;

/** The login for commands that need more rights than a gateway has. Rejects with ConfigError. */
export async function readOperatorLogin(
  cluster: ClusterDefinition,
  { user = 'admin', passwordFile }: OperatorArguments,
): Promise<Login> {
  const password =
    passwordFile === undefined ? cluster.users.get(user) : await readPasswordFile(passwordFile);
  if (password != null) return { user, password };
  throw new ConfigError(`No password for user ${JSON.stringify(user)}`, [
    'give --password-file, and --user for another user with the role super',
  ]);
}

/** Opens a connection for each call. */
export const evaluateAs =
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
