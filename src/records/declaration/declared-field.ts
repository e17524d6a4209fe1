import { asObject } from '../../base/json.js';
import { isNow } from '../model/initial-values.js';
import { avoidTakenNames, camelCase } from '../model/names.js';
import type { SpaceField } from '../model/space.js';
import { findPatternMismatch, normalizeFieldValue } from '../model/values.js';
import { findEnumValueProblem } from '../values/enum-type.js';
import { noLimits } from '../values/field-type.js';
import { fieldTypes, isTypeName, getStoredFieldType, typeNames } from '../values/field-types.js';
import { idLimits } from '../values/number-types.js';
import { findPatternProblem } from '../values/patterns.js';
import { describeScale, exceedsScale, isScale } from '../values/scale.js';
import { isStoredValue, type FieldLimits, type StoredValue } from '../values/stored-value.js';
import { longTextLimits } from '../values/text-type.js';
import {
  identifierRule,
  isIdentifier,
  isNonEmptyMap,
  isPermission,
  type ReportProblem,
} from './declared-entries.js';
import { findEnumProblems } from './declared-values.js';
import { declarableTypes } from './field-key-definitions.js';
import {
  checkFieldKeys,
  checkKeysSuitField,
  type DeclaredFieldKeys,
  type DeclaredFieldLocation,
} from './field-keys.js';
import type { SpaceOutline } from './space-outline.js';
import { hintAtFieldEntry, hintAtType } from './hints.js';

/*
 * Parses one field of a space in config.yaml. A field is "serial" if it is a primary key that the database generates, or a reference to
 * such a key. An "existing" space belongs to another program. Each `find…Problem` function returns a message or null, and `report`
 * ignores null.
 */

interface FieldContext extends DeclaredFieldLocation {
  /** Returns the basic facts about the space with this name, for checking a reference. */
  readonly getOutline: (spaceName: string) => SpaceOutline;
}

/** Parses the YAML of a field and reports its problems. Returns null if the field has no valid name or type. */
export function parseField(entry: unknown, context: FieldContext, report: ReportProblem): SpaceField | null {
  const { path } = context;
  if (!isNonEmptyMap(entry) || (entry['name'] == null && entry['type'] == null)) {
    report(path, `must be a map with name and type${hintAtFieldEntry(entry)}`);
    return null;
  }

  const keys = expandText(checkFieldKeys(entry, context, report), context);
  const { type, permission } = keys;
  const name = isIdentifier(keys.name) ? keys.name : null;
  if (name === null) report(`${path}.name`, identifierRule);
  const typeProblem = findTypeProblem(keys, context);
  report(`${path}.type`, typeProblem);
  if (permission !== undefined && !isPermission(permission))
    report(`${path}.permission`, 'must have the form salaries:read');
  // With a wrong type, the checks of limits and values would report the same mistake again.
  if (typeProblem !== null || !isTypeName(type)) return null;

  const baseField = buildBaseField({ ...keys, name: name ?? '', type }, context);
  const limits = parseLimits(keys, baseField, path, report);
  const values = parseEnumValues(keys, baseField, `${path}.values`, report);
  const field = { ...baseField, ...limits, values };

  checkKeysSuitField(keys, field, context, report);
  if (field.isKey || field.isIndexed) report(path, findIndexProblem(field));
  const defaultValue = parseDefault(keys.default, field, `${path}.default`, report);
  if (name === null) return null;
  if (field.isNullable) return { ...field, initial: defaultValue };
  return { ...field, default: field.defaultsToNow ? null : normalizeFieldValue(defaultValue, field) };
}

/** Replaces `type: text` by the keys that it stands for, except in a field that holds ids or the values of an enum. */
function expandText(keys: DeclaredFieldKeys, { index, space }: FieldContext): DeclaredFieldKeys {
  const isFreeText =
    !space.keyPositions.includes(index) && keys.references === undefined && keys.values === undefined;
  if (keys.type !== 'text' || !isFreeText) return keys;

  const limits = space.isExisting ? {} : longTextLimits;
  return { ...limits, multiline: true, trim: false, ...keys, type: 'string' };
}

/** Returns why a field cannot be indexed, or null if it can. */
export const findIndexProblem = ({ type }: SpaceField): string | null =>
  fieldTypes[type].isUnordered ? `a field of type ${type} cannot be in a key or an index` : null;

