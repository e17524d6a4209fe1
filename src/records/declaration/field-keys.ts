import type { SpaceField } from '../model/space.js';
import { findPatternProblem } from '../values/patterns.js';
import { maxScale } from '../values/scale.js';
import {
  checkDeclaredKeys,
  identifierRule,
  isNonEmptyMap,
  type CheckedMap,
  type DeclaredMap,
  type ReportProblem,
} from './declared-entries.js';
import { fieldKeys } from './field-key-definitions.js';
import type { KeyDefinitions } from './key-definition.js';
import type { SpaceOutline } from './space-outline.js';

/* Decides which YAML keys suit a field. */

type FieldKey = keyof typeof fieldKeys;

function pickKeys(names: readonly FieldKey[]): KeyDefinitions {
  return Object.fromEntries(names.map((name) => [name, fieldKeys[name]]));
}

/** The YAML keys of a field outside the primary key. */
const { generated: _onlyForIds, ...ordinaryKeys } = fieldKeys;

/** The YAML keys of a primary key field whose values the database generates. */
const generatedIdKeys = pickKeys(['description', 'generated', 'name', 'renamed_from', 'type']);

/**
 * The YAML keys of a primary key field whose values clients supply. `permission` and rules are not allowed, because ids and cursors
 * reveal the values of the primary key.
 */
const primaryKeyKeys = pickKeys([
  'default',
  'deprecated',
  'description',
  'enum_name',
  'generated',
  'index',
  'inverse',
  'inverse_row',
  'lowercase',
  'max',
  'min',
  'name',
  'on_remove',
  'pattern',
  'references',
  'renamed_from',
  'same',
  'type',
  'unique',
  'values',
]);

/** The keys that a field declares. Their values have the right types, but can still be invalid. */
export type DeclaredFieldKeys = CheckedMap<typeof fieldKeys>;

/** Where a field stands in config.yaml. */
export interface DeclaredFieldLocation {
  /** The position among the fields of the space, from 0. */
  readonly index: number;
  readonly path: string;
  readonly space: SpaceOutline;
}

/** Reports unknown keys and values of a wrong type, and returns the remaining keys of a field. */
export function checkFieldKeys(
  entry: DeclaredMap,
  { index, path, space }: DeclaredFieldLocation,
  report: ReportProblem,
): DeclaredFieldKeys {
  if (!space.keyPositions.includes(index)) return checkDeclaredKeys(entry, ordinaryKeys, path, report);
  if (!space.hasGeneratedIds) return checkDeclaredKeys(entry, primaryKeyKeys, path, report);

  for (const key of Object.keys(entry).filter(needsClientIds).toSorted())
    report(`${path}.${key}`, 'is not for a generated id; if clients give the ids, add generated: false');
  const remaining = Object.entries(entry).filter(([key]) => !needsClientIds(key));
  return checkDeclaredKeys(Object.fromEntries(remaining), generatedIdKeys, path, report);
}

/** True for a YAML key that a primary key field may have only if clients supply the ids. */
const needsClientIds = (key: string): boolean =>
  Object.hasOwn(primaryKeyKeys, key) && !Object.hasOwn(generatedIdKeys, key);

/** Returns why a declared key is invalid, or null. `field` was built from `keys`, with defaults in place of invalid values. */
type KeyCheck = (field: SpaceField, keys: DeclaredFieldKeys, space: SpaceOutline) => string | null;

