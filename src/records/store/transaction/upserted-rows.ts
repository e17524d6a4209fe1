import type { Id } from '../../model/ids.js';
import { readRowId } from '../../model/row.js';
import type { Space, SpaceField } from '../../model/space.js';
import { createIdFilter, everyRow, intersectFilters, type RowFilter } from '../../query/filter.js';
import { leaderMode } from '../../query/read-mode.js';
import {
  createFirstRowsRead,
  createRowRead,
  type Read,
  type ReadKind,
  type ReadResults,
  type SeenRead,
} from '../../query/read.js';
import type { WriteStep } from '../../query/write.js';
import type { StoredValue } from '../../values/stored-value.js';
import { arePlainlyEqual } from './known-values.js';
import type { NewIds } from './new-ids.js';
import type { PendingSteps } from './pending-steps.js';

export interface UpsertScope {
  readonly pending: PendingSteps;
  readonly newIds: NewIds;
  readonly getRule: (space: Space) => RowFilter | undefined;
  readonly readAfter: <Kind extends ReadKind>(
    read: Read<Kind>,
    stepCount: number,
  ) => Promise<ReadResults[Kind]>;
  readonly resolveId: (index: number) => Promise<Id>;
  /** Gets a read that the commit must verify, even without isolation. */
  readonly requireResult: (seen: SeenRead) => void;
}

interface Lookup {
  readonly step: WriteStep<'upsert'>;
  readonly index: number;
  /** Selects the row with the key of the step. */
  readonly read: Read<'page'>;
}

/** With a collation, `eq` also matches spellings that a unique index tells apart, such as ı and I. The bounds do not. */
const toKeyCondition = ({ collation }: SpaceField, value: StoredValue) =>
  collation === null ? { eq: value } : { eq: value, gte: value, lte: value };

/** Resolves to the id of the row that an upsert by a secondary key will update, or to null if the upsert will add a row. */
export async function findUpsertedRow(
  step: WriteStep<'upsert'>,
  index: number,
  scope: UpsertScope,
): Promise<Id> {
  const { space, by } = step;
  const conditions = by.map(
    (field) => [field.name, toKeyCondition(field, scope.newIds.findNewValue(step, field))] as const,
  );
  if (conditions.some(([, { eq }]) => eq === null)) return null;

  const selection = {
    space,
    rule: scope.getRule(space),
    filter: Object.fromEntries(conditions),
    mode: leaderMode,
  };
  const lookup = { step, index, read: createFirstRowsRead(selection, 1) };
  const pendingId = await findPendingRow(lookup, scope);
  if (pendingId !== null) return pendingId;

  const id = await readVisibleId(lookup, scope);
  const filter =
    id === null ? selection.filter : intersectFilters([selection.filter, createIdFilter(space, id)]);
  scope.requireResult({
    read: { ...selection, kind: 'count', filter },
    stepCount: index,
    result: id === null ? 0 : 1,
  });
  return id;
}

/**
 * Finds the row to which an earlier step has given the same key. That needs no read: the key is unique, so the upsert either updates
 * this row, or is refused.
 */
async function findPendingRow(
  { step, index, read }: Lookup,
  { pending, newIds, resolveId }: UpsertScope,
): Promise<Id> {
  // A trigger can store another key.
  if (step.space.isExisting) return null;

  const givesSameKey = (other: WriteStep): boolean =>
    step.by.every((field) => {
      const givesField = other.kind === 'add' || (other.kind === 'upsert' && other.by.includes(field));
      return (
        givesField &&
        arePlainlyEqual(newIds.findNewValue(other, field), newIds.findNewValue(step, field), field)
      );
    });
  const earlier = pending.findLastMatch(read, index, givesSameKey);
  if (earlier === undefined) return null;

  // The earlier step can need its own predecessor, and so on. Each of these calls begins with an empty stack.
  const id = await Promise.resolve(earlier).then(resolveId);
  return pending.canLoseKey(earlier, step.by, index) ? null : id;
}

async function readVisibleId({ index, read }: Lookup, { pending, readAfter }: UpsertScope): Promise<Id> {
  const { space, rule } = read;
  // A list with such a rule would depend on all steps. The rule of a single row depends only on the rows that it reaches.
  const defersRule = pending.canChangeRelatedRows(read, index);
  const { rows } = await readAfter<'page'>(defersRule ? { ...read, rule: everyRow } : read, index);
  if (rows[0] === undefined) return null;

  const id = readRowId(space, rows[0]);
  if (!defersRule) return id;
  const visibleRow = await readAfter<'row'>({ ...createRowRead(space, id, leaderMode), rule }, index);
  return visibleRow && readRowId(space, visibleRow);
}
