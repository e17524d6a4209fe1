import { mergeRepeatedWarnings } from '../base/repeated-warnings.js';
import { type Configuration, readConfiguration, type ReadingOptions } from '../config/configuration.js';
import { warnOfDotEnv } from '../config/dot-env.js';
import { findOtherProjectWarnings } from '../local/locks.js';
import { readEnvironment } from './environment-file.js';

interface CommandReadingOptions extends ReadingOptions {
  /** True for a command that runs a gateway. No other command needs PORT. */
  readonly listens?: boolean;
}

/**
 * Reads the settings and config.yaml for a command that starts no nodes. The settings come from `environmentFile`, or else from
 * the environment of this process. Rejects with ConfigError.
 */
export async function readCommandConfiguration(
  environmentFile?: string,
  { listens = false, ...options }: CommandReadingOptions = {},
): Promise<Configuration> {
  const environment = await readEnvironment(environmentFile);
  // The project's custom operations read their variables from process.env.
  Object.assign(process.env, environment);
  const configuration = await readConfiguration(environment, options);

  const isRelevant = (name: string) => listens || name !== 'PORT';
  const unreadDotEnvWarnings =
    environmentFile === undefined ? await warnOfDotEnv(process.env, isRelevant) : [];
  const otherProjectWarnings = await findOtherProjectWarnings(configuration.cluster);
  const warnings = [...configuration.warnings, ...unreadDotEnvWarnings, ...otherProjectWarnings];
  return { ...configuration, warnings };
}

/** Prints the warnings on the standard error, so that they do not disturb a program that parses the standard output. */
export function printWarnings({ warnings, cluster }: Configuration): void {
  for (const warning of mergeRepeatedWarnings(warnings, cluster.spaces)) process.stderr.write(`${warning}\n`);
}
