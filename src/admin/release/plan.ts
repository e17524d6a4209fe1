import { parseAccess } from '../../auth/declared-access.js';
import { runInSlices } from '../../base/slices.js';
import { sortDistinct } from '../../base/sort-distinct.js';
import type { ClusterDefinition } from '../../config/cluster-config.js';
import { compileConfig } from '../../config/compiled-config.js';
import type { LocateMessage } from '../../config/message-locations.js';
import { type CompiledDeclaration, omitUnchangedSpaces } from '../../records/declaration/compile.js';
import { parseDeclarationInSlices } from '../../records/declaration/declaration.js';
import { hashDeclaration } from '../../records/declaration/hash.js';
import { computeVariant } from '../../records/declaration/variant.js';
import { listDeclaredSpaces, type Space } from '../../records/model/space.js';
import { listDependentSpaces } from '../../records/query/cascades.js';
import type { NodeSteps } from '../node-steps.js';
import type { PlannedStep, ShardPlan, StoredSpaceLayout } from '../steps/step-results.js';
import type { PlanRequest } from '../steps/step-table.js';
import { describeGrantChanges } from './access/grant-changes.js';
import { matchSpaces } from './access/matches.js';
import { findWidenings } from './access/widenings.js';
import { describeDerivedChanges } from './derived-changes.js';
import { findMergedClaims } from './merged-claims.js';
import { findRetypedFields, type RetypedField } from './retyped-fields.js';
import { warnOfStoredValues } from './stored-values.js';
import { findTakenNames } from './taken-names.js';

/** When a change may run: at once, or when all gateways have the new config.yaml. schema/agreement.lua has the same numbers. */
export const releaseStages = { atOnce: 1, allAgree: 2 } as const;

/** What a release would do. A release applies the spaces of a changed config.yaml to a running cluster. */
export interface ReleasePlan {
  /** What the release stores. It can omit the spaces that the leaders have already. */
  readonly declaration: CompiledDeclaration;
  /** The changes to the stored spaces. */
  readonly steps: readonly PlannedStep[];
  /** The problems that prevent the release. */
  readonly obstacles: readonly string[];
  readonly warnings: readonly string[];
  /** For each unique key and reference that the release adds, how a leader's problem begins if rows violate it. */
  readonly addedConstraints: readonly string[];
  /** For each space, the names and positions under which Tarantool stores it and its fields. See also `applied`. */
  readonly layouts: readonly StoredSpaceLayout[];
  /** The spaces that the leader serves before the release. If no space changes, this is the list of the new file. */
  readonly currentSpaces: readonly Space[];
  /** The names of the spaces that get their first row-level rule. A node with the rule refuses gateways without the rule. */
  readonly spacesWithFirstRule: readonly string[];
  /** A message for each space or field that more users can read or write after the release. */
  readonly widenings: readonly string[];
  /** The permissions of `access` that visitors, users and roles gain or lose, as lines of text. */
  readonly grantChanges: readonly string[];
  /** A line for each derived field that is added, changed or dropped. */
  readonly derivedChanges: readonly string[];
  /** The fields that custom code gets as another type, whether or not the project has such code. */
  readonly retypedFields: readonly RetypedField[];
}

interface PlanOptions {
  /** True to test the stored rows against all constraints, and not only against new ones. */
  readonly testsAllConstraints?: boolean;
  /** The file whose declaration the leaders probably have. If they do, only the changed spaces are sent, and other spaces can lack a layout. */
  readonly applied?: ClusterDefinition | undefined;
}

/** Asks the leader of each shard for its plan, and merges the plans. Changes nothing. Rejects with OperatorError. */
export async function planRelease(
  nodes: NodeSteps,
  cluster: ClusterDefinition,
  { testsAllConstraints = false, applied }: PlanOptions = {},
): Promise<ReleasePlan> {
  const { declaration, spaces, access, rebuildMinRows, memtxMemory } = cluster;
  const request = {
    declaration: await compileConfig(cluster),
    tests_all: testsAllConstraints,
    settings: { rebuild_min_rows: rebuildMinRows, memtx_memory: memtxMemory },
  };
  const { plans, sent, running, currentSpaces } =
    (await planChanges(nodes, request, applied)) ?? (await planWhole(nodes, request));
  const layouts = mergeLayouts(plans.flatMap((plan) => plan.layouts));
  const newlyRuledSpaces = listDeclaredSpaces(spaces).filter((space) => getsFirstRule(space, currentSpaces));
  const matches = matchSpaces(currentSpaces, spaces, layouts);
  // Compared with an empty declaration, every constraint is new.
  const matchesToTest = testsAllConstraints ? matchSpaces([], spaces, layouts) : matches;
  const valueWarnings = await warnOfStoredValues(nodes, matchesToTest, layouts);
  const obstaclesOfLeaders = sortDistinct(plans.flatMap(({ obstacles }) => obstacles));
  const before = { spaces: currentSpaces, access: parseAccess(running.access).access };
  const steps = mergeSteps(plans.flatMap((plan) => plan.steps));
  // A leader can have found the same values already.
  const obstaclesInRows =
    obstaclesOfLeaders.length > 0 ? obstaclesOfLeaders : await findMergedClaims(nodes, matches, layouts);

  return {
    declaration: sent,
    steps,
    obstacles: [...obstaclesInRows, ...(await runInSlices(findTakenNames(currentSpaces, spaces)))],
    warnings: [
      ...sortDistinct([...plans.flatMap(({ warnings }) => warnings), ...valueWarnings]),
      ...warnOfExpiringDependents(steps, spaces),
    ],
    addedConstraints: plans.flatMap((plan) => plan.added_constraints),
    layouts,
    currentSpaces:
      identifySpaces(running.spaces) === identifySpaces(declaration.given) ? spaces : currentSpaces,
    widenings: findWidenings(matches),
    grantChanges: describeGrantChanges({ before, after: { spaces, access } }, matches),
    derivedChanges: describeDerivedChanges({ running: running.spaces, next: declaration.given }, matches),
    retypedFields: findRetypedFields(matches),
    spacesWithFirstRule: newlyRuledSpaces.map(({ name }) => name),
  };
}

