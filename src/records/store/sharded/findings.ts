import { sharesBuckets } from '../../model/colocation.js';
import { findOwnConstraint, isTakenFromParent } from '../../model/constraints.js';
import { toCanonicalIdKey } from '../../model/ids.js';
import { readRowId, Row } from '../../model/row.js';
import {
  findField,
  findSpace,
  type Constraint,
  type Referrer,
  type Space,
  type SpaceField,
} from '../../model/space.js';
import type { StepFinding } from '../../protocol/writes.js';
import { everyRow, withEqualCondition, type RowFilter } from '../../query/filter.js';
import { leaderMode } from '../../query/read-mode.js';
import { createFirstRowsRead, createRowRead, type Read, type RowReadable } from '../../query/read.js';
import { getStepRowId, getNewValue, type FieldValues, type WriteStep } from '../../query/write.js';
import type { StoredValue } from '../../values/stored-value.js';
import type { AnnouncedRows, Announcement } from './announcer.js';
import { computeBucket, findBucketForRead, findBucketForRow, findBucketForStep } from './row-buckets.js';

/*
 * A node cannot check ids and references against rows on other shards. So just before a write, the gateway reads
 * these rows from the leaders, and sends the results along as "findings", one for each step (the change of one
 * row). The write is announced first, which keeps the findings about references true until the commit: announcer.ts.
 *
 * The gateway never rejects a write because of a finding. The write can be a retry whose first attempt has caused that
 * very finding, and only the node knows whether an earlier attempt was applied.
 */

interface LookupScope {
  readonly spaces: readonly Space[];
  /** Reads without row-level rules, because uniqueness and references must also hold for hidden rows. */
  readonly store: RowReadable;
  /** The filter of the rows that the caller can see, by the name of each space with rules. */
  readonly visible: Readonly<Record<string, RowFilter>>;
  readonly bucketCount: number;
  /** Absent for a write that commits nothing. */
  readonly announce?: ((rows: AnnouncedRows) => Promise<Announcement | null>) | undefined;
}

/** True if the space is not sharded, or its primary key contains the whole sharding key. */
const idDeterminesBucket = ({ shardingKey }: Space): boolean =>
  shardingKey === null || shardingKey.every(({ isKey }) => isKey);

/** True if a reference between two spaces can lead to another shard. All unsharded spaces are on the same shard. */
const canCrossShards = (space: Space, otherName: string, spaces: readonly Space[]): boolean =>
  space.shardingKey !== null || findSpace(otherName, spaces).shardingKey !== null;

/** True if the rows that refer to a row of `space` by this foreign key are always in the bucket of that row. */
const isInBucketOfTarget = (space: Space, referrer: Referrer, spaces: readonly Space[]): boolean =>
  sharesBuckets(
    { space: findSpace(referrer.space, spaces), field: referrer.field },
    { space, field: space.key[0] },
  );

/** True if the gateway must look for referring rows before a row of `space` is removed. `referrer` is a foreign key to `space`. */
function needsReferrerLookup(space: Space, referrer: Referrer, spaces: readonly Space[]): boolean {
  const referringSpace = findSpace(referrer.space, spaces);
  // An alias keeps the former name of a renamed space, and has the same rows. The renamed space is checked as a referrer itself.
  const isAliasOfRenamedSpace = referringSpace.renamedTo !== null;
  if (isAliasOfRenamedSpace) return false;

  // With `cascade` or `set_null`, the node finds the referring rows itself if they are in the bucket of the removed row.
  if (referrer.field.onRemove !== 'restrict' && isInBucketOfTarget(space, referrer, spaces)) return false;

  return canCrossShards(space, referrer.space, spaces);
}

/** True if the outcome of a step can depend on rows of other shards. */
export function needsFindings({ space, kind }: WriteStep, spaces: readonly Space[]): boolean {
  if (!idDeterminesBucket(space)) return true;
  if (kind === 'remove')
    return space.referrers.some((referrer) => needsReferrerLookup(space, referrer, spaces));
  return space.fields.some(
    ({ references }) => references !== null && canCrossShards(space, references, spaces),
  );
}

/** The findings of a write, which hold until its commit if the node accepts the announcement. */
export interface WriteFindings {
  /** One for each step. */
  readonly findings: readonly StepFinding[];
  /** Null if the write needs no announcement. */
  readonly announcement: Announcement | null;
}

/** Announces a write, and then reads one finding for each step. Rejects like a read. */
export async function readFindings(steps: readonly WriteStep[], scope: LookupScope): Promise<WriteFindings> {
  const plans = await Promise.all(steps.map((step) => planLookups(step, steps, scope)));
  const announcement = (await scope.announce?.(listAnnouncedRows(plans, scope))) ?? null;
  const findings = await Promise.all(plans.map((plan) => readFinding(plan, steps, scope)));
  return { findings, announcement };
}

