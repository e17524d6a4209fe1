import { z } from 'zod';

const loss = z.object({
  kind: z.enum(['hide', 'erase']),
  /** For a field, the name that its space has in the new file. */
  space: z.string(),
  /** Absent for a whole space. */
  field: z.string().optional(),
  /** The number of rows that have a value. */
  rows: z.number(),
  /** The entry of the field in the declaration of the backup. */
  given: z.record(z.string(), z.unknown()).optional(),
  /** The spaces or fields that the backup lacks. One of them can be the lost one under a new name. */
  new_names: z.array(z.string()),
});

/** The result of backup/comparison.lua: what the nodes will do with one shard of a backup under a config.yaml. */
export const comparison = z.object({
  steps: z.array(z.object({ subject: z.string(), text: z.string(), stage: z.number() })),
  obstacles: z.array(z.string()),
  warnings: z.array(z.string()),
  losses: z.array(loss),
});

export type Comparison = z.infer<typeof comparison>;

/** Stored values that a config.yaml would hide or erase. */
export type Loss = z.infer<typeof loss>;

/** What the operator has allowed by options. The lists have results of {@link nameLoss}. */
export interface Consent {
  readonly hide: readonly string[];
  readonly erase: readonly string[];
  readonly ignoresObstacles: boolean;
}

/** The name by which `--hide` and `--erase` allow a loss: `accounts`, or `accounts.credit`. */
export const nameLoss = ({ space, field }: Loss): string =>
  field === undefined ? space : `${space}.${field}`;

/** The losses that stop a restore. */
export function findRefusedLosses(losses: readonly Loss[], consent: Consent): readonly Loss[] {
  return losses.filter((each) => !consent[each.kind].includes(nameLoss(each)));
}

const distinct = (texts: readonly string[]): string[] => [...new Set(texts)].toSorted();

/** Combines the comparisons of several shards. */
export function mergeComparisons(shards: readonly Comparison[]): Comparison {
  const allSteps = shards.flatMap(({ steps }) => steps);
  const steps = new Map(allSteps.map((step) => [`${step.subject} ${step.text}`, step]));
  return {
    steps: [...steps.values()].toSorted((a, b) => a.stage - b.stage || a.subject.localeCompare(b.subject)),
    obstacles: distinct(shards.flatMap(({ obstacles }) => obstacles)),
    warnings: distinct(shards.flatMap(({ warnings }) => warnings)),
    losses: mergeLosses(shards.flatMap(({ losses }) => losses)),
  };
}

function mergeLosses(all: readonly Loss[]): Loss[] {
  const byName = new Map<string, Loss>();
  for (const each of all) {
    const other = byName.get(nameLoss(each)) ?? { rows: 0, new_names: each.new_names };
    // A space without a sharding key is missing on all shards but one, without being new.
    const newNames = each.new_names.filter((name) => other.new_names.includes(name));
    byName.set(nameLoss(each), { ...each, rows: each.rows + other.rows, new_names: newNames });
  }
  return [...byName.values()].toSorted((a, b) => nameLoss(a).localeCompare(nameLoss(b)));
}
