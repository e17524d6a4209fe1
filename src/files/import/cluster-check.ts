import { keyOfId } from '../../records/model/ids.js';
import { idOf, Row } from '../../records/model/row.js';
import { findSpace, type Fields, type Space, type SpaceField } from '../../records/model/space.js';
import { keyOfValue } from '../../records/model/values.js';
import { relationsIn, testedFieldsOf, type RowFilter } from '../../records/query/filter.js';
import { upsertKeysOf } from '../../records/query/upserts.js';
import type { Store } from '../../records/store/store.js';
import type { StoredValue } from '../../records/values/stored-value.js';
import { idAdvice, type FileRow, type Problem } from '../read/row-file.js';
import { readStored } from './differences.js';
import { namesOf } from './options.js';
import type { Plan } from './plan.js';
import { StoredRows } from './stored-rows.js';

/* The problems that reads can tell. Rows that the caller cannot see, triggers and other clients can cause more in the write. */

interface Scope {
  readonly plan: Plan;
  readonly store: Store;
  readonly spaces: readonly Space[];
  /** True if the space had no rows when the check began. */
  readonly isEmpty: boolean;
}

/** `stored` has the row that each one would update, or null. */
export async function checkInCluster(
  rows: readonly FileRow[],
  stored: readonly (Row | null)[],
  scope: Scope,
): Promise<readonly Problem[]> {
  const { plan, store, isEmpty } = scope;
  const { space, by } = plan;
  const own = new StoredRows(store, space);
  const findStored = async (key: Fields, isWanted: (row: FileRow, at: number) => boolean) =>
    isEmpty
      ? []
      : own.find(
          key,
          rows.map((row, at) => (isWanted(row, at) ? plan.knownPartsOf(row, key) : null)),
        );
  const findHolders = async ({ key }: { readonly key: Fields }) => ({
    key,
    found: await findStored(key, (row, at) => key.some((field) => isNewValue(row, field, stored[at]))),
  });
  const [holders, missing] = await Promise.all([
    Promise.all(plan.indexes.filter(({ key }) => key !== by).map(findHolders)),
    Promise.all(
      space.fields.map((field) =>
        findMissing(
          rows.filter((row, at) => isNewValue(row, field, stored[at])),
          field,
          scope,
        ),
      ),
    ),
  ]);
  const isSame = (a: Row, b: Row) => keyOfId(space, idOf(space, a)) === keyOfId(space, idOf(space, b));
  const conflicts = rows.flatMap((row, at) => {
    const target = stored[at] ?? null;
    if (target === null && !plan.isNew(row) && plan.omittedIn(row).length > 0)
      return row.problems.length > 0 ? [] : plan.notFound(row);
    const contradiction = target && plan.contradictionOf(row, target);
    if (contradiction !== null) return contradiction;
    return holders.flatMap(({ key, found }) => {
      const holder = found[at] ?? null;
      if (holder === null || (target !== null && isSame(holder, target))) return [];
      return problemOfTaken(plan, row, key);
    });
  });
  const problems = [...conflicts, ...missing.flat()];
  const invalid = new Set(problems.map(({ line }) => line));
  const testing = (space.hasRules ? rows : []).map(async (row, at) =>
    row.problems.length > 0 || invalid.has(row.line) || (await isPermitted(row, stored[at] ?? null, scope))
      ? []
      : plan.problemOf(row, [], 'is not allowed: the rules do not let your token write it'),
  );
  return [...problems, ...(await Promise.all(testing)).flat()];
}

function problemOfTaken(plan: Plan, row: FileRow, key: Fields): Problem {
  const upsertBy = namesOf(key);
  if (plan.by !== null || !upsertKeysOf(plan.space).map(namesOf).includes(upsertBy))
    return plan.problemOf(row, key, 'is already taken by another row');
  const flag = key === plan.space.key ? '--upsert' : `--by ${upsertBy}`;
  return { ...plan.problemOf(row, key, `is already taken: to update its row, use ${flag}`), upsertBy };
}

/** As in write/constraints.lua, a value that its stored row has already is checked neither as a unique key nor as a reference. */
const isNewValue = ({ values }: FileRow, field: SpaceField, target: Row | null | undefined): boolean =>
  values[field.index] != null && (!target || !hasValue(target, field, values[field.index] ?? null));

function hasValue(row: Row, field: SpaceField, value: StoredValue): boolean {
  if (Row.raw(row, field) === value) return true;
  const stored = readStored(row, field);
  return stored != null && keyOfValue(stored, field) === keyOfValue(value, field);
}

async function findMissing(
  rows: readonly FileRow[],
  field: SpaceField,
  { plan, store, spaces }: Scope,
): Promise<readonly Problem[]> {
  if (field.references === null) return [];
  const [target, isLink] = [findSpace(field.references, spaces), plan.links.includes(field)];
  const values = [...new Set(rows.map((row) => row.values[field.index] ?? null))].filter(
    (value) => value !== null && !(isLink && plan.ids.lineOf([value]) !== null),
  );
  const found = await new StoredRows(store, target).find(
    target.key,
    values.map((value) => [value]),
  );
  const missing = new Set(values.filter((_, at) => found[at] === null));
  const advice = field.type === 'string' ? `: ${idAdvice}` : '';
  return rows
    .filter((row) => missing.has(row.values[field.index] ?? null))
    .map((row) =>
      plan.problemOf(
        row,
        [field],
        `does not exist in ${target.name}${isLink ? ' or in this file' : ''}${advice}`,
      ),
    );
}

/** Tests the rules on the row before and after its step. True if only the node can tell. */
async function isPermitted(row: FileRow, stored: Row | null, { plan, store }: Scope): Promise<boolean> {
  const { space } = plan;
  const changes = plan.changesOf(row);
  const rule = store.ruleOfStep(plan.stepAgainst(row, stored), stored === null ? 'add' : 'update');
  const valueOf = (field: SpaceField): unknown => {
    if (stored === null) return plan.valueOf(row, field);
    return field.name in changes ? changes[field.name] : Row.raw(stored, field);
  };
  const isUnknown = (field: SpaceField): boolean => {
    if (field.isUpdateTime) return true;
    // The store knows the hidden value.
    if (stored !== null && Row.hides(stored, field)) return false;
    return (!field.isNullable || field.defaultsToNow) && valueOf(field) === null;
  };
  if (
    relationsIn(rule).some((related) => related.space === space.name) ||
    fieldsIn(space, rule).some(isUnknown)
  )
    return true;
  if (stored === null) return store.matches(space, rule, new Row(space.fields.map(valueOf)));
  return (await store.matches(space, rule, stored)) && store.matchesAfter(space, rule, { stored, changes });
}

const fieldsIn = (space: Space, filter: RowFilter): readonly SpaceField[] => [
  ...testedFieldsOf(space, filter),
  ...[filter.$and ?? [], filter.$or ?? [], filter.$not ?? []].flat().flatMap((part) => fieldsIn(space, part)),
];
