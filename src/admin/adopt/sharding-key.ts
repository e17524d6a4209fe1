/* Finds the sharding key of a space. vshard does not store it: the application computes the bucket of each row. */
import { bucketIn, isPlacedBy, type Placement } from '../../select-only/buckets.js';
import { bucketFieldOf } from '../../select-only/sharded-table.js';
import type { SurveyedSpace } from './survey.js';

type Key = Placement['key'];

/** A wrong key may fit the sample once in this many times: there can be thousands of candidates. */
const minOdds = 1e6;
const byHand = 'if it is sharded by strcrc32, declare it with its sharding_key';

/** Returns the placement of the rows, or why it is unknown. Null if the space is not sharded. */
export function placementOf(space: SurveyedSpace, bucketCount: number | null): Placement | string | null {
  const { tuples, format, ddl } = space;
  const bucketField = bucketFieldOf(space);
  if (bucketField === null || bucketCount === null) return null;
  if (ddl.hasOtherFunction) return '_ddl_sharding_func names another function than strcrc32';
  const named = ddl.key?.map((name) => format.findIndex((field) => field.name === name));
  if (named === undefined && bucketCount ** countBuckets(space, bucketField) < minOdds)
    return `it has too few rows to tell its sharding key: ${byHand}`;
  const [first, second] = (named === undefined ? candidatesOf(space, bucketField) : [named])
    .map((key) => ({ key, bucketField, bucketCount }))
    .filter((placement) => tuples.every((tuple) => isPlacedBy(placement, tuple)));
  if (first === undefined)
    return `its bucket_id is not the strcrc32 of its fields for ${bucketCount} buckets: it has another function, or a replica set is missing`;
  return second?.key.length === first.key.length ? `several sharding keys fit its rows: ${byHand}` : first;
}

const countBuckets = ({ tuples }: SurveyedSpace, bucketField: number): number =>
  new Set(tuples.map((tuple) => bucketIn(tuple, bucketField))).size;

/** Each field, each pair, and the first parts of each index; the shortest first. */
function candidatesOf({ sample, indexes }: SurveyedSpace, bucketField: number): readonly Key[] {
  const isPart = (field: number): boolean =>
    field !== bucketField && sample.every((types) => (types[field] ?? 'any') !== 'any');
  const fields = [...(sample[0] ?? []).keys()].slice(0, 100).filter(isPart);
  const pairs = fields.flatMap((a) => fields.filter((b) => b !== a).map((b) => [a, b]));
  const prefixes = indexes
    .map(({ parts }) => parts.map(({ field }) => field).filter(isPart))
    .flatMap((parts) => parts.map((_, at) => parts.slice(0, at + 1)));
  const keys = [...fields.map((field) => [field]), ...pairs, ...prefixes];
  return [...new Map(keys.map((key) => [key.join(), key])).values()].toSorted((a, b) => a.length - b.length);
}

/** Each row fits twice the true number of buckets half of the time, so this many do once in 65,536 times. */
const minEvidence = 16;
const factors = Array.from({ length: 99 }, (_, at) => at + 2);

/** The rows of buckets 1 to 1,500 of 3,000 also fit a cluster of 1,500. Only then do they fit both numbers. */
export function hasMoreBuckets(spaces: readonly SurveyedSpace[], bucketCount: number): boolean {
  const rows = spaces.flatMap((space) => {
    const placement = placementOf(space, bucketCount);
    if (placement === null || typeof placement === 'string') return [];
    return space.tuples.map((tuple) => ({ placement, tuple }));
  });
  const keys = rows.map(({ placement, tuple }) =>
    placement.key.map((at) => tuple[at]?.toString('hex')).join(),
  );
  const fit = (count: number): boolean =>
    rows.every(({ placement, tuple }) => isPlacedBy({ ...placement, bucketCount: count }, tuple));
  return new Set(keys).size >= minEvidence && factors.some((factor) => fit(factor * bucketCount));
}
