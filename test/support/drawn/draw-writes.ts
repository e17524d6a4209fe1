import { listKeyFields, pickValues, toApi } from './api-values.js';
import {
  formatId,
  getRows,
  getSpace,
  isJson,
  isTimestamp,
  isInUniqueKey,
  type Field,
  type Row,
  type Space,
  type Value,
} from './declaration.js';
import { toUniqueValue } from './draw-declaration.js';
import type { Project } from './project.js';
import type { Sight } from './sight.js';
import type { Write } from './write-model.js';

/* Draws writes that a caller is likely to be allowed, with a small share of each kind of mistake. */

export interface WriteScope {
  readonly project: Project;
  readonly sight: Sight;
  readonly space: Space;
  /** Each add, update and upsert in the space of this field gives the field. */
  readonly givenField?: Field;
  /** The stored row to write. A new row gets those values of this row that rules test. */
  readonly givenRow?: Row;
}

export const writeKinds = ['add', 'update', 'update', 'upsert', 'remove'] as const;

/** Mostly a row that the caller sees. */
function drawRow({ project, sight, space }: WriteScope): Row | undefined {
  const stored = getRows(project.data, space);
  const visible = stored.filter((row) => sight.sees(space, row));
  const [row] = project.dice.someOf(visible.length > 0 && project.dice.chance(0.8) ? visible : stored, 1, 1);
  return row;
}

function drawValue(scope: WriteScope, field: Field): Value {
  const { project, sight, space } = scope;
  const { dice } = project;
  // Null in a unique key needs other permissions than a value, which the model does not know.
  const canBeNull = field.is_nullable === true && !isInUniqueKey(space, field.name);
  if (canBeNull && dice.chance(0.2)) return null;
  if (field.domain.invalid !== undefined && dice.chance(0.04)) return field.domain.invalid;
  if (field.references !== undefined) {
    const target = drawRow({ project, sight, space: getSpace(project.declaration, field.references) });
    return target?.['id'] ?? toUniqueValue(field, project.nextNumber());
  }

  // A space without a unique key on `code` can get one by a release.
  const canRepeat = field.name === 'code' && isInUniqueKey(space, 'code') && dice.chance(0.2);
  if (['id', 'slot', 'code'].includes(field.name) && !canRepeat)
    return toUniqueValue(field, project.nextNumber());
  const claimed = field.domain.claim === undefined ? [] : sight.readClaim(field.domain.claim, field);
  return dice.oneOf(
    claimed.length > 0 && dice.chance(field.preset === undefined ? 0.4 : 0.75)
      ? claimed
      : field.domain.values,
  );
}

export const drawValues = (scope: WriteScope, fields: readonly Field[]): Row =>
  Object.fromEntries(fields.map((field) => [field.name, drawValue(scope, field)]));

export const listSettableFields = ({ fields, key }: Space): readonly Field[] =>
  fields.filter((field) => !key.includes(field.name) && field.on_update === undefined && !isTimestamp(field));

const isRequired = (field: Field) =>
  field.is_nullable !== true && field.default === undefined && field.preset === undefined;

function drawNewValues(scope: WriteScope): Row {
  const { project, space, givenField, givenRow } = scope;
  const share = project.dice.pick([0.1, 0.4]);
  const isGiven = (field: Field) => field === givenField || isRequired(field) || project.dice.chance(share);
  const values = drawValues(scope, listSettableFields(space).filter(isGiven));
  if (givenRow === undefined) return values;

  const rules = JSON.stringify([space.read, space.write, space.add, space.update, space.remove, space.rules]);
  const isCopied = ({ name, references }: Field) =>
    (references !== undefined || rules.includes(`"${name}"`)) &&
    givenRow[name] !== null &&
    !isInUniqueKey(space, name) &&
    name !== 'code';
  return { ...values, ...pickValues(listSettableFields(space).filter(isCopied), givenRow) };
}

function drawUpdate(scope: WriteScope, stored: Row): Pick<Write, 'values' | 'increment'> {
  const { project, space } = scope;
  const { dice } = project;
  const settable = listSettableFields(space);
  // Only a change of a field that a rule tests makes the two states of a row differ for that rule.
  const rules = JSON.stringify([space.read, space.write, space.update, space.rules]);
  const tested = settable.filter(
    ({ name, write, update }) =>
      (write ?? update) !== undefined || rules.includes(`"${name.replace(/_id$/, '')}`),
  );
  const given = settable.filter((field) => field === scope.givenField);
  const candidates = tested.length > 0 && dice.chance(0.6) ? tested : settable;
  const fields = [...given, ...dice.someOf(candidates, 1 - given.length, 2 - given.length)];
  const repeated = fields.filter(({ name }) => stored[name] != null);
  const values = { ...drawValues(scope, fields), ...(dice.chance(0.1) && pickValues(repeated, stored)) };
  if ('amount' in values || dice.chance(0.85)) return { values };
  return { values: dice.chance(0.5) ? values : {}, increment: { amount: dice.pick([-1, 1, 2]) } };
}

const canBeExpected = (field: Field) =>
  !isJson(field) && field.lowercase !== true && field.domain.invalid === undefined;

function drawExpected(scope: WriteScope, stored: Row): Pick<Write, 'expected'> {
  const { dice } = scope.project;
  if (dice.chance(0.85)) return {};
  const fields = dice.someOf(listSettableFields(scope.space).filter(canBeExpected), 1, 1);
  return { expected: dice.chance(0.7) ? pickValues(fields, stored) : drawValues(scope, fields) };
}

export function drawWrite(scope: WriteScope, kind: Write['kind']): Write {
  const { project, space } = scope;
  const { dice } = project;
  const stored = scope.givenRow ?? drawRow(scope);
  const newKey = drawValues(scope, listKeyFields(space));
  const storedKey = stored === undefined ? newKey : pickValues(listKeyFields(space), stored);
  if (kind === 'add')
    return { kind, space, key: dice.chance(0.05) ? storedKey : newKey, values: drawNewValues(scope) };
  if (kind === 'upsert') {
    const values = drawNewValues(scope);
    const isByCode =
      space.key.length === 1 && space.fields.some(({ name, unique }) => name === 'code' && unique === true);
    if (!isByCode || dice.chance(0.5))
      return { kind, space, key: dice.chance(0.6) ? storedKey : newKey, values };
    return {
      kind,
      space,
      key: newKey,
      by: 'code',
      values: { ...values, ...(dice.chance(0.7) && stored && { code: stored['code'] ?? null }) },
    };
  }

  const target = {
    kind,
    space,
    key: dice.chance(0.03) ? newKey : storedKey,
    ...drawExpected(scope, stored ?? {}),
  };
  return kind === 'remove' ? { ...target, values: {} } : { ...target, ...drawUpdate(scope, stored ?? {}) };
}

/** Returns the call of `db` that `makeCalls` of operations.ts makes. `id` replaces that of the write. */
export function toCall(write: Write, id = formatId(write.space, write.key)): Value {
  const { kind, space, key, values, increment, expected, by } = write;
  const options = toApi({
    ...(increment && { increment }),
    ...(expected && { expected }),
    ...(by !== undefined && { by }),
  });
  if (kind === 'remove') return [space.name, kind, id, options];
  if (kind === 'update') return [space.name, kind, id, toApi(values), options];
  return [space.name, kind, toApi({ ...key, ...values }), ...(kind === 'upsert' ? [options] : [])];
}