/** Returns the declared `values`, or null if they are absent or invalid. */
function parseEnumValues(
  keys: DeclaredFieldKeys,
  field: SpaceField,
  path: string,
  report: ReportProblem,
): SpaceField['values'] {
  if (keys.values === undefined) return null;
  const problems = findEnumProblems(keys.values, field, Object.keys(keys));
  for (const { pathSuffix, message } of problems) report(path + pathSuffix, message);
  return problems.length === 0 ? keys.values.map(String) : null;
}

/** Builds a field that has no limits, enum values or default value yet. Invalid options are treated as absent. */
function buildBaseField(
  keys: DeclaredFieldKeys & Pick<SpaceField, 'name' | 'type'>,
  { index, path, space, getOutline }: FieldContext,
): SpaceField {
  const { name, type, references = null, description = null, on_remove: onRemove } = keys;
  const isKey = space.keyPositions.includes(index);
  const isWholeKey = isKey && space.keyPositions.length === 1;
  const isGeneratedId = isKey && space.hasGeneratedIds;
  const hasDeclaredIndex = keys.index === true || keys.unique === true;
  const isExpiryTime = type === 'datetime' && name === space.expires;
  const hasImplicitIndex = space.keyPositions[0] === index || references !== null || isExpiryTime;
  // In GraphQL, `id` always means the whole primary key.
  const reservedNames = isWholeKey ? [] : ['id'];

  return {
    name,
    renamedFrom: keys.renamed_from ?? null,
    deprecation: parseDeprecationReason(keys),
    graphqlName: isGeneratedId ? 'id' : avoidTakenNames(camelCase(name), reservedNames),
    index,
    type,
    isKey,
    isSerial: references === null ? isGeneratedId : getOutline(references).hasGeneratedIds,
    isExisting: space.isExisting,
    isNullable: keys.is_nullable === true,
    isIndexed: hasDeclaredIndex || hasImplicitIndex,
    isUnique: isWholeKey || keys.unique === true,
    isMultiline: keys.multiline === true,
    keepsEnds: keys.trim === false,
    isLowercase: keys.lowercase === true && type === 'string',
    pattern: parsePattern(keys),
    ...noLimits,
    references,
    inverse: isIdentifier(keys.inverse) ? keys.inverse : null,
    inverseRow: isIdentifier(keys.inverse_row) ? keys.inverse_row : null,
    ...(keys.ordered === true && keys.values !== undefined && { isOrdered: true }),
    isTree: keys.tree === true && references !== null,
    collation: keys.collation === 'unicode_ci' ? keys.collation : null,
    values: null,
    enumName: keys.values === undefined ? null : (keys.enum_name ?? null),
    ...parseAccess(keys, path),
    description,
    default: null,
    defaultsToNow: isNow(keys.default, keys) && keys.is_nullable !== true,
    initial: null,
    scale: type === 'decimal' && isScale(keys.scale) ? keys.scale : null,
    isSetOnUpdate: keys.on_update !== undefined,
    updateClaim: parseClaimName(keys.on_update),
    onRemove: onRemove === 'cascade' || onRemove === 'set_null' ? onRemove : 'restrict',
  };
}

/** Returns the declared `pattern`, or null if it is absent or invalid. */
function parsePattern({ pattern, type }: DeclaredFieldKeys): string | null {
  if (pattern === undefined || type !== 'string') return null;
  return findPatternProblem(pattern) === null ? pattern : null;
}

function parseDeprecationReason({ deprecated }: DeclaredFieldKeys): string | null {
  if (typeof deprecated === 'string' && deprecated !== '') return deprecated;
  return deprecated === true ? 'It will be removed.' : null;
}

/** True for the types that have calendar periods, and so can default to `now`. */
const isTimeType = (type: SpaceField['type']): boolean => fieldTypes[type].periods !== undefined;

/**
 * Returns the permission of a field, the paths of its row-level rules, and its preset. declared-rules.ts validates the rules and the
 * preset.
 */
function parseAccess(
  keys: DeclaredFieldKeys,
  path: string,
): Pick<SpaceField, 'permission' | 'readRule' | 'writeRule' | 'updateRule' | 'preset'> {
  // `read: { permission: x }` alone is the long form of `permission: x`, and does not count as a rule.
  const { permission: readPermission, ...otherConditions } = asObject(keys.read);
  const hasOnlyPermission = isPermission(readPermission) && Object.keys(otherConditions).length === 0;
  const isLongForm = hasOnlyPermission && keys.permission === undefined;

  return {
    permission: isLongForm ? readPermission : (keys.permission ?? null),
    readRule: 'read' in keys && !isLongForm ? `${path}.read` : null,
    writeRule: 'write' in keys ? `${path}.write` : null,
    updateRule: 'update' in keys ? `${path}.update` : null,
    preset: parseClaimName(keys.default),
  };
}