/** The step of a new `expires` counts only the rows of its own space. Its subject is `SPACE.FIELD`. */
function warnOfExpiringDependents(
  steps: readonly PlannedStep[],
  spaces: readonly Space[],
): readonly string[] {
  const expiringSteps = steps.filter(({ work, rows }) => work === 'expire' && rows > 0);
  return expiringSteps.flatMap(({ subject }) => {
    const space = spaces.find(({ name }) => subject.startsWith(`${name}.`));
    const names = space === undefined ? [] : listDependentSpaces(space, spaces).map(({ name }) => name);
    if (names.length === 0) return [];
    return `${subject}: with the expired rows, on_remove also removes or changes the referring rows in ${names.join(', ')}`;
  });
}

const identifySpaces = (given: unknown): string => computeVariant(given, hashDeclaration(given));

interface LeaderPlans {
  readonly plans: readonly ShardPlan[];
  readonly sent: CompiledDeclaration;
  /** The keys of the config.yaml whose declaration the leaders have. */
  readonly running: { readonly spaces: unknown; readonly access?: unknown };
  readonly currentSpaces: readonly Space[];
}

async function askLeaders(nodes: NodeSteps, request: PlanRequest): Promise<readonly ShardPlan[]> {
  const replies = await Promise.all(
    nodes.shards.all.map((shard) => nodes.runOnLeader(shard, 'release.plan', request)),
  );
  return replies.flatMap(({ result }) => result ?? []);
}

/** Sends only the spaces that differ from `applied`. Resolves to null if a leader has another declaration. */
async function planChanges(
  nodes: NodeSteps,
  request: PlanRequest,
  applied: ClusterDefinition | undefined,
): Promise<LeaderPlans | null> {
  if (applied === undefined) return null;

  const compiled = await compileConfig(applied);
  const sent = omitUnchangedSpaces(request.declaration, compiled);
  const plans = await askLeaders(nodes, {
    ...request,
    declaration: sent,
    running_digest: compiled.summary.digest,
  });
  if (plans.length < nodes.shards.all.length) return null;

  const running = { spaces: applied.declaration.given, access: applied.declaration.givenAccess };
  return { plans, sent, running, currentSpaces: applied.spaces };
}

async function planWhole(nodes: NodeSteps, request: PlanRequest): Promise<LeaderPlans> {
  const plans = await askLeaders(nodes, request);
  // An interrupted release has reached the first shards, and a new shard has no declaration. So the last one that has any decides.
  const running = plans.findLast((plan) => plan.running !== undefined)?.running ?? { spaces: {} };
  const { spaces } = await runInSlices(parseDeclarationInSlices(running.spaces));
  return { plans, sent: request.declaration, running, currentSpaces: spaces };
}

/** Returns the plan with the lines of config.yaml in its obstacles and warnings. */
export const locatePlanMessages = (plan: ReleasePlan, locate: LocateMessage): ReleasePlan => ({
  ...plan,
  obstacles: plan.obstacles.map(locate),
  warnings: plan.warnings.map(locate),
});

/** True if the space has row-level rules, and is served without rules now, possibly under its former name. */
function getsFirstRule(space: Space, currentSpaces: readonly Space[]): boolean {
  if (!space.hasRules) return false;
  const names = [space.name, space.renamedFrom];
  return currentSpaces.some((current) => names.includes(current.name) && !current.hasRules);
}

/** Keeps one layout for each space, sorted by name. */
function mergeLayouts(layouts: readonly StoredSpaceLayout[]): readonly StoredSpaceLayout[] {
  const byName = new Map(layouts.map((layout) => [layout.name, layout]));
  return [...byName.values()].toSorted((a, b) => a.name.localeCompare(b.name));
}

/**
 * Keeps each step once, as planned by the shard with the most rows: shards work in parallel, so that shard decides the duration. The
 * rows that expire or are dropped are added up instead.
 */
function mergeSteps(steps: readonly PlannedStep[]): readonly PlannedStep[] {
  const stepsByText = new Map<string, PlannedStep>();
  for (const step of steps) {
    const text = `${step.subject} ${step.text}`;
    const removesRows = step.work === 'expire' || step.work === 'drop';
    const rowsOfOtherShards = stepsByText.get(text)?.rows ?? 0;
    if (removesRows) stepsByText.set(text, { ...step, rows: step.rows + rowsOfOtherShards });
    else if (step.rows >= rowsOfOtherShards) stepsByText.set(text, step);
  }
  return [...stepsByText.values()].toSorted(
    (a, b) => a.stage - b.stage || getSpaceName(a).localeCompare(getSpaceName(b)),
  );
}

/** Returns the space of a step, whose subject is `space` or `space.field`. */
const getSpaceName = ({ subject }: PlannedStep): string => subject.split('.')[0] ?? '';
