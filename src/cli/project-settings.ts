/* Gives a command the settings of development, unless its user has chosen other settings. `serve` never gets them. */
import { loadDotEnv } from '../config/dot-env.js';
import { isVariableSet } from '../config/environment.js';
import { findRunningStart } from '../local/running-start.js';
import type { CommandArguments } from './command-arguments.js';
import { getErrorMessage } from '../base/errors.js';

/** Each of these variables chooses a cluster or a login, with which the project's settings must not be mixed. */
const explicitVariables = [
  'CLUSTER_CONFIG',
  'TARANTOOL_USER',
  'TARANTOOL_PASSWORD',
  'TARANTOOL_PASSWORD_FILE',
];

/** Adds the settings of the running `start` and of `.env` that `process.env` lacks. An unreadable `.env` is only a warning. */
export async function loadProjectSettings(
  when: 'always' | 'while start runs',
  { environmentFile }: CommandArguments,
): Promise<void> {
  if (environmentFile !== undefined) return;
  if (explicitVariables.some((name) => isVariableSet(process.env, name))) return;

  const variables = await findRunningStart();
  if (variables === null && when === 'while start runs') return;

  for (const [name, value] of Object.entries(variables ?? {})) process.env[name] ??= value;
  const warnings = await loadDotEnv(process.env).catch((error: unknown) => [getErrorMessage(error)]);
  for (const warning of warnings) process.stderr.write(`${warning}\n`);
  if (isVariableSet(process.env, 'CLUSTER_CONFIG'))
    process.stderr.write(`Using CLUSTER_CONFIG=${process.env['CLUSTER_CONFIG']} of .env, as start does\n`);
}
