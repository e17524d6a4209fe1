import type { ExtractedState } from './moment.js';
import type { Period } from './routes.js';

export const formatTime = (timeMs: number): string => new Date(timeMs).toISOString();

/** Lists the times that an archive can restore, and its damaged or missing files. */
export function describeArchive(periods: readonly Period[], problems: readonly string[]): string {
  const periodLines = periods.map(
    ({ fromMs, untilMs }) => `  ${formatTime(fromMs)} to ${formatTime(untilMs)}`,
  );
  const lines = ['Times that can be restored', ...(periods.length > 0 ? periodLines : ['  none'])];
  if (problems.length > 0) lines.push('Problems', ...problems.map((problem) => `  ${problem}`));
  return lines.join('\n');
}

export const describeState = ({ timeMs, position }: ExtractedState): string =>
  `The state of ${formatTime(timeMs)}. To get exactly this state on other hosts, give --position ${position}`;
