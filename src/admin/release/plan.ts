import { z } from 'zod';
import type { ClusterDefinition } from '../../config/cluster-config.js';
import { OperatorError } from '../../base/errors.js';
import { parseDeclaration } from '../../records/declaration/declaration.js';
import { declaredOf, type Space } from '../../records/model/space.js';
import { nodesOf } from '../../shards/observed-shards.js';
import { parseAs } from '../../tarantool/node-status.js';
import type { NodeSteps } from '../node-steps.js';
import { matchSpaces } from './access/matches.js';
import { findWidenings } from './access/widenings.js';

/** When a step may run: schema/agreement.lua. */
export const stages = { atOnce: 1, nodesAgree: 2, allAgree: 3 } as const;

const plannedStep = z.object({
  /** Such as `employees.email`. */
  subject: z.string(),
  text: z.string(),
  stage: z.number(),
  work: z.enum(['scan', 'pause', 'rewrite', 'erase', 'words']).optional(),
  rows: z.number(),
  refuses_older_gateways: z.boolean().default(false),
  /** Measured on the leader, for a pause in a space that is not small: operator/estimates.lua. */
  estimate: z
    .object({ seconds: z.number(), temporary_bytes: z.number(), index_bytes: z.number().optional() })
    .optional(),
});

/** How a declaration maps to one stored space. */
export const layout = z.object({
  name: z.string(),
  stored_name: z.string(),
  /** In their stored order. One that is not declared has no `name`. */
  fields: z.array(
    z.object({ name: z.string().optional(), stored_name: z.string(), type: z.string(), is_new: z.boolean() }),
  ),
});

/** The reply of operator/plan.lua. */
const shardPlan = z.object({
  steps: z.array(plannedStep),
  obstacles: z.array(z.string()),
  warnings: z.array(z.string()),
  layouts: z.array(layout),
  current: z.unknown(),
});

export type PlannedStep = z.output<typeof plannedStep>;

/** What a release of a config.yaml would do. */
export interface Plan extends Omit<z.output<typeof shardPlan>, 'current'> {
  /** Those that the leader has now. */
  readonly currentSpaces: readonly Space[];
  /** The names of the spaces that get their first rule. A node that has it refuses the gateways that lack it. */
  readonly newlyRuled: readonly string[];
  /** What more users can read or write afterwards. */
  readonly widenings: readonly string[];
}

const distinct = (texts: readonly string[]) => [...new Set(texts)].toSorted();

/** Asks each leader, and changes nothing. Rejects with OperatorError. */
export async function makePlan(nodes: NodeSteps, { declaration, spaces }: ClusterDefinition): Promise<Plan> {
  const older = nodesOf(nodes.shards).filter(
    ({ status }) => status !== null && status.declaration === undefined,
  );
  if (older.length > 0) {
    const names = older.map(({ name }) => name).join(', ');
    throw new OperatorError(`${names} cannot take a release`, [
      'first restart them with this version of the package: docs/maintenance.md',
    ]);
  }
  const replies = await Promise.all(
    nodes.shards.all.map((shard) => nodes.onLeader(shard, 'release.plan', declaration.given)),
  );
  const plans = replies.map(({ result }) => parseAs(shardPlan, result, 'a plan'));
  const currentSpaces = parseDeclaration(plans[0]?.current).spaces;
  const lacksRules = ({ name, renamedFrom }: Space) =>
    currentSpaces.some((before) => [name, renamedFrom].includes(before.name) && !before.hasRules);
  const layoutsByName = new Map(plans.flatMap((each) => each.layouts).map((each) => [each.name, each]));
  const layouts = [...layoutsByName.values()].toSorted((a, b) => a.name.localeCompare(b.name));
  return {
    steps: mergeSteps(plans.flatMap(({ steps }) => steps)),
    obstacles: distinct(plans.flatMap(({ obstacles }) => obstacles)),
    warnings: distinct(plans.flatMap(({ warnings }) => warnings)),
    layouts,
    currentSpaces,
    widenings: findWidenings(matchSpaces(currentSpaces, spaces, layouts)),
    newlyRuled: declaredOf(spaces).flatMap((space) =>
      space.hasRules && lacksRules(space) ? space.name : [],
    ),
  };
}

/** Shards work at the same time, so the one with the most rows counts. */
function mergeSteps(all: readonly PlannedStep[]): PlannedStep[] {
  const byText = new Map(
    all.toSorted((a, b) => a.rows - b.rows).map((step) => [`${step.subject} ${step.text}`, step]),
  );
  const spaceOf = ({ subject }: PlannedStep) => subject.split('.')[0] ?? '';
  return [...byText.values()].toSorted((a, b) => a.stage - b.stage || spaceOf(a).localeCompare(spaceOf(b)));
}
