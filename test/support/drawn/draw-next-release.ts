import type { Dice } from '../dice.js';
import {
  getRows,
  getSpace,
  nameRow,
  toText,
  type Data,
  type Declaration,
  type Field,
  type Space,
} from './declaration.js';
import { drawDefault, drawReference, toUniqueValue } from './draw-declaration.js';
import {
  addCollation,
  addedPrefix,
  addFields,
  addIndexes,
  addTimestamp,
  changeDefaults,
  eraseField,
  isAdded,
  listFreeFields,
  renameField,
  type Change,
} from './draw-releases.js';
import { canBeIndexed, createField, fieldKinds, type FieldKind } from './field-kinds.js';

/* Draws the next release for the rows of the moment. Unlike those of draw-releases.ts, it can have constraints that the rows violate. */

export interface NextRelease {
  readonly declaration: Declaration;
  /** The rows as they would be after the release. */
  readonly data: Data;
}

const isComparable = (field: Field) => canBeIndexed(field) && field.domain.operators.includes('eq');

/** No rule names these fields. */
const listAddedFields = ({ fields }: Space) =>
  fields.filter((field) => isAdded(field) && isComparable(field));
const listNullableFields = (space: Space) =>
  listAddedFields(space).filter((field) => field.is_nullable === true);

const addNullableField: Change = ({ dice, space, suffix }) => {
  const kinds = Object.entries<FieldKind>(fieldKinds).filter(([, { operators }]) => operators.length > 0);
  const [kindName, kind] = dice.chance(0.3) ? ['quantity', fieldKinds.quantity] : dice.oneOf(kinds);
  const field = { ...createField(`${addedPrefix}optional_${kindName}_${suffix}`, kind), is_nullable: true };
  space.fields.push(field);
  return (row) => ({ ...row, [field.name]: null });
};

/** A nullable field is the first or the second of the index, and has no index of its own. */
const addIndexWithNulls: Change = ({ dice, space }) => {
  const names = (space.indexes ?? []).flat();
  const [field] = dice.someOf(
    listNullableFields(space).filter(({ name }) => !names.includes(name)),
    1,
    1,
  );
  if (field === undefined) return undefined;
  space.indexes = [...(space.indexes ?? []), dice.shuffle([field.name, 'amount'])];
  return undefined;
};

/** Few rows have the same `code`, and many the same `amount`. */
const addKey: Change = ({ dice, space }) => {
  const names = [
    ...(space.unique ?? []),
    ...(space.conditionalKeys ?? []).map(({ fields }) => fields),
  ].flat();
  const candidates = dice.chance(0.7) ? listNullableFields(space) : listAddedFields(space);
  const [field] = dice.someOf(
    candidates.filter(({ name }) => !names.includes(name)),
    1,
    1,
  );
  if (field === undefined) return undefined;

  const fields = dice.shuffle([field.name, dice.pick(['code', 'code', 'amount'])]);
  if (dice.chance(0.6)) space.unique = [...(space.unique ?? []), fields];
  else
    space.conditionalKeys = [
      ...(space.conditionalKeys ?? []),
      { fields, where: { is_done: { eq: dice.chance(0.5) } } },
    ];
  return undefined;
};

/** The new field is null in all rows, so they match the condition only after a write, a default, or a change of its comparison. */
const addKeyWithNewCondition: Change = ({ dice, space, suffix }) => {
  if ((space.conditionalKeys ?? []).some(({ fields }) => fields.join() === 'amount')) return undefined;
  const kind = { ...fieldKinds.word, examples: ['Ab', 'AB', 'ab'] };
  const field = { ...createField(`${addedPrefix}state_${suffix}`, kind), is_nullable: true };
  space.fields.push(field);
  const where = { [field.name]: dice.pick([{ eq: 'ab' }, { in: ['ab', 'b'] }]) };
  space.conditionalKeys = [...(space.conditionalKeys ?? []), { fields: ['amount'], where }];
  return (row) => ({ ...row, [field.name]: null });
};

const isPlainString = (field: Field) =>
  field.type === 'string' &&
  [field.values, field.lowercase, field.collation].every((key) => key === undefined);

const ignoreCase: Change = ({ dice, space }) => {
  const [field] = dice.someOf(listAddedFields(space).filter(isPlainString), 1, 1);
  if (field === undefined) return undefined;
  if (dice.chance(0.3)) {
    field.collation = 'unicode_ci';
    return undefined;
  }
  field.lowercase = true;
  return (row) => {
    const value = row[field.name] ?? null;
    return { ...row, [field.name]: value === null ? null : toText(value).toLowerCase() };
  };
};

/** The usual names of these enums are those of generated types, such as `ItemGroup`. */
const collidingNames = ['group', 'group_order', 'history', 'version'];

