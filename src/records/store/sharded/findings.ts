import { sharesBuckets } from '../../model/colocation.js';
import { findOwnConstraint, isTakenFromParent } from '../../model/constraints.js';
import { toCanonicalIdKey, type Id } from '../../model/ids.js';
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
import { createFirstRowsRead, createRowRead, type RowReadable } from '../../query/read.js';
import { getStepRowId, getNewValue, type FieldValues, type WriteStep } from '../../query/write.js';
import type { StoredValue } from '../../values/stored-value.js';
import { computeBucket, findBucketForRow, findBucketForStep } from './row-buckets.js';

/*
 * A node cannot check ids and references against rows on other shards. So just before a write, the gateway reads
 * these rows from the leaders, and sends the results along as "findings", one for each step (the change of one
 * row).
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
}

/** True if the space is not sharded, or its primary key contains the whole sharding key. */
const idDeterminesBucket = ({ shardingKey }: Space): boolean =>
  shardingKey === null || shardingKey.every(({ isKey }) => isKey);

/** True if a reference between two spaces can lead to another shard. All unsharded spaces are on the same shard. */
const canCrossShards = (space: Space, otherName: string, spaces: readonly Space[]): boolean =>
  space.shardingKey !== null || findSpace(otherName, spaces).shardingKey !== null;

/** True if the gateway must look for referring rows before a row of `space` is removed. `referrer` is a foreign key to `space`. */
function needsReferrerLookup(space: Space, referrer: Referrer, spaces: readonly Space[]): boolean {
  const referringSpace = findSpace(referrer.space, spaces);
  // An alias keeps the former name of a renamed space, and has the same rows. The renamed space is checked as a referrer itself.
  const isAliasOfRenamedSpace = referringSpace.renamedTo !== null;
  if (isAliasOfRenamedSpace) return false;

  // With `cascade` or `set_null`, the node finds the referring rows itself if they are in the bucket of the removed row.
  const isInSameBucket = sharesBuckets(
    { space: referringSpace, field: referrer.field },
    { space, field: space.key[0] },
  );
  if (referrer.field.onRemove !== 'restrict' && isInSameBucket) return false;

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

/** Reads one finding for each step. Rejects like a read. */
export function readFindings(
  steps: readonly WriteStep[],
  scope: LookupScope,
): Promise<readonly StepFinding[]> {
  return Promise.all(steps.map((step) => readFinding(step, steps, scope)));
}

async function readFinding(
  step: WriteStep,
  steps: readonly WriteStep[],
  scope: LookupScope,
): Promise<StepFinding & { readonly referrer?: string }> {
  const allReferrers = step.kind === 'remove' ? step.space.referrers : [];
  const referrers = allReferrers.filter((referrer) =>
    needsReferrerLookup(step.space, referrer, scope.spaces),
  );
  const checkReferrer = (referrer: Referrer) =>
    hasReferringRow(referrer, { id: getStepRowId(step), steps }, scope);

  const [bucket, references, hasReferringRows] = await Promise.all([
    findStoredBucket(step, scope),
    readReferencedRows(step, steps, scope),
    Promise.all(referrers.map(checkReferrer)),
  ]);

  const blockingReferrer = referrers.find((_, index) => hasReferringRows[index]);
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

/** Reads the rows to which a step writes references, unless they are in its own bucket. A hidden row counts as missing. */
async function readReferencedRows(
  step: WriteStep,
  steps: readonly WriteStep[],
  scope: LookupScope,
): Promise<Pick<StepFinding, 'missing' | 'targets'>> {
  const { spaces, store, visible, bucketCount } = scope;
  const stepBucket = findBucketForStep(step, bucketCount);
  const missing: string[] = [];
  const targets: Record<string, FieldValues> = {};

  const lookUp = async (field: SpaceField): Promise<void> => {
    if (field.references === null) return;
    const isInherited = inherits(step, field);
    const id = await findNewValue(field, { step, steps }, scope);
    if (id === null) {
      if (isInherited) missing.push(field.name);
      return;
    }

    const target = findSpace(field.references, spaces);
    // The node checks a given reference within the same bucket itself.
    const isInSameBucket = stepBucket !== null && stepBucket === findBucketForRow(target, id, bucketCount);
    if (isInSameBucket && !isInherited) return;

    const row = await store.read({ ...createRowRead(target, id, leaderMode), rule: visible[target.name] });
    const same = findOwnConstraint(step.space, field, 'same');
    if (row === null) missing.push(field.name);
    else if (same !== undefined) targets[field.name] = readSharedValues(same, target, row);
  };

  await Promise.all(step.space.fields.map(lookUp));
  return Object.keys(targets).length > 0 ? { missing, targets } : { missing };
}

/** Returns the values that `same` compares in a referenced row. They are immutable, so they still hold when the write runs. */
function readSharedValues({ fields: [, ...sharedFields] }: Constraint, target: Space, row: Row): FieldValues {
  const entries = sharedFields.map(({ name }) => [name, Row.idPart(row, findField(name, target))] as const);
  return Object.fromEntries(entries);
}

/**
 * True if a row of `referrer` refers to `id`. Rows that `steps` update or remove do not count: the node checks
 * them after their changes.
 */
async function hasReferringRow(
  referrer: Referrer,
  { id, steps }: { readonly id: Id; readonly steps: readonly WriteStep[] },
  { spaces, store }: LookupScope,
): Promise<boolean> {
  const space = findSpace(referrer.space, spaces);
  const changedIds = new Set<ReturnType<typeof toCanonicalIdKey>>();
  for (const step of steps) {
    const spaceName = step.space.renamedTo ?? step.space.name;
    if (spaceName === referrer.space && 'id' in step) changedIds.add(toCanonicalIdKey(space, step.id));
  }

  // A reference is one field, so the referenced id has only one part.
  const [firstIdPart = null] = [id].flat();
  const filter = withEqualCondition(everyRow, referrer.field, firstIdPart);
  // Nodes refuse a read without a rule if the space has rules.
  const rule = space.hasRules ? everyRow : undefined;
  // One row more than the write changes is enough to find an unchanged row.
  const limit = changedIds.size + 1;
  const { rows } = await store.read(createFirstRowsRead({ space, filter, rule, mode: leaderMode }, limit));
  return rows.some((row) => !changedIds.has(toCanonicalIdKey(space, readRowId(space, row))));
}
