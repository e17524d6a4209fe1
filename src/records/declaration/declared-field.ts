import { asObject } from '../../base/json.js';
import { avoiding, camelCase } from '../model/names.js';
import type { SpaceField } from '../model/space.js';
import { toNormal } from '../model/values.js';
import { problemWithChoice } from '../values/enum-type.js';
import { noLimits } from '../values/field-type.js';
import { fieldTypes, isTypeName, storedTypeOf, typeNames } from '../values/field-types.js';
import { idLimits } from '../values/number-types.js';
import { isStoredValue, type Limits, type StoredValue } from '../values/stored-value.js';
import {
  checkKeys,
  identifierRule,
  isEntry,
  isIdentifier,
  isPermission,
  type Entry,
  type Report,
  type Values,
} from './declared-entries.js';
import { problemsWithValues } from './declared-values.js';

/* The fields of a declaration. See declaration.ts. */

const fieldKeys = {
  collation: 'string',
  default: 'any',
  deprecated: 'any',
  description: 'string',
  index: 'boolean',
  inverse: 'string',
  is_nullable: 'boolean',
  max: 'number',
  min: 'number',
  multiline: 'boolean',
  name: 'any',
  on_remove: 'string',
  on_update: 'any',
  permission: 'string',
  read: 'any',
  references: 'string',
  renamed_from: 'string',
  trim: 'boolean',
  type: 'any',
  unique: 'boolean',
  values: 'list',
  write: 'any',
} as const;

const serialKeys = {
  description: 'string',
  generated: 'boolean',
  name: 'any',
  renamed_from: 'string',
  type: 'any',
} as const;

/** Without `permission` and rules: ids and cursors have the values of a key. */
const primaryKeyKeys = {
  default: 'any',
  deprecated: 'any',
  description: 'string',
  generated: 'boolean',
  index: 'boolean',
  inverse: 'string',
  max: 'number',
  min: 'number',
  name: 'any',
  on_remove: 'string',
  references: 'string',
  renamed_from: 'string',
  type: 'any',
  unique: 'boolean',
  values: 'list',
} as const;

/** What fields need to know about their space, and about those that they refer to, before these are checked. */
export interface Outline {
  readonly isExisting: boolean;
  /** The positions of the fields of the primary key. */
  readonly key: readonly number[];
  /** The type of the first of them. */
  readonly keyType: unknown;
  readonly isSerial: boolean;
  readonly isReadOnly: boolean;
}

export interface FieldPlace {
  readonly index: number;
  readonly path: string;
  readonly space: Outline;
  readonly outlineOf: (space: string) => Outline;
}

type FieldKeys = Values<typeof fieldKeys & typeof primaryKeyKeys>;

function checkFieldKeys(given: Entry, { index, path, space }: FieldPlace, report: Report): FieldKeys {
  if (!space.key.includes(index)) return checkKeys(given, fieldKeys, path, report);
  if (!space.isSerial) return checkKeys(given, primaryKeyKeys, path, report);
  const needsGivenIds = (key: string) =>
    Object.hasOwn(primaryKeyKeys, key) && !Object.hasOwn(serialKeys, key);
  for (const key of Object.keys(given).filter(needsGivenIds).toSorted())
    report(`${path}.${key}`, 'is not for a generated id; if clients give the ids, add generated: false');
  const others = Object.entries(given).filter(([key]) => !needsGivenIds(key));
  return checkKeys(Object.fromEntries(others), serialKeys, path, report);
}

export function parseField(given: unknown, place: FieldPlace, report: Report): SpaceField | null {
  const { path, space } = place;
  if (!isEntry(given)) {
    report(path, 'must be a map with name and type');
    return null;
  }
  const keys = checkFieldKeys(given, place, report);
  const { type, permission } = keys;
  const name = isIdentifier(keys.name) ? keys.name : null;
  report(`${path}.name`, name === null && identifierRule);
  const typeProblem = problemWithType(keys, place);
  report(`${path}.type`, typeProblem);
  report(
    `${path}.permission`,
    permission !== undefined && !isPermission(permission) && 'must have the form salaries:read',
  );
  // Checks of limits and values would report the same mistake again.
  if (typeProblem !== null || !isTypeName(type)) return null;
  const unlimited = fieldOf({ ...keys, name: name ?? '', type }, place);
  const limits = parseLimits(keys, unlimited, path, report);
  const field = { ...unlimited, ...limits, values: parseValues(keys, unlimited, `${path}.values`, report) };
  for (const [key, problemOf] of Object.entries(keyChecks))
    report(`${path}.${key}`, Reflect.get(keys, key) !== undefined && problemOf(field, keys, space));
  report(path, (field.isKey || field.isIndexed) && problemWithIndexOn(field));
  const defaultValue = parseDefault(keys.default, field, `${path}.default`, report);
  return name === null ? null : { ...field, default: defaultValue };
}