export const takesServedName = (field: Field): boolean =>
  collidingNames.includes(field.name) && field.enum_name === undefined;

const addCollidingEnum: Change = ({ dice, space, suffix }) => {
  const name = dice.oneOf(collidingNames);
  if (space.fields.some((field) => field.name === name)) return undefined;
  const field: Field = { ...createField(name, fieldKinds.stage), is_nullable: true };
  if (dice.chance(0.5)) field.enum_name = `Named${space.name.replaceAll('_', '')}${suffix}`;
  space.fields.push(field);
  return (row) => ({ ...row, [name]: null });
};

const dropIndex: Change = ({ dice, space }) => {
  const [dropped] = dice.someOf(space.indexes ?? [], 1, 1);
  if (dropped !== undefined) space.indexes = (space.indexes ?? []).filter((names) => names !== dropped);
  return undefined;
};

const replaceNulls: Change = ({ dice, space }) => {
  const fields = dice.someOf(listNullableFields(space), 1, 2);
  for (const field of fields) {
    delete field.is_nullable;
    field.default = drawDefault(dice, field);
  }
  return (row) => ({
    ...row,
    ...Object.fromEntries(fields.map((field) => [field.name, row[field.name] ?? field.default ?? null])),
  });
};

/** Older rows keep the default that they have shown. */
const allowNulls: Change = ({ dice, space }) => {
  for (const field of dice.someOf(listAddedFields(space), 1, 1)) field.is_nullable = true;
  return undefined;
};

const isQuantity = ({ type, max }: Field) => type === 'unsigned' && max === undefined;

const changeType: Change = ({ dice, space }) => {
  const [field] = dice.someOf(listAddedFields(space).filter(isQuantity), 1, 1);
  if (field === undefined) return undefined;
  field.type = 'decimal';
  field.domain = { ...field.domain, values: field.domain.values.map((value) => toText(value)) };
  if (field.default !== undefined) field.default = toText(field.default);
  return (row) => ({ ...row, [field.name]: row[field.name] === null ? null : toText(row[field.name]) });
};

/** The first rows have the ids from 1 to 12, unless a write has removed them. */
const addReferenceWithDefault: Change = ({ dice, declaration, space }) => {
  const isNew = ({ name }: Space) => !space.fields.some((field) => field.name === `${nameRow(name)}_id`);
  const [parent] = dice.someOf(
    declaration.spaces.slice(0, declaration.spaces.indexOf(space)).filter(isNew),
    1,
    1,
  );
  if (parent === undefined) return undefined;
  const reference = drawReference(dice, space, parent);
  // A unique field has no default.
  const id = reference.unique === true ? null : toUniqueValue(reference, dice.pick([1, 2, 999]));
  space.fields.push({ ...reference, ...(id === null ? { is_nullable: true } : { default: id }) });
  return (row) => ({ ...row, [reference.name]: id });
};

const eraseOrRename: Change = (scope) => {
  if (listFreeFields(scope.space).length === 0) return undefined;
  return scope.dice.pick([eraseField, renameField])(scope);
};

/** Each change with its chance in a space. Those that add fields come late, so that the others meet only stored fields. */
const changes: readonly (readonly [Change, number])[] = [
  [eraseOrRename, 0.3],
  [allowNulls, 0.15],
  [changeDefaults, 0.2],
  [replaceNulls, 0.45],
  [changeType, 0.3],
  [addCollation, 0.2],
  [ignoreCase, 0.4],
  [dropIndex, 0.1],
  [addFields, 0.15],
  [addNullableField, 0.7],
  [addTimestamp, 0.3],
  [addReferenceWithDefault, 0.15],
  [addIndexWithNulls, 0.4],
  [addKey, 0.5],
  [addKeyWithNewCondition, 0.3],
  [addIndexes, 0.1],
  [addCollidingEnum, 0.15],
];

/** `suffix` is different in each release. */
export function drawNextRelease(dice: Dice, current: NextRelease, suffix: string): NextRelease {
  // Tarantool 3 then rebuilds each space that gets an index.
  const { rebuild_min_rows: _former, ...lasting } = current.declaration.settings;
  const settings = dice.chance(0.25) ? { ...lasting, rebuild_min_rows: 1 } : lasting;
  const declaration = structuredClone({ ...current.declaration, settings, firstRows: {} });
  const data = { ...current.data };
  for (const { name } of declaration.spaces) {
    const space = getSpace(declaration, name);
    for (const [change, chance] of changes) {
      const convertRow = dice.chance(chance) ? change({ dice, declaration, space, suffix }) : undefined;
      if (convertRow !== undefined) data[name] = getRows(data, space).map(convertRow);
    }
  }
  return { declaration, data };
}