/** Returns the name in `{ claim: name }`, or null for any other value. */
function parseClaimName(value: unknown): string | null {
  const { claim } = asObject(value);
  return typeof claim === 'string' && claim !== '' ? claim : null;
}

function findTypeProblem(
  { type, references }: DeclaredFieldKeys,
  { getOutline }: FieldContext,
): string | null {
  const targetKeyType = references === undefined ? null : getOutline(references).keyType;
  if (isTypeName(targetKeyType) && type !== targetKeyType)
    return `must be ${targetKeyType}, as the primary key that it refers to`;
  if (isTypeName(type)) return null;

  const intendedType = typeNames.find((name) => type !== undefined && fieldTypes[name].alias === type);
  if (intendedType === undefined) return `must be one of ${declarableTypes.join(', ')}${hintAtType(type)}`;
  return `must be ${intendedType}, not ${String(type)}`;
}

/** Returns the default of a field as it is declared. Returns null if the default is absent, invalid, or `{ claim: … }`. */
function parseDefault(value: unknown, field: SpaceField, path: string, report: ReportProblem): StoredValue {
  if (value == null || isNonEmptyMap(value)) return null;

  if (field.isKey) report(path, 'can only name a claim in a key: { claim: sub }');
  const problem = isNow(value, field) ? null : findDeclaredValueProblem(value, field);
  if (problem !== null) report(path, isTimeType(field.type) ? `${problem}, or now` : problem);
  if (field.isUnique) report(path, 'is not for a unique field');
  return problem === null && isStoredValue(value) ? value : null;
}

/** Returns the declared `min` and `max` of a field, or the defaults of its type. Null means unlimited. */
function parseLimits(
  keys: DeclaredFieldKeys,
  field: SpaceField,
  path: string,
  report: ReportProblem,
): FieldLimits {
  const { limits: typeLimits, wide: wideType } = fieldTypes[field.type];
  const declaredLimits = [keys.min, keys.max].filter((limit) => limit !== undefined);
  const holdsIds = field.isSerial || field.references !== null;
  if (typeLimits === undefined || holdsIds) {
    const suffix = field.references === null ? '' : ', not for references';
    if (declaredLimits.length > 0)
      report(path, `min and max are for strings, bytes and numbers only${suffix}`);
    return field.isSerial ? idLimits : noLimits;
  }

  // The limits of a string apply to its length.
  const startsAtZero = field.type === 'string' || field.type === 'unsigned';
  const widestLimits = { min: startsAtZero ? 0 : null, max: null };
  // The default limits of a type do not apply to another program's data.
  const defaults = field.isExisting ? widestLimits : typeLimits.defaults;
  const { min = defaults.min, max = defaults.max } = keys;

  if (min !== null && max !== null && min > max) report(path, 'min is greater than max');
  const [firstProblem] = declaredLimits.flatMap((limit) => typeLimits.check?.(limit) ?? []);
  if (firstProblem !== undefined) report(path, `min and max ${firstProblem}`);

  // Only integer types have a `wide` variant, for values beyond 32 bits.
  const isInteger = wideType !== undefined;
  if (!isInteger) return { min, max };
  // YAML rounds integers beyond 2^53, so such a limit stands for the whole range of the type.
  return {
    min: Number(min) < Number.MIN_SAFE_INTEGER ? null : min,
    max: Number(max) > Number.MAX_SAFE_INTEGER ? null : max,
  };
}

/** Returns why a default or a seed row cannot have this value for the field, or null if it can. */
export function findDeclaredValueProblem(value: unknown, field: SpaceField): string | null {
  if (value == null) {
    const isGeneratedId = field.isSerial && field.graphqlName === 'id';
    if (field.isNullable || field.defaultsToNow || isGeneratedId) return null;
    return `must not be null: add a value for ${field.name}, or give that field a default or is_nullable`;
  }

  const type = getStoredFieldType(field);
  const accepts = type.acceptsDeclared ?? type.accepts;
  if (!isStoredValue(value) || !accepts(value)) {
    const example = type.example === undefined ? '' : `, such as "${type.example}"`;
    return `must be of type ${field.type}${example}`;
  }
  if (field.values !== null) return findEnumValueProblem(value, field.values);
  if (exceedsScale(value, field)) return describeScale(field);

  const problem = type.check?.(value, field) ?? findPatternMismatch(value, field);
  const isNumeric = type.limits?.of === 'value';
  return problem !== null && isNumeric ? 'is outside its limits' : problem;
}
