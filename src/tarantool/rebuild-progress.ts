import { z } from 'zod';
import { formatDuration } from '../base/format-duration.js';

/** How far a leader has rebuilt a space: records/rebuild/progress.lua. */
export const rebuildProgressSchema = z.object({
  space: z.string(),
  copied_rows: z.number(),
  rows: z.number(),
  /** Absent until the leader has measured its speed. */
  seconds_left: z.number().optional(),
});
export type RebuildProgress = z.output<typeof rebuildProgressSchema>;

/** Returns a text such as `rebuilding orders: 34 %, about 4 s left`. */
export function describeRebuild({ space, copied_rows, rows, seconds_left }: RebuildProgress): string {
  const percent = Math.floor((100 * copied_rows) / Math.max(1, rows));
  const text = `rebuilding ${space}: ${percent} %`;
  if (seconds_left === undefined || seconds_left === 0) return text;
  return `${text}, about ${formatDuration(Math.ceil(seconds_left))} left`;
}

/** True for a problem of the schema that the leader has given up until the next release: records/rebuild/failures.lua. */
export const needsRelease = (problem: string): boolean => problem.endsWith('The next release tries again');

export const stoppedBuildAdvice = 'remove the cause, and run employee-gateway release';
