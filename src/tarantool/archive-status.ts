/*
 * The part of a node's status that describes the archive: the continuous backup that `employee-gateway archive` keeps. That command
 * has the leader write a mark every second, which says how far the archive has come.
 */
import { z } from 'zod';

const gapSchema = z.object({ count: z.number(), from: z.string().max(50), to: z.string().max(50) });
/** How many periods an archive cannot restore, and the times of the newest in ISO 8601. */
export type ArchiveGap = z.infer<typeof gapSchema>;

export interface ArchiveStatus {
  /** The time since the newest moment that the archive has. Up to about 2 s for a healthy archive. */
  readonly ageSeconds: number;
  /** True while the marks are fresh. A running archive can still be behind, as during its first copy. */
  readonly isRunning: boolean;
  readonly gap?: ArchiveGap | undefined;
  /** True if the deployment expects an archive, and none has ever reported. The age is then the uptime of the node. */
  readonly isMissing?: boolean;
}

/** Several times as long as a failover, during which a running archive cannot write its marks. */
const maxMarkAgeSeconds = 15;

export const archiveStatusSchema: z.ZodType<ArchiveStatus> = z
  .object({
    age: z.number(),
    mark_age: z.number(),
    is_missing: z.boolean().default(false),
    gap: gapSchema.nullish(),
  })
  .transform(({ age, mark_age, is_missing, gap }) => {
    if (is_missing) return { ageSeconds: age, isRunning: false, isMissing: true };
    return { ageSeconds: age, isRunning: mark_age <= maxMarkAgeSeconds, gap: gap ?? undefined };
  });
