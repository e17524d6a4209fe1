import { z } from 'zod';
import { formatDuration } from '../base/format-duration.js';
import { formatCount, formatQuantity } from '../base/quantities.js';

/** How far a leader has rebuilt a space: records/rebuild/progress.lua. */
export const rebuildProgressSchema = z.object({
  space: z.string(),
  copied_rows: z.number(),
  rows: z.number(),
  /** Absent until the leader has measured its speed. */
  seconds_left: z.number().optional(),
});
export type RebuildProgress = z.output<typeof rebuildProgressSchema>;

/** Returns a text such as `rebuilding orders: 1,000 of 90,000 rows, about 4 s left`. */
export function describeRebuild({ space, copied_rows, rows, seconds_left }: RebuildProgress): string {
  const text = `rebuilding ${space}: ${formatCount(copied_rows)} of ${formatQuantity(rows, 'row')}`;
  if (seconds_left === undefined || seconds_left === 0) return text;
  return `${text}, about ${formatDuration(Math.ceil(seconds_left))} left`;
}
