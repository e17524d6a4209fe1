import { type Configuration, readConfiguration } from '../config/configuration.js';
import { warnOfDotEnv } from '../config/dot-env.js';
import { warnOfOption } from '../config/options/doubtful-options.js';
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

/** For commands that report mistakes in rules and unknown options by themselves. */
export function withoutRulesAndOptions(
  warnings: readonly string[],
  cluster: Configuration['cluster'],
): readonly string[] {
  const reported = [
    ...cluster.spaces.flatMap(({ ruleMistakes }) => ruleMistakes),
    ...cluster.doubtfulOptions.flatMap((option) => warnOfOption(option) ?? []),
  ];
  return warnings.filter((text) => !reported.some((each) => text.includes(each)));
}

/** For commands whose standard output is read by programs. */
export function printWarnings({ warnings }: Configuration): void {
  for (const warning of warnings) process.stderr.write(`${warning}\n`);
}
