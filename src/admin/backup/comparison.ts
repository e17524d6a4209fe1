import { z } from 'zod';
import { sortDistinct } from '../../base/sort-distinct.js';

/*
 * The config.yaml with which a backup is restored can declare other spaces than the file with which the backup was made.
 * A comparison says what the new file would do to the data of the backup.
 */

const lossSchema = z.object({
  /** Hidden values stay stored, but are no longer served. Erased values are deleted. */
  kind: z.enum(['hide', 'erase']),
  /** The name of the lost space; or for a lost field, the name that its space has in the new file. */
  space: z.string(),
  /** The name of the lost field. Absent if the whole space is lost. */
  field: z.string().optional(),
  /** The number of rows that have a value. */
  rows: z.number(),
  /** The entry of the field in the config.yaml with which the backup was made. */
  given: z.record(z.string(), z.unknown()).optional(),
  /** The spaces or fields that only the new file has: the candidates for a rename that was not declared. */
  new_names: z.array(z.string()),
});

/** The result of backup/comparison.lua: what the nodes will do with one shard of a backup under a config.yaml. */
export const backupComparisonSchema = z.object({
  /** The changes to the stored spaces. `subject` is a space or field, and steps with a lower `stage` run first. */
  steps: z.array(z.object({ subject: z.string(), text: z.string(), stage: z.number() })),
  /** The reasons why the data does not fit config.yaml. They stop a restore without `--ignore-obstacles`. */
  obstacles: z.array(z.string()),
  warnings: z.array(z.string()),
  losses: z.array(lossSchema),
});

export type BackupComparison = z.infer<typeof backupComparisonSchema>;

/** Stored values that a config.yaml would hide or erase. */
export type RestoreLoss = z.infer<typeof lossSchema>;

/** What the operator has allowed with `--hide`, `--erase` and `--ignore-obstacles`. The lists have results of {@link nameLoss}. */
export interface RestoreConsent {
  readonly hide: readonly string[];
  readonly erase: readonly string[];
  readonly ignoresObstacles: boolean;
}

/** Returns the name by which `--hide` and `--erase` allow a loss: `accounts`, or `accounts.credit`. */
export const nameLoss = ({ space, field }: RestoreLoss): string =>
  field === undefined ? space : `${space}.${field}`;

/** Returns the losses that the operator has not allowed, and that therefore stop a restore. */
export function findRefusedLosses(
  losses: readonly RestoreLoss[],
  consent: RestoreConsent,
): readonly RestoreLoss[] {
  return losses.filter((loss) => !consent[loss.kind].includes(nameLoss(loss)));
}

/** Combines the comparisons of several shards, without duplicates. */
export function mergeComparisons(shards: readonly BackupComparison[]): BackupComparison {
  const allSteps = shards.flatMap(({ steps }) => steps);
  const stepsByText = new Map(allSteps.map((step) => [`${step.subject} ${step.text}`, step]));
  return {
    steps: [...stepsByText.values()].toSorted(
      (a, b) => a.stage - b.stage || a.subject.localeCompare(b.subject),
    ),
    obstacles: sortDistinct(shards.flatMap(({ obstacles }) => obstacles)),
    warnings: sortDistinct(shards.flatMap(({ warnings }) => warnings)),
    losses: mergeLosses(shards.flatMap(({ losses }) => losses)),
  };
}

/** Returns one loss for each space or field, with the rows of all shards added up. */
function mergeLosses(losses: readonly RestoreLoss[]): RestoreLoss[] {
  const byName = new Map<string, RestoreLoss>();
  for (const loss of losses) {
    const name = nameLoss(loss);
    const earlier = byName.get(name);
    if (earlier === undefined) {
      byName.set(name, loss);
      continue;
    }

    // A name is new only if all shards say so. A space without a sharding key is stored on one shard, so it looks new to the other shards.
    const newNames = loss.new_names.filter((newName) => earlier.new_names.includes(newName));
    byName.set(name, { ...loss, rows: loss.rows + earlier.rows, new_names: newNames });
  }
  return [...byName.values()].toSorted((a, b) => nameLoss(a).localeCompare(nameLoss(b)));
}