export const problemWithIndexOn = ({ type }: SpaceField): string | null =>
  fieldTypes[type].isUnordered ? `a field of type ${type} cannot be in a key or an index` : null;

type KeyCheck = (field: SpaceField, keys: FieldKeys, space: Outline) => string | false;

/** Each returns why a field cannot have its key, in the order of declared_field.lua. */
const keyChecks: Partial<Record<keyof FieldKeys, KeyCheck>> = {
  multiline: ({ isMultiline, type }) => isMultiline && type !== 'string' && 'is for strings only',
  trim: ({ type }) => type !== 'string' && 'is for strings only',
  collation({ type, references, collation }) {
    if (type !== 'string' || references !== null) return 'is for strings only, not for references';
    return collation === null && 'must be unicode_ci';
  },
  inverse({ references, inverse }) {
    if (references === null) return 'is for a field with references only';
    return inverse === null && identifierRule;
  },
  on_remove({ references, onRemove, isNullable }, { on_remove: given }, { isReadOnly }) {
    if (references === null) return 'is for a field with references only';
    if (onRemove === 'restrict') return given !== onRemove && 'must be restrict, cascade or set_null';
    if (isReadOnly) return 'is not for a space with read_only: true';
    return onRemove === 'set_null' && !isNullable && 'set_null needs is_nullable: true';
  },
  on_update({ type, isNullable }, keys) {
    if (keys.on_update !== 'now' || type !== 'datetime')
      return 'must be now, and is for the type datetime only';
    return keys.default == null && !isNullable && 'needs default: now, or is_nullable: true';
  },
  deprecated: (_, { deprecated }) =>
    deprecated !== null && !['boolean', 'string'].includes(typeof deprecated) && 'must be true, or a text',
  generated: (_, { generated }, { isSerial }) =>
    generated === true && !isSerial && 'is for a key of one unsigned field, and not in an existing space',
};

function parseValues(keys: FieldKeys, field: SpaceField, path: string, report: Report): SpaceField['values'] {
  if (keys.values === undefined) return null;
  const problems = problemsWithValues(keys.values, field, Object.keys(keys));
  for (const [place, problem] of problems) report(path + place, problem);
  return problems.length === 0 ? keys.values.map(String) : null;
}

function fieldOf(
  keys: FieldKeys & Pick<SpaceField, 'name' | 'type'>,
  { index, path, space, outlineOf }: FieldPlace,
): SpaceField {
  const { name, type, references = null, description = null } = keys;
  const isKey = space.key.includes(index);
  const isWholeKey = isKey && space.key.length === 1;
  return {
    name,
    renamedFrom: keys.renamed_from ?? null,
    deprecation: deprecationOf(keys),
    graphqlName: isKey && space.isSerial ? 'id' : avoiding(camelCase(name), isWholeKey ? [] : ['id']),
    index,
    type,
    isKey,
    isSerial: references === null ? isKey && space.isSerial : outlineOf(references).isSerial,
    isExisting: space.isExisting,
    isNullable: keys.is_nullable === true,
    isIndexed: space.key[0] === index || keys.index === true || keys.unique === true || references !== null,
    isUnique: isWholeKey || keys.unique === true,
    isMultiline: keys.multiline === true,
    keepsEnds: keys.trim === false,
    ...noLimits,
    references,
    inverse: isIdentifier(keys.inverse) ? keys.inverse : null,
    collation: keys.collation === 'unicode_ci' ? keys.collation : null,
    values: null,
    enumName: null,
    ...accessOf(keys, path),
    description,
    default: null,
    ...actionsOf(keys),
  };
}

function deprecationOf({ deprecated }: FieldKeys): string | null {
  if (typeof deprecated === 'string' && deprecated !== '') return deprecated;
  return deprecated === true ? 'It will be removed.' : null;
}

const hasNow = (type: unknown): boolean => isTypeName(type) && fieldTypes[type].periods !== undefined;