/** The checks by YAML key, in the order in which they are reported. */
const keyChecks: Partial<Record<keyof DeclaredFieldKeys, KeyCheck>> = {
  multiline: ({ isMultiline, type }) => (isMultiline && type !== 'string' ? 'is for strings only' : null),
  trim: ({ type }) => (type === 'string' ? null : 'is for strings only'),
  scale({ type, scale }) {
    if (type !== 'decimal') return 'is for decimals only';
    return scale === null ? `must be a whole number from 0 to ${maxScale}` : null;
  },
  ordered: (_field, { ordered, values }) =>
    ordered === true && values === undefined ? 'is for a field with values only' : null,
  // The nodes do not use this name, and so do not report its mistakes.
  enum_name(_field, { enum_name: name = '', values }) {
    if (values === undefined) return 'is for a field with values only';
    return /^[A-Z][A-Za-z\d]*$/.test(name)
      ? null
      : 'must have only letters and digits, and begin with a capital letter';
  },
  lowercase({ type, references, isKey, isExisting }, { lowercase }) {
    if (lowercase !== true) return null;
    if (type !== 'string') return 'is for strings only';
    if (isKey || references !== null)
      return 'is not for a key or a reference: ids are stored exactly as given';
    if (isExisting) return 'is not for an existing space: its owner can store upper case; use a pattern';
    return null;
  },
  pattern({ type, references }, { pattern = '' }) {
    if (references !== null) return 'is for strings only, not for references';
    if (type !== 'string') return 'is for strings only';
    // Only the gateway can parse a pattern, so the nodes do not report its mistakes.
    return pattern === '' ? 'must not be empty' : findPatternProblem(pattern);
  },
  collation({ type, references, collation }) {
    if (references !== null) return 'is for strings only, not for references';
    if (type !== 'string') return 'is for strings only';
    return collation === null ? 'must be unicode_ci' : null;
  },
  inverse({ references, inverse }) {
    if (references === null) return 'is for a field with references only';
    return inverse === null ? identifierRule : null;
  },
  inverse_row({ references, inverseRow, isUnique }) {
    if (references === null) return 'is for a field with references only';
    if (!isUnique) return 'needs unique: true, so that there is only one row';
    return inverseRow === null ? identifierRule : null;
  },
  tree({ references, isNullable }, { tree }) {
    if (tree !== true) return null;
    if (references === null) return 'is for a field with references only';
    return isNullable ? null : 'needs is_nullable: true, because a root has no parent';
  },
  on_remove({ references, isNullable }, { on_remove: action }, space) {
    if (references === null) return 'is for a field with references only';
    if (action === 'restrict') return null;
    if (action !== 'cascade' && action !== 'set_null') return 'must be restrict, cascade or set_null';
    if (space.isReadOnly) return 'is not for a space with read_only: true';
    if (action === 'set_null' && !isNullable) return 'set_null needs is_nullable: true';
    return null;
  },
  on_update(field, keys) {
    if (isNonEmptyMap(keys.on_update)) return findUpdateClaimProblem(field, keys.on_update);
    const { type, isNullable } = field;
    if (keys.on_update !== 'now' || type !== 'datetime')
      return 'must be now for a datetime, or name a claim: { claim: sub }';
    if (keys.default == null && !isNullable) return 'needs default: now, or is_nullable: true';
    return null;
  },
  deprecated(_field, { deprecated }) {
    const isValid = deprecated === null || typeof deprecated === 'boolean' || typeof deprecated === 'string';
    return isValid ? null : 'must be true, or a text';
  },
  generated(_field, { generated }, space) {
    if (generated === true && !space.hasGeneratedIds)
      return 'is for a key of one unsigned field, and not in an existing space';
    return null;
  },
};

const authorTypes: ReadonlySet<string> = new Set(['string', 'unsigned', 'integer', 'uuid']);

function findUpdateClaimProblem(field: SpaceField, onUpdate: DeclaredMap): string | null {
  if (field.updateClaim === null || Object.keys(onUpdate).length > 1)
    return 'must name one claim: { claim: sub }';
  if (!authorTypes.has(field.type)) return 'a claim is for the types string, unsigned, integer and uuid only';
  if (field.references !== null || field.isUnique)
    return 'a claim is not for a reference or a unique field: a missing or repeated author would block updates';
  if (!field.isNullable)
    return 'a claim needs is_nullable: true, because a write without the claim stores null';
  return null;
}

/** Reports each declared key whose value is invalid, or that does not suit the field. */
export function checkKeysSuitField(
  keys: DeclaredFieldKeys,
  field: SpaceField,
  { path, space }: DeclaredFieldLocation,
  report: ReportProblem,
): void {
  for (const [key, findProblem] of Object.entries(keyChecks)) {
    const isDeclared = Reflect.get(keys, key) !== undefined;
    if (isDeclared) report(`${path}.${key}`, findProblem(field, keys, space));
  }
}
