import type { TypeName } from '../values/field-types.js';
import { avoidTakenNames, camelCase } from './names.js';
import { listPermissionsToFollow, listPermissionsToSelect } from './permissions.js';
import type { Derivation, Relation, Space, SpaceField } from './space.js';

/*
 * Builds derived fields, which a node computes when it reads (docs/derived.md). They are fields like others for queries, and follow the
 * stored fields in a `Row`. Writes, rules and the change log know only `Space.fields`.
 */

/** The properties of a field that decide how its values are compared and shown. */
export type ValueType = Pick<SpaceField, 'type'> & Partial<SpaceField>;

/** A derived field that has no name and no place in a row yet. */
export interface Formula {
  readonly valueType: ValueType;
  readonly derivation: Derivation;
}

const withoutOptions = {
  renamedFrom: null,
  deprecation: null,
  description: null,
  isNullable: true,
  isKey: false,
  isSerial: false,
  isExisting: false,
  isIndexed: false,
  isUnique: false,
  isMultiline: false,
  isLowercase: false,
  isTree: false,
  keepsEnds: false,
  min: null,
  max: null,
  references: null,
  inverse: null,
  inverseRow: null,
  onRemove: 'restrict',
  collation: null,
  pattern: null,
  values: null,
  enumName: null,
  permission: null,
  readRule: null,
  writeRule: null,
  updateRule: null,
  preset: null,
  default: null,
  defaultsToNow: false,
  initial: null,
  scale: null,
  isSetOnUpdate: false,
  updateClaim: null,
} as const;

/** The `index` of a field that is only an operand of another derived field. */
export const notInRows = -1;

export const createDerivedField = (
  { valueType, derivation }: Formula,
  { name, index }: Pick<SpaceField, 'name' | 'index'>,
): SpaceField => ({
  // The spreads come last. After a leading spread, V8 creates a hidden class for each new key of each object.
  name,
  graphqlName: avoidTakenNames(camelCase(name), ['id']),
  index,
  derivation,
  ...withoutOptions,
  ...valueType,
});

/** Returns the type of a derived field that shows values of a field of the space `spaceName`. */
export function copyValueType(field: SpaceField, spaceName: string): ValueType {
  const { type, min, max, scale, collation, values, enumName, isOrdered } = field;
  const { isSerial, isExisting, isMultiline, isLowercase, keepsEnds } = field;
  const references = field.graphqlName === 'id' ? spaceName : field.references;
  const flags = { isSerial, isExisting, isMultiline, isLowercase, keepsEnds };
  return { type, min, max, scale, collation, values, enumName, isOrdered, references, ...flags };
}

/** Returns the type that holds sums and products of these types. */
export function widenNumberTypes(types: readonly TypeName[]): TypeName {
  if (types.includes('double') || types.includes('number')) return 'double';
  return types.includes('decimal') ? 'decimal' : 'integer';
}

/** Returns the formula for a field of the single row that a relation leads to. */
export function createLookup(relation: Relation, operand: SpaceField): Formula {
  const permissions = [...listPermissionsToFollow(relation), ...listPermissionsToSelect(operand)];
  return {
    valueType: copyValueType(operand, relation.space),
    derivation: { kind: 'related', take: 'value', relation, filter: true, operand, permissions },
  };
}

/** Creates the "masked field" of a stored field with a read rule. It has null where that rule hides the value from the caller. */
export function createMaskedField(space: Space, operand: SpaceField, index: number): SpaceField {
  const derivation = { kind: 'masked', operand, permissions: listPermissionsToSelect(operand) } as const;
  const formula = { valueType: copyValueType(operand, space.name), derivation };
  return {
    ...createDerivedField(formula, { name: `visible ${operand.name}`, index }),
    graphqlName: operand.graphqlName,
    // Cursors take this name, so they stay valid if the caller's permissions change.
    renamedFrom: operand.renamedFrom ?? operand.name,
  };
}

/** Returns the masked field of a stored field, or undefined if the field has no rule that a node can evaluate. */
export const findMaskedField = ({ implicitFields }: Space, { name }: SpaceField): SpaceField | undefined =>
  implicitFields.find(({ derivation }) => derivation?.kind === 'masked' && derivation.operand.name === name);

/** Creates the "rank field" of an ordered enum, by which lists are sorted in its place. */
export function createRankField(operand: SpaceField): SpaceField {
  const derivation = { kind: 'rank', operand, permissions: listPermissionsToSelect(operand) } as const;
  return {
    ...createDerivedField(
      { valueType: { type: 'integer' }, derivation },
      { name: `rank of ${operand.name}`, index: notInRows },
    ),
    graphqlName: operand.graphqlName,
    // Cursors take this name, so they stay valid if the enum is renamed.
    renamedFrom: `rank of ${operand.renamedFrom ?? operand.name}`,
  };
}

/** Returns undefined unless the field is an ordered enum. */
export const findRankField = ({ implicitFields }: Space, { name }: SpaceField): SpaceField | undefined =>
  implicitFields.find((field) => getRankedField(field)?.name === name);

/** Returns the enum of a rank field, or undefined for any other field. */
export const getRankedField = ({ derivation }: SpaceField): SpaceField | undefined =>
  derivation?.kind === 'rank' ? derivation.operand : undefined;

/** Returns the position of a value in an ordered enum, from 1. Null for a value that the enum does not list. */
export function findRank({ values }: SpaceField, value: unknown): number | null {
  const index = values?.findIndex((listed) => listed === value) ?? -1;
  return index < 0 ? null : index + 1;
}

/** Lists the fields that a derivation reads directly: of the related rows, or else of its own row. */
export function listOperands(derivation: Derivation): readonly SpaceField[] {
  if ('terms' in derivation) return derivation.terms.filter((term) => typeof term === 'object');
  return derivation.operand === null ? [] : [derivation.operand];
}
