import { Dice } from '../dice.js';
import {
  declareWithoutRows,
  getField,
  getRows,
  getSpace,
  isInUniqueKey,
  listUniqueKeys,
  toMap,
  type Data,
  type Declaration,
  type Field,
  type Row,
  type Space,
} from './declaration.js';
import { drawDefault, drawReference } from './draw-declaration.js';
import { canBeIndexed, createField, fieldKinds, type FieldKind } from './field-kinds.js';
import { newTimePrefix } from './write-model.js';

/* Draws releases that rebuild spaces, and tells from docs/releases.md what becomes of the stored rows. */

export interface Release {
  readonly declaration: Declaration;
  readonly rebuiltSpaces: readonly string[];
  /** True if the former declaration means the same until the rebuild has ended, so that the model can predict writes meanwhile. */
  readonly allowsWrites: boolean;
  readonly convert: (data: Data) => Data;
}

interface ChangeScope {
  readonly dice: Dice;
  readonly declaration: Declaration;
  readonly space: Space;
  /** Different in each release. */
  readonly suffix: string;
}

type ConvertRow = (row: Row) => Row;

/** Edits the space. Returns what becomes of each row, unless the rows stay as they are. */
export type Change = (scope: ChangeScope) => ConvertRow | undefined;

export const addedPrefix = 'new_';

export const isAdded = ({ name }: Field): boolean => name.startsWith(addedPrefix);

/** No rule, key or index over several fields names these fields. */
export function listFreeFields(space: Space): readonly Field[] {
  const names = [...(space.indexes ?? []), ...listUniqueKeys(space).map(({ fields }) => fields)].flat();
  const namesInConditions = listUniqueKeys(space).flatMap(({ where }) => Object.keys(toMap(where)));
  return space.fields.filter(
    (field) => isAdded(field) && ![...names, ...namesInConditions].includes(field.name),
  );
}

const listIndexableFields = ({ fields, key }: Space): readonly Field[] =>
  fields.filter(
    (field) => canBeIndexed(field) && !key.includes(field.name) && field.references === undefined,
  );

export const addFields: Change = ({ dice, space, suffix }) => {
  const kinds = [
    ...dice.someOf(Object.entries<FieldKind>(fieldKinds), 2, 2),
    ['flag', fieldKinds.is_open] as const,
  ];
  const fields = kinds.map(([name, kind]) => createField(`${addedPrefix}${name}_${suffix}`, kind));
  for (const field of fields) {
    if (dice.chance(0.3)) field.is_nullable = true;
    if (field.is_nullable !== true || dice.chance(0.5)) field.default = drawDefault(dice, field);
  }
  space.fields.splice(dice.between(1, space.fields.length), 0, ...fields);
  const values = fields.map((field) => [field.name, field.is_nullable === true ? null : field.default]);
  return (row) => ({ ...row, ...Object.fromEntries(values) });
};

export const addTimestamp: Change = ({ dice, space, suffix }) => {
  if (dice.chance(0.7)) return undefined;
  const name = `since_${suffix}`;
  space.fields.push({ name, type: 'datetime', default: 'now', domain: { values: [], operators: [] } });
  return (row) => ({ ...row, [name]: newTimePrefix });
};

/** The new index over several fields makes sure that the space is rebuilt. */
export const addIndexes: Change = ({ dice, space }) => {
  const fields = listIndexableFields(space);
  // A rebuild stores the defaults of the indexed fields, and must tell a missing value from a falsy one.
  for (const field of fields) if (dice.chance(field.default ? 0.6 : 0.2)) field.index = true;
  const indexes = [...(space.indexes ?? []), ...(space.unique ?? [])];
  const leading = dice.oneOf(fields.filter(({ name }) => !indexes.some(([first]) => first === name)));
  const others = dice.someOf(
    fields.filter((field) => field !== leading),
    1,
    2,
  );
  space.indexes = [...(space.indexes ?? []), [leading, ...others].map(({ name }) => name)];
  return undefined;
};

export const renameField: Change = ({ dice, space, suffix }) => {
  const [field] = dice.someOf(
    listFreeFields(space).filter((each) => each.renamed_from === undefined),
    0,
    1,
  );
  if (field === undefined) return undefined;
  const [former, name] = [field.name, `${field.name}_${suffix}`];
  Object.assign(field, { name, renamed_from: former });
  return ({ [former]: value = null, ...others }) => ({ ...others, [name]: value });
};

