import type { Configuration } from '../../config/configuration.js';
import { warnOfOption } from '../../config/options/doubtful-options.js';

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
