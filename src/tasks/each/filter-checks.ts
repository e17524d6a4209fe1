import { claimFirstOccurrence } from '../../base/first-occurrence.js';
import type { TaskKind } from '../../extensions/tasks/task-kind.js';
import { ReadNotRepeatableError } from '../../records/model/errors.js';
import { type Space } from '../../records/model/space.js';
import { toDependencyFilter } from '../../records/query/derived-reads.js';
import {
  createCompoundFilter,
  intersectFilters,
  listRelationFilters,
  flattenAnd,
  type FieldConditions,
  type RowFilter,
} from '../../records/query/filter.js';
import { leaderMode } from '../../records/query/read-mode.js';
import { type Read, type SeenRead } from '../../records/query/read.js';
import { NodeReach } from '../../records/store/joins/reach.js';

/*
 * A row can stop matching the filter of `each` although the row is unchanged: an empty cart gets an item. So the commit of a serializable
 * task has a "filter check" before the steps of each row: a count of that row under the conditions that depend on other rows.
 * A failed check is a conflict. A check that no transaction can make is left out, with a warning.
 */

/** `result` is the number of the checked rows. */
export type FilterCheck = SeenRead & { readonly result: number };

interface FilterScope {
  readonly kind: TaskKind;
  readonly space: Space;
  readonly spaces: readonly Space[];
  /** Adds the rules of related spaces, and those of derived fields. */
  readonly completeRead: (read: Read) => Read;
}

/** Returns the read that `createFilterCheck` narrows to some rows, or null if commits have nothing to check. */
export function planFilterChecks(filter: RowFilter, scope: FilterScope): Read | null {
  const { kind, space, spaces } = scope;
  if (kind.isolation !== 'serializable') return null;

  const reach = new NodeReach(spaces, { isSelectOnly: false });
  const checked: RowFilter[] = [];
  for (const condition of splitConditions(filter)) {
    const count = createCount(condition, scope);
    if (listRelationFilters(toDependencyFilter(count)).length === 0) continue;
    if (reach.coversFilter(space, count.filter)) checked.push(condition);
    else warnOfUncheckedFilter(kind, 'shard');
  }
  return checked.length === 0 ? null : createCount(intersectFilters(checked), scope);
}

/** Creates the check of the `rowCount` rows that `keys` selects. */
export const createFilterCheck = (planned: Read, keys: RowFilter, rowCount: number): FilterCheck => ({
  read: { ...planned, filter: intersectFilters([keys, planned.filter]) },
  stepCount: 0,
  result: rowCount,
});

/** Splits a filter into the smallest parts that must all match. */
const splitConditions = (filter: RowFilter): readonly RowFilter[] =>
  flattenAnd(filter).flatMap(({ $and: _and, $related = [], ...others }) => [
    ...Object.entries<FieldConditions>(others).map(([key, value]) => ({ [key]: value })),
    ...$related.map((related) => createCompoundFilter({ $related: [related] })),
  ]);

const createCount = (filter: RowFilter, { space, completeRead }: FilterScope): Read =>
  completeRead({ kind: 'count', space, filter, mode: leaderMode });

type Obstacle = ReadNotRepeatableError['reason'];

/** Returns why a refused commit should be repeated without its checks. Null for any other error, and if a smaller batch can help. */
export function findCheckObstacle(error: unknown, checks: readonly FilterCheck[]): Obstacle | null {
  if (checks.length === 0 || !(error instanceof ReadNotRepeatableError)) return null;
  const rowCount = checks.reduce((sum, { result }) => sum + result, 0);
  return rowCount === 1 || error.reason === 'engine' ? error.reason : null;
}

const obstacleTexts: Readonly<Record<Obstacle, string>> = {
  scan: 'read so many rows',
  shard: 'read another shard',
  engine: 'read both memtx and vinyl',
};

/** Warns once for each kind. */
export function warnOfUncheckedFilter(kind: TaskKind, obstacle: Obstacle): void {
  if (!claimFirstOccurrence(kind, 'unchecked filter')) return;
  process.emitWarning(
    `${kind.place}: ${kind.name} can write a row that no longer matches each.filter, because a commit cannot ${obstacleTexts[obstacle]} to check it. To rule that out, filter by stored fields of the row`,
  );
}
