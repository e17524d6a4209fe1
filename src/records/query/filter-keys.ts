import { GraphQLID } from 'graphql';
import { avoidTakenNames } from '../model/names.js';
import { toFormerField } from '../model/former-names.js';
import {
  isId,
  getRelationName,
  type Space,
  type SpaceField,
  listReadableFields,
  type Relation,
} from '../model/space.js';
import { getFieldType } from '../values/field-types.js';

/* The keys that a filter object can have for a space: its fields, its relations, `id`, `and`, `or`, `not` and `search`. */

/** A key that filters by related rows, such as `department` in a filter of employees. */
export interface RelationKey extends Relation {
  readonly kind: 'relation';
  readonly name: string;
  /** True if GraphQL shows the related rows as a connection, and false for a single row. */
  readonly hasMany: boolean;
}

/** A key of a filter. The kind `id` exists only if no field is named `id` in GraphQL, as with a composite primary key. */
export type FilterKey =
  | { readonly kind: 'field'; readonly name: string; readonly field: SpaceField }
  | { readonly kind: 'id' | 'search' | 'and' | 'or' | 'not'; readonly name: string }
  | RelationKey;

const keysBySpace = new WeakMap<Space, readonly FilterKey[]>();

/**
 * Returns the filter keys of a space. The order of the keys must not change: a cursor contains a hash of its filter, and that
 * hash depends on the order.
 */
export function listFilterKeys(space: Space): readonly FilterKey[] {
  const cached = keysBySpace.get(space);
  if (cached !== undefined) return cached;

  const keys = buildFilterKeys(space);
  keysBySpace.set(space, keys);
  return keys;
}

function buildFilterKeys(space: Space): readonly FilterKey[] {
  const keys = listReadableFields(space).map((field): FilterKey => ({
    kind: 'field',
    name: field.graphqlName,
    field,
  }));
  if (!space.fields.some(isId)) keys.push({ kind: 'id', name: 'id' });
  keys.push(...listRelationKeys(space));

  // If a field or relation has the name of a built-in key, the built-in key gets a suffix.
  const takenNames = keys.map(({ name }) => name);
  for (const kind of ['and', 'or', 'not'] as const)
    keys.push({ kind, name: avoidTakenNames(kind, takenNames) });

  if (space.search.length > 0) {
    const formerNames = space.fields.map((field) => toFormerField(field).graphqlName);
    keys.push({ kind: 'search', name: avoidTakenNames('search', [...takenNames, ...formerNames]) });
  }
  return keys;
}

/** Returns the keys for the foreign keys of the space, and then for the foreign keys that refer to the space. */
export function listRelationKeys({ fields, referrers }: Space): readonly RelationKey[] {
  const keys: RelationKey[] = [];
  for (const field of fields) {
    if (field.references === null) continue;
    const outward = {
      kind: 'relation',
      space: field.references,
      field,
      isList: false,
      isRecursive: false,
    } as const;
    keys.push({ name: getRelationName(field), hasMany: false, ...outward });
    if (!field.isTree) continue;
    keys.push({ ...outward, name: 'ancestors', hasMany: true, isRecursive: true });
    keys.push({ ...outward, name: 'descendants', hasMany: true, isRecursive: true, isList: true });
  }
  for (const { space, field, graphqlName, rowName } of referrers) {
    const inward = { kind: 'relation', space, field, isList: true, isRecursive: false } as const;
    keys.push({ name: graphqlName, hasMany: true, ...inward });
    if (rowName !== undefined) keys.push({ name: rowName, hasMany: false, ...inward });
  }
  return keys;
}

/** Returns the keys that the GraphQL schema offers: all but the JSON fields, which have no operators. */
export const listGraphqlFilterKeys = (space: Space): readonly FilterKey[] =>
  listFilterKeys(space).filter((key) => key.kind !== 'field' || getFieldType(key.field).operators.length > 0);

/** Returns a copy of the first primary key field, renamed to `id`. A field with that name has the GraphQL type `ID`. */
export const getKeyAsIdField = ({ key }: Space): SpaceField => ({ ...key[0], graphqlName: 'id' });

export const hasIdType = (field: SpaceField): boolean => getFieldType(field).scalar === GraphQLID;