/** A reference that a step stores, and whose target can be in another bucket. */
interface Reference {
  readonly field: SpaceField;
  readonly target: Space;
  /** Null if the step takes the value from a parent that does not exist. */
  readonly id: StoredValue;
}

/** What is known about a step before its write is announced. */
interface LookupPlan {
  readonly step: WriteStep;
  readonly references: readonly Reference[];
  /** A foreign key by which a row refers to the row that the step removes. */
  readonly blockingReferrer: Referrer | undefined;
  /** The foreign keys to read again after the announcement. */
  readonly distantReferrers: readonly Referrer[];
}

async function planLookups(
  step: WriteStep,
  steps: readonly WriteStep[],
  scope: LookupScope,
): Promise<LookupPlan> {
  if (step.kind !== 'remove') {
    const references = await listReferences(step, steps, scope);
    return { step, references, blockingReferrer: undefined, distantReferrers: [] };
  }

  const { space } = step;
  const referrers = space.referrers.filter((referrer) => needsReferrerLookup(space, referrer, scope.spaces));
  // A removal that will be refused is not announced, so it does not disturb the writes that refer to a busy row.
  const blockingReferrer = await findBlockingReferrer(referrers, { step, steps }, scope);
  const isAnnounced = blockingReferrer === undefined && scope.announce !== undefined;
  const distantReferrers = isAnnounced
    ? referrers.filter((referrer) => !isInBucketOfTarget(space, referrer, scope.spaces))
    : [];
  return { step, references: [], blockingReferrer, distantReferrers };
}

function listAnnouncedRows(
  plans: readonly LookupPlan[],
  { spaces, bucketCount }: LookupScope,
): AnnouncedRows {
  const references = plans
    .flatMap((plan) => plan.references)
    .filter(({ id }) => id !== null)
    .map(({ target, id }) => ({ space: target, id, buckets: [findBucketForRow(target, id, bucketCount)] }));

  const removals = plans
    .filter(({ distantReferrers }) => distantReferrers.length > 0)
    .map(({ step, distantReferrers }) => {
      const id = getRemovedId(step);
      const reads = distantReferrers.map((referrer) =>
        createReferrerRead(referrer, { id, limit: 1 }, spaces),
      );
      return { space: step.space, id, buckets: reads.map((read) => findBucketForRead(read, bucketCount)) };
    });
  return { references, removals };
}

async function readFinding(
  plan: LookupPlan,
  steps: readonly WriteStep[],
  scope: LookupScope,
): Promise<StepFinding & { readonly referrer?: string }> {
  const { step } = plan;
  const [bucket, references, newReferrer] = await Promise.all([
    findStoredBucket(step, scope),
    readReferencedRows(plan, scope),
    findBlockingReferrer(plan.distantReferrers, { step, steps }, scope),
  ]);

  const blockingReferrer = plan.blockingReferrer ?? newReferrer;
  if (blockingReferrer === undefined) return { bucket, ...references, is_referenced: false };
  return { bucket, ...references, is_referenced: true, referrer: blockingReferrer.space };
}

/**
 * Finds the bucket of the stored row with the id of a step. Null if there is no such row, or the id alone tells
 * the bucket.
 */
async function findStoredBucket(
  step: WriteStep,
  { store, visible, bucketCount }: LookupScope,
): Promise<number | null> {
  const { space } = step;
  const id = getStepRowId(step);
  if (space.shardingKey === null || idDeterminesBucket(space) || id === null) return null;

  // An update or removal finds only visible rows. The id of a new row also conflicts with a hidden row.
  const rule = 'id' in step ? visible[space.name] : undefined;
  const row = await store.read({ ...createRowRead(space, id, leaderMode), rule });
  if (row === null) return null;

  const values = space.shardingKey.map((field) => Row.idPart(row, field));
  return computeBucket(space.shardingKey, values, bucketCount);
}

const inherits = (step: WriteStep, field: SpaceField): boolean =>
  step.kind === 'add' &&
  getNewValue(step, field) === null &&
  isTakenFromParent(step.space, field, step.parent?.field);

/** Finds the value that a step stores in a field, or takes from its parent. Null if only the node will know it. */
async function findNewValue(
  field: SpaceField,
  { step, steps }: { readonly step: WriteStep; readonly steps: readonly WriteStep[] },
  scope: LookupScope,
): Promise<StoredValue> {
  const parent = step.parent && steps[steps.indexOf(step) - step.parent.distance];
  if (parent === undefined || !inherits(step, field)) return getNewValue(step, field);

  const parentField = findField(field.name, parent.space);
  if (!('id' in parent)) return findNewValue(parentField, { step: parent, steps }, scope);
  // The field is immutable, so its value still holds when the write runs.
  const read = {
    ...createRowRead(parent.space, parent.id, leaderMode),
    rule: scope.visible[parent.space.name],
  };
  const storedParent = await scope.store.read(read);
  return storedParent && Row.idPart(storedParent, parentField);
}