const actionsOf = ({
  type,
  default: given,
  on_update: onUpdate,
  on_remove: onRemove,
}: FieldKeys): Pick<SpaceField, 'defaultsToNow' | 'isUpdateTime' | 'onRemove'> => ({
  defaultsToNow: given === 'now' && hasNow(type),
  isUpdateTime: onUpdate !== undefined,
  onRemove: onRemove === 'cascade' || onRemove === 'set_null' ? onRemove : 'restrict',
});

/** declared-rules.ts checks the rules, and the preset. */
function accessOf(
  keys: FieldKeys,
  path: string,
): Pick<SpaceField, 'permission' | 'readRule' | 'writeRule' | 'preset'> {
  const [{ permission: only, ...others }, { claim }] = [asObject(keys.read), asObject(keys.default)];
  const isLongForm = keys.permission === undefined && isPermission(only) && Object.keys(others).length === 0;
  return {
    permission: isLongForm ? only : (keys.permission ?? null),
    readRule: 'read' in keys && !isLongForm ? `${path}.read` : null,
    writeRule: 'write' in keys ? `${path}.write` : null,
    preset: typeof claim === 'string' && claim !== '' ? claim : null,
  };
}

function problemWithType({ type, references }: FieldKeys, { outlineOf }: FieldPlace): string | null {
  const wanted = references === undefined ? null : outlineOf(references).keyType;
  if (isTypeName(wanted) && type !== wanted) return `must be ${wanted}, as the primary key that it refers to`;
  if (isTypeName(type)) return null;
  const meant = typeNames.find((name) => type !== undefined && fieldTypes[name].alias === type);
  return meant === undefined
    ? `must be one of ${typeNames.join(', ')}`
    : `must be ${meant}, not ${String(type)}`;
}

function parseDefault(given: unknown, field: SpaceField, path: string, report: Report): StoredValue {
  if (given == null || isEntry(given)) return null;
  report(path, field.isKey && 'can only name a claim in a key: { claim: sub }');
  const problem = field.defaultsToNow ? null : problemWith(given, field);
  report(path, problem && hasNow(field.type) ? `${problem}, or now` : problem);
  report(path, (field.isNullable || field.isUnique) && 'is not for a nullable or unique field');
  return problem === null && !field.defaultsToNow && isStoredValue(given) ? toNormal(given, field) : null;
}

/** The declared limits of a field, or the defaults of its type. */
function parseLimits(keys: FieldKeys, field: SpaceField, path: string, report: Report): Limits {
  const { limits, wide } = fieldTypes[field.type];
  const given = [keys.min, keys.max].filter((limit) => limit !== undefined);
  if (limits === undefined || field.isSerial || field.references !== null) {
    report(path, given.length > 0 && 'min and max are for strings and numbers only, not for references');
    return field.isSerial ? idLimits : noLimits;
  }
  const widest = { min: field.type === 'string' || field.type === 'unsigned' ? 0 : null, max: null };
  const defaults = field.isExisting ? widest : limits.defaults;
  const { min = defaults.min, max = defaults.max } = keys;
  report(path, min !== null && max !== null && min > max && 'min is greater than max');
  const [problem] = given.flatMap((limit) => limits.check?.(limit) ?? []);
  report(path, problem !== undefined && `min and max ${problem}`);
  if (wide === undefined) return { min, max };
  // YAML rounds integers beyond 2^53, so such a limit stands for the whole range of the type.
  return {
    min: Number(min) < Number.MIN_SAFE_INTEGER ? null : min,
    max: Number(max) > Number.MAX_SAFE_INTEGER ? null : max,
  };
}

/** Returns why a default or a first row cannot have this value, or null. */
export function problemWith(value: unknown, field: SpaceField): string | null {
  if (value == null)
    return field.isNullable || field.defaultsToNow || (field.isSerial && field.graphqlName === 'id')
      ? null
      : `must not be null: add a value for ${field.name}, or give that field a default or is_nullable`;
  const { accepts, acceptsDeclared = accepts, example, limits, check } = storedTypeOf(field);
  if (!isStoredValue(value) || !acceptsDeclared(value)) {
    return `must be of type ${field.type}${example === undefined ? '' : `, such as "${example}"`}`;
  }
  if (field.values !== null) return problemWithChoice(value, field.values);
  const problem = check?.(value, field) ?? null;
  return problem !== null && limits?.of === 'value' ? 'is outside its limits' : problem;
}
