import { type ExtractedState, formatPosition, type Moment, toMilliseconds } from './moment.js';
import type { Period } from './routes.js';
import type { ClockStep } from './timeline.js';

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

/** Names the position, because nodes that were restored from different positions refuse to replicate. */
export const describeState = ({ timeMs, position }: ExtractedState): string =>
  `The state of ${formatTime(timeMs)}. To get exactly this state on other hosts, give --position ${position}`;

export function describeStep({ from, to }: ClockStep): string {
  const direction = to > from ? 'ahead' : 'back';
  return `stepped ${direction} from ${formatTime(toMilliseconds(from))} to ${formatTime(toMilliseconds(to))}`;
}

export function describeMoment(moment: Moment): string {
  if (moment.kind === 'time') return formatTime(moment.timeMs);
  if (moment.kind === 'before')
    return `the state before that transaction of ${formatTime(toMilliseconds(moment.at))}`;
  if (moment.kind === 'position') return `the position ${formatPosition(moment.shards)}`;
  return 'the newest state';
}