export const eraseField: Change = ({ dice, space }) => {
  const [field] = dice.someOf(
    listFreeFields(space).filter((each) => each.renamed_from === undefined),
    0,
    1,
  );
  if (field === undefined) return undefined;
  space.fields = space.fields.filter((each) => each !== field);
  space.removed = [...(space.removed ?? []), field.name];
  return ({ [field.name]: _erased, ...others }) => others;
};

/** Older rows keep the default that they have shown. */
export const changeDefaults: Change = ({ dice, space }) => {
  const fields = space.fields.filter((field) => field.default !== undefined && field.default !== 'now');
  for (const field of dice.someOf(fields, 1, 4)) field.default = drawDefault(dice, field);
  return undefined;
};

/** A nullable field gets a default in place of null, and another field becomes required. */
const requireFields: Change = ({ dice, space }) => {
  const withDefaults = space.fields.filter(
    (field) => field.is_nullable !== true && ![undefined, 'now'].some((each) => each === field.default),
  );
  for (const field of dice.someOf(withDefaults, 0, 1)) delete field.default;

  const [field] = dice.someOf(
    listFreeFields(space).filter((each) => each.is_nullable === true),
    1,
    1,
  );
  if (field === undefined) return undefined;
  const [name, value] = [field.name, drawDefault(dice, field)];
  delete field.is_nullable;
  field.default = value;
  return (row) => ({ ...row, [name]: row[name] ?? value });
};

/** draw-writes.ts repeats a code only in a space that has a unique key with that field. */
const addUniqueKey: Change = ({ dice, space }) => {
  if (isInUniqueKey(space, 'code')) return undefined;
  if (dice.chance(0.5)) getField(space, 'code').unique = true;
  else space.unique = [['code', 'tenant']];
  return undefined;
};

export const addCollation: Change = ({ declaration, space }) => {
  const field = space.fields.find(({ name, immutable }) => name === 'word' && immutable !== true);
  // A rule cannot compare a claim with a collated field.
  const isCompared = JSON.stringify(declareWithoutRows(declaration)).includes('"claim":"word"');
  if (field !== undefined && !isCompared && !JSON.stringify(space.checks ?? {}).includes('"word"'))
    field.collation = 'unicode_ci';
  return undefined;
};

const addReference: Change = ({ dice, declaration, space }) => {
  const earlier = declaration.spaces.slice(0, declaration.spaces.indexOf(space));
  const [parent] = dice.someOf(
    earlier.filter(({ name }) => !space.fields.some(({ references }) => references === name)),
    1,
    1,
  );
  if (parent === undefined) return undefined;
  const reference = drawReference(dice, space, parent);
  space.fields.push({
    ...reference,
    is_nullable: true,
    on_remove: dice.pick(['restrict', 'cascade', 'set_null']),
  });
  return (row) => ({ ...row, [reference.name]: null });
};

const compatibleChanges = [eraseField, renameField, addFields, addTimestamp, addIndexes];
const strictChanges = [changeDefaults, requireFields, addUniqueKey, addCollation, addReference, addIndexes];

/** The first release leaves rows that lack fields. The next ones rebuild one space each, under writes. */
const plans = [
  { changes: compatibleChanges, allowsWrites: false },
  { changes: compatibleChanges, allowsWrites: true },
  { changes: compatibleChanges, allowsWrites: true },
  { changes: strictChanges, allowsWrites: false },
];

export function drawReleases(seed: number, first: Declaration): readonly Release[] {
  const dice = new Dice(seed);
  let latest = first;
  return plans.map(({ changes, allowsWrites }, number) => {
    const declaration = structuredClone({ ...latest, firstRows: {} });
    latest = declaration;
    const names = declaration.spaces.map(({ name }) => name);
    const rebuiltSpaces = allowsWrites ? [dice.oneOf(names)] : names;
    const suffix = String.fromCharCode('a'.charCodeAt(0) + number);
    const conversions = rebuiltSpaces.flatMap((name) => {
      const scope = { dice, declaration, space: getSpace(declaration, name), suffix };
      return changes.map((change) => ({ name, convertRow: change(scope) }));
    });

    function convert(data: Data): Data {
      const converted = { ...data };
      for (const { name, convertRow } of conversions)
        if (convertRow !== undefined) converted[name] = getRows(converted, { name }).map(convertRow);
      return converted;
    }
    return { declaration, rebuiltSpaces, allowsWrites, convert };
  });
}
