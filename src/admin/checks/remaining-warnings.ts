import type { Configuration } from '../../config/configuration.js';
import { warnOfOption } from '../../config/options/doubtful-options.js';
import { summarizeRuleMistakes } from '../../records/model/rule-mistakes.js';

/**
 * Returns the startup warnings without those about mistakes in access rules and about unknown Tarantool options.
 * Commands that report these two kinds separately would otherwise print them twice.
 */
export function omitRuleAndOptionWarnings(
  warnings: readonly string[],
  cluster: Configuration['cluster'],
): readonly string[] {
  // A warning continues the first line of its mistake.
  const ruleMistakes = summarizeRuleMistakes(cluster.spaces).flatMap(({ text }) => text.split('\n', 1));
  const optionWarnings = cluster.doubtfulOptions.flatMap((option) => warnOfOption(option) ?? []);
  const reportedMessages = [...ruleMistakes, ...optionWarnings];

  const isReported = (warning: string) => reportedMessages.some((message) => warning.includes(message));
  return warnings.filter((warning) => !isReported(warning));
}
