import { getNamedType, type GraphQLSchema } from 'graphql';
import type { SpaceNames } from '../model/names.js';
import type { Permissions } from '../model/permissions.js';
import { isRequired, orderNameOf, relationNameOf, type Space, type SpaceField } from '../model/space.js';
import { filterKeysOf } from '../query/filter-keys.js';
import { operatorsOf } from '../query/filter.js';
import { conditionOf, ordersBy } from '../query/order.js';
import { nameOfValue } from '../values/enum-type.js';
import type { FieldType } from '../values/field-type.js';
import { fieldTypeOf } from '../values/field-types.js';
import { findMember } from './feature.js';

/* The response of /spaces.json: the spaces that a client may read, with their GraphQL names. The web UIs build their forms from it. */

export interface SpaceDescription extends Omit<SpaceNames, 'code'> {
  /** `removeEmployees`, `RemoveEmployeesInput`; empty if there is no such mutation. */
  readonly removeMany: { readonly name: string; readonly input: string };
  /** These keys of a filter give way to fields of the same name. */
  readonly filterKeys: { readonly and: string; readonly or: string };
  /** True if it has no mutations. */
  readonly isReadOnly: boolean;
  /** As declared. Every row has an `id`, which is among them only if it is a field. */
  readonly fields: readonly FieldDescription[];
  /** The first text field, which the UIs show as the name of a row. Null if there is none. */
  readonly label: string | null;
  readonly referrers: readonly ReferrerDescription[];
}

type AsDeclared = 'isKey' | 'isNullable' | 'isMultiline' | 'collation' | 'min' | 'max' | 'description';

export interface FieldDescription extends Pick<SpaceField, AsDeclared> {
  readonly name: string;
  /** The name of the scalar or enum. */
  readonly type: string;
  readonly input: FieldType['input'];
  readonly example: string | null;
  /** Only in a sharded space: a part of the sharding `key` cannot be updated, and no input has the `bucket`. */
  readonly sharding?: 'key' | 'bucket';
  /** Those of its filter, such as `startsWith`. Empty if it has none. */
  readonly operators: readonly string[];
  /** True if a new row must have a value. */
  readonly isRequired: boolean;
  /** The values of an enum, by their names in GraphQL. */
  readonly values: readonly string[] | null;
  /** False if the client lacks the permission of the field. */
  readonly isReadable: boolean;
  /** The value of `orderBy.field`; null if the client cannot order every list by it. */
  readonly order: string | null;
  /** Null if the field is no reference, or the client may not read its target. */
  readonly relation: RelationDescription | null;
}

/** `department`, `departments`, `title` */
export interface RelationDescription {
  readonly name: string;
  readonly many: string;
  readonly label: string | null;
}

/** The field `departmentId` of `employees` refers to this space. */
export interface ReferrerDescription {
  readonly name: string;
  readonly many: string;
  readonly field: string;
}

const filterKeyOf = (space: Space, kind: 'and' | 'or'): string =>
  filterKeysOf(space).find((key) => key.kind === kind)?.name ?? kind;

/** Only the schema has these names: they give way to those of a project. */
function describeRemoveMany(schema: GraphQLSchema, { names }: Space): SpaceDescription['removeMany'] {
  const mutation = Object.values(schema.getMutationType()?.getFields() ?? {}).find(
    ({ extensions }) => extensions.wantedName === `remove${names.types}`,
  );
  return { name: mutation?.name ?? '', input: getNamedType(mutation?.args[0]?.type)?.name ?? '' };
}

/** Describes the spaces that a client with these permissions may read. */
export function describeSpaces(
  { spaces, schema }: { readonly spaces: readonly Space[]; readonly schema: GraphQLSchema },
  permissions: Permissions,
): readonly SpaceDescription[] {
  const isAllowed = (coordinate: string): boolean =>
    findMember(schema, coordinate)?.extensions.requires?.every((each) => permissions.has(each)) ?? true;
  const spaceOf = (name: string | null): Space | undefined => spaces.find((space) => space.name === name);
  const isReadable = ({ names }: Space, { graphqlName }: SpaceField): boolean =>
    isAllowed(`${names.type}.${graphqlName}`);
  const labelOf = (space: Space): string | null =>
    space.fields.find((field) => fieldTypeOf(field).input === 'text' && isReadable(space, field))
      ?.graphqlName ?? null;

  function describeRelation({ names }: Space, field: SpaceField): RelationDescription | null {
    const target = spaceOf(field.references);
    if (target === undefined || !isAllowed(`${names.type}.${relationNameOf(field)}`)) return null;
    return { name: relationNameOf(field), many: target.names.many, label: labelOf(target) };
  }

  function describeField(space: Space, field: SpaceField): FieldDescription {
    const { graphqlName, isKey, isNullable, isMultiline, min, max, description } = field;
    const { scalar, input, example = null } = fieldTypeOf(field);
    const order = field === space.key[0] ? 'ID' : orderNameOf(field);
    const canOrder =
      conditionOf(ordersBy(space, field)) === null && isAllowed(`${space.names.type}OrderField.${order}`);
    return {
      name: graphqlName,
      type: scalar.name,
      input,
      example,
      isKey,
      ...(space.shardingKey?.includes(field) && { sharding: 'key' }),
      ...(space.bucketField === field && { sharding: 'bucket' }),
      operators: input === 'json' ? [] : operatorsOf(field).map((operator) => operator.graphqlName),
      isRequired: isRequired(space, field),
      isNullable,
      isMultiline,
      collation: field.collation,
      values: field.values?.map(nameOfValue) ?? null,
      isReadable: isReadable(space, field),
      order: canOrder ? order : null,
      min,
      max,
      description,
      relation: describeRelation(space, field),
    };
  }

  return spaces
    .filter(({ names }) => isAllowed(`Query.${names.many}`))
    .map((space) => {
      const { code: _, ...names } = space.names;
      return {
        ...names,
        removeMany: describeRemoveMany(schema, space),
        filterKeys: { and: filterKeyOf(space, 'and'), or: filterKeyOf(space, 'or') },
        isReadOnly: space.isReadOnly,
        fields: space.fields.map((field) => describeField(space, field)),
        label: labelOf(space),
        referrers: space.referrers
          .filter(({ graphqlName }) => isAllowed(`${names.type}.${graphqlName}`))
          .map(({ space: name, field, graphqlName }) => ({
            name: graphqlName,
            many: spaceOf(name)?.names.many ?? '',
            field: field.graphqlName,
          })),
      };
    });
}
