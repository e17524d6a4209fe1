import { keyOfId, type Id } from '../../model/ids.js';
import { idOf, Row } from '../../model/row.js';
import { findSpace, type Referrer, type Space, type SpaceField } from '../../model/space.js';
import type { Finding } from '../../protocol/writes.js';
import { everyRow, withEqual, type RowFilter } from '../../query/filter.js';
import { leaderMode } from '../../query/read-mode.js';
import { firstRows, rowById, type Readable } from '../../query/read.js';
import { idOfStep, newValueOf, type Step } from '../../query/write.js';
import { bucketOf, bucketOfRow, bucketOfStep, sharesBuckets } from './bucket-of.js';

/*
 * Reads from the leaders, just before a write, what its node cannot see. The node rejects the write, never the gateway: only
 * the node knows whether an earlier attempt was applied.
 */

interface Search {
  readonly spaces: readonly Space[];
  /** Sees every row: uniqueness and references must hold also for hidden ones. */
  readonly store: Readable;
  /** By space: the rows that exist for the caller, where rules hide some. */
  readonly visible: Readonly<Record<string, RowFilter>>;
  readonly bucketCount: number;
}

const hasIdsWithBucket = ({ shardingKey }: Space): boolean =>
  shardingKey?.every(({ isKey }) => isKey) ?? true;

/** True unless the references between two spaces stay on the home shard. */
const crossesShards = (space: Space, other: string | null, spaces: readonly Space[]): boolean =>
  other !== null && (space.shardingKey !== null || findSpace(other, spaces).shardingKey !== null);

/** The node finds the rows of a cascade, which are in the bucket of the removed one. */
function mustAsk(space: Space, { space: name, field }: Referrer, spaces: readonly Space[]): boolean {
  const other = findSpace(name, spaces);
  const isCascade = field.onRemove !== 'restrict' && sharesBuckets([other, field], [space, space.key[0]]);
  return other.renamedTo === null && !isCascade && crossesShards(space, name, spaces);
}

export function needsFindings({ space, kind }: Step, spaces: readonly Space[]): boolean {
  if (!hasIdsWithBucket(space)) return true;
  return kind === 'remove'
    ? space.referrers.some((referrer) => mustAsk(space, referrer, spaces))
    : space.fields.some(({ references }) => crossesShards(space, references, spaces));
}

/** One finding for each step. Rejects like a read. */
export function readFindings(steps: readonly Step[], search: Search): Promise<readonly Finding[]> {
  const read = async (step: Step): Promise<Finding & { readonly referrer?: string }> => {
    const { space } = step;
    const referrers = space.referrers.filter(
      (referrer) => step.kind === 'remove' && mustAsk(space, referrer, search.spaces),
    );
    const [bucket, missing, uses] = await Promise.all([
      locate(step, search),
      findMissing(step, search),
      Promise.all(referrers.map((referrer) => isUsedBy(referrer, { id: idOfStep(step), steps }, search))),
    ]);
    const referrer = referrers[uses.indexOf(true)];
    if (referrer === undefined) return { bucket, missing, is_referenced: false };
    return { bucket, missing, is_referenced: true, referrer: referrer.space };
  };
  return Promise.all(steps.map(read));
}

async function locate(step: Step, { store, visible, bucketCount }: Search): Promise<number | null> {
  const { space } = step;
  const id = idOfStep(step);
  if (space.shardingKey === null || hasIdsWithBucket(space) || id === null) return null;
  const rule = 'id' in step ? visible[space.name] : undefined;
  const row = await store.read({ ...rowById(space, id, leaderMode), rule });
  if (row === null) return null;
  const values = space.shardingKey.map((field) => Row.idPart(row, field));
  return bucketOf(space.shardingKey, values, bucketCount);
}

async function findMissing(
  step: Step,
  { spaces, store, visible, bucketCount }: Search,
): Promise<readonly string[]> {
  const bucket = bucketOfStep(step, bucketCount);
  const check = async (field: SpaceField): Promise<readonly string[]> => {
    const id = newValueOf(step, field);
    if (field.references === null || id === null) return [];
    const target = findSpace(field.references, spaces);
    // The transaction checks a row of the same bucket.
    if (bucket !== null && bucket === bucketOfRow(target, id, bucketCount)) return [];
    return (await store.read({ ...rowById(target, id, leaderMode), rule: visible[target.name] })) === null
      ? [field.name]
      : [];
  };
  return (await Promise.all(step.space.fields.map(check))).flat();
}

/** The rows of `steps` do not count: the transaction checks them, after their changes. */
async function isUsedBy(
  { space: name, field }: Referrer,
  { id, steps }: { readonly id: Id; readonly steps: readonly Step[] },
  { spaces, store }: Search,
): Promise<boolean> {
  const space = findSpace(name, spaces);
  const written = new Set(
    steps
      .filter((step) => (step.space.renamedTo ?? step.space.name) === name && 'id' in step)
      .map((step) => keyOfId(space, idOfStep(step))),
  );
  const filter = withEqual(everyRow, field, [id].flat()[0] ?? null);
  const { rows } = await store.read(
    firstRows(
      { space, filter, rule: space.hasRules ? everyRow : undefined, mode: leaderMode },
      written.size + 1,
    ),
  );
  return rows.some((row) => !written.has(keyOfId(space, idOf(space, row))));
}
