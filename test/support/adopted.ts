import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { bundledProgram } from '../../tools/testkit/bundled-program.js';
import { Launched } from './processes/launched.js';

/** Resolves to the config.yaml and the report. */
export const adopt = (ports: readonly number[], { user, password }: { user: string; password: string }) =>
  promisify(execFile)(
    process.execPath,
    [bundledProgram, 'adopt', '--user', user, ...ports.map((port) => `127.0.0.1:${port}`)],
    {
      env: { TARANTOOL_PASSWORD: password },
    },
  );

/** Starts a command. */
export const launch = (args: readonly string[], environment: NodeJS.ProcessEnv): Launched =>
  new Launched([process.execPath, bundledProgram, ...args], environment);

/** Runs a command to its end. */
export async function run(args: readonly string[], environment: NodeJS.ProcessEnv) {
  const command = launch(args, environment);
  return { code: await command.exit(), output: command.output };
}

/** Accepts the proposed relations that have an index. */
export const withRelations = (config: string): string =>
  config.replace(/ \} # (references: \w+)$/gm, ', $1 }');

/** Resolves to the whole response. */
export async function ask({ url }: { url: string }, query: string) {
  const response = await fetch(`${url}/graphql`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ query }),
  });
  return Object(await response.json());
}