/** Lists the references that a step stores, except those that the node checks itself. */
async function listReferences(
  step: WriteStep,
  steps: readonly WriteStep[],
  scope: LookupScope,
): Promise<readonly Reference[]> {
  const { spaces, bucketCount } = scope;
  const stepBucket = findBucketForStep(step, bucketCount);
  const references: Reference[] = [];
  for (const field of step.space.fields) {
    if (field.references === null) continue;
    const target = findSpace(field.references, spaces);
    const id = await findNewValue(field, { step, steps }, scope);

    const isInSameBucket =
      id !== null && stepBucket !== null && stepBucket === findBucketForRow(target, id, bucketCount);
    const isLeftToNode = (id === null || isInSameBucket) && !inherits(step, field);
    if (!isLeftToNode) references.push({ field, target, id });
  }
  return references;
}

/** Reads the rows to which a step stores references. A hidden row counts as missing. */
async function readReferencedRows(
  { step, references }: LookupPlan,
  { store, visible }: LookupScope,
): Promise<Pick<StepFinding, 'missing' | 'targets'>> {
  const missing: string[] = [];
  const targets: Record<string, FieldValues> = {};

  const lookUp = async ({ field, target, id }: Reference): Promise<void> => {
    const rule = visible[target.name];
    const row = id === null ? null : await store.read({ ...createRowRead(target, id, leaderMode), rule });
    const same = findOwnConstraint(step.space, field, 'same');
    if (row === null) missing.push(field.name);
    else if (same !== undefined) targets[field.name] = readSharedValues(same, target, row);
  };

  await Promise.all(references.map(lookUp));
  return Object.keys(targets).length > 0 ? { missing, targets } : { missing };
}

/** Returns the values that `same` compares in a referenced row. They are immutable, so they still hold when the write runs. */
function readSharedValues({ fields: [, ...sharedFields] }: Constraint, target: Space, row: Row): FieldValues {
  const entries = sharedFields.map(({ name }) => [name, Row.idPart(row, findField(name, target))] as const);
  return Object.fromEntries(entries);
}

/** A reference is one field, so the id of a referenced row has only one part. */
const getRemovedId = (step: WriteStep): StoredValue => [getStepRowId(step)].flat()[0] ?? null;

/** Creates the read of the first rows that refer to an id by a foreign key. */
function createReferrerRead(
  referrer: Referrer,
  { id, limit }: { readonly id: StoredValue; readonly limit: number },
  spaces: readonly Space[],
): Read<'page'> {
  const space = findSpace(referrer.space, spaces);
  const filter = withEqualCondition(everyRow, referrer.field, id);
  // Nodes refuse a read without a rule if the space has rules.
  const rule = space.hasRules ? everyRow : undefined;
  return createFirstRowsRead({ space, filter, rule, mode: leaderMode }, limit);
}

/** Returns the first of the foreign keys by which a row refers to the row that `step` removes. */
async function findBlockingReferrer(
  referrers: readonly Referrer[],
  { step, steps }: { readonly step: WriteStep; readonly steps: readonly WriteStep[] },
  scope: LookupScope,
): Promise<Referrer | undefined> {
  const lookups = referrers.map((referrer) =>
    hasReferringRow(referrer, { id: getRemovedId(step), steps }, scope),
  );
  const hasReferringRows = await Promise.all(lookups);
  return referrers.find((_, index) => hasReferringRows[index]);
}

/**
 * True if a row of `referrer` refers to `id`. Rows that `steps` update or remove do not count: the node checks
 * them after their changes.
 */
async function hasReferringRow(
  referrer: Referrer,
  { id, steps }: { readonly id: StoredValue; readonly steps: readonly WriteStep[] },
  { spaces, store }: LookupScope,
): Promise<boolean> {
  const space = findSpace(referrer.space, spaces);
  const changedIds = new Set<ReturnType<typeof toCanonicalIdKey>>();
  for (const step of steps) {
    const spaceName = step.space.renamedTo ?? step.space.name;
    if (spaceName === referrer.space && 'id' in step) changedIds.add(toCanonicalIdKey(space, step.id));
  }

  // One row more than the write changes is enough to find an unchanged row.
  const limit = changedIds.size + 1;
  const { rows } = await store.read(createReferrerRead(referrer, { id, limit }, spaces));
  return rows.some((row) => !changedIds.has(toCanonicalIdKey(space, readRowId(space, row))));
}
