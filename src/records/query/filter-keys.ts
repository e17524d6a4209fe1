import { GraphQLID } from 'graphql';
import { avoiding } from '../model/names.js';
import { formerOf } from '../model/former-names.js';
import { isId, relationNameOf, type Space, type SpaceField } from '../model/space.js';
import { fieldTypeOf } from '../values/field-types.js';

/** A filter by the rows of another space, or of the same. */
export interface RelationKey {
  readonly kind: 'relation';
  readonly name: string;
  /** The name of the other space. */
  readonly space: string;
  /** The reference: a field of the other space if `isList`, otherwise of this one. */
  readonly field: SpaceField;
  readonly isList: boolean;
}

/** A key of the filter of a space. The kind `id` is for a space whose id is no field. */
export type FilterKey =
  | { readonly kind: 'field'; readonly name: string; readonly field: SpaceField }
  | { readonly kind: 'id' | 'search' | 'and' | 'or' | 'not'; readonly name: string }
  | RelationKey;

const knownKeys = new WeakMap<Space, readonly FilterKey[]>();

/** Fields come first, as declared: the fingerprints in cursors depend on the order. */
export function filterKeysOf(space: Space): readonly FilterKey[] {
  const known = knownKeys.get(space);
  if (known !== undefined) return known;
  const keys: FilterKey[] = [
    ...space.fields.map((field) => ({ kind: 'field', name: field.graphqlName, field }) as const),
    ...(space.fields.some(isId) ? [] : [{ kind: 'id', name: 'id' } as const]),
    ...relationKeysOf(space),
  ];
  const taken = keys.map(({ name }) => name);
  for (const kind of ['and', 'or', 'not'] as const) keys.push({ kind, name: avoiding(kind, taken) });
  if (space.search.length > 0) {
    const former = space.fields.map((field) => formerOf(field).graphqlName);
    keys.push({ kind: 'search', name: avoiding('search', [...taken, ...former]) });
  }
  knownKeys.set(space, keys);
  return keys;
}

function* relationKeysOf({ fields, referrers }: Space): Iterable<RelationKey> {
  for (const field of fields) {
    if (field.references !== null)
      yield { kind: 'relation', name: relationNameOf(field), space: field.references, field, isList: false };
  }
  for (const { space, field, graphqlName } of referrers)
    yield { kind: 'relation', name: graphqlName, space, field, isList: true };
}

/** GraphQL has no filter for JSON. */
export const graphqlFilterKeysOf = (space: Space): readonly FilterKey[] =>
  filterKeysOf(space).filter((key) => key.kind !== 'field' || fieldTypeOf(key.field).operators.length > 0);

/** The first field of the primary key, with the type `ID`. */
export const idFieldOf = ({ key }: Space): SpaceField => ({ ...key[0], graphqlName: 'id' });

export const hasIdType = (field: SpaceField): boolean => fieldTypeOf(field).scalar === GraphQLID;
