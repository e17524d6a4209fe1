import { type Configuration, readConfiguration } from '../config/configuration.js';
import { warnOfDotEnv } from '../config/dot-env.js';
import { warnOfOtherProject } from '../local/locks.js';
import { readEnvironment } from './environment-file.js';

/** The configuration of a command that starts no nodes. Rejects with ConfigError. */
export async function readCommandConfiguration(environmentFile?: string): Promise<Configuration> {
  const environment = await readEnvironment(environmentFile);
  // Own operations read their variables there.
  Object.assign(process.env, environment);
  const configuration = await readConfiguration(environment);
  const warnings = [
    ...configuration.warnings,
    ...(environmentFile === undefined ? await warnOfDotEnv(process.env) : []),
    ...(await warnOfOtherProject(configuration.cluster)),
  ];
  return { ...configuration, warnings };
}

/** For commands whose standard output is read by programs. */
export function printWarnings({ warnings }: Configuration): void {
  for (const warning of warnings) process.stderr.write(`${warning}\n`);
}
