import { isEnumType, isInputObjectType, isObjectType, type GraphQLSchema } from 'graphql';
import { getMetadataStorage, type ClassType } from 'type-graphql';
import type { RequiredPermissions } from '../../records/model/permissions.js';

/** Required permissions by schema coordinate: auth/field-permissions.ts. */
export type FieldPermissions = ReadonlyMap<string, readonly string[]>;

/** @throws Error if a root field has no permission, or if a coordinate is not in the schema */
export function validateFieldPermissions(
  table: RequiredPermissions,
  schema: GraphQLSchema,
): FieldPermissions {
  const fieldPermissions = new Map([...Object.entries(table), ...copiedPermissions(table, schema)]);
  const problems = [
    ...rootFieldsOf(schema)
      .filter((coordinate) => !fieldPermissions.has(coordinate))
      .map((coordinate) => `${coordinate} has no permission`),
    ...[...fieldPermissions.keys()]
      .filter((coordinate) => !isInSchema(coordinate, schema))
      .map((coordinate) => `${coordinate} is not in the schema`),
  ];
  if (problems.length > 0) throw new Error(`Invalid field permissions: ${problems.join(', ')}`);
  return fieldPermissions;
}

/** A field with `extensions.permissionsOf` requires the same as that coordinate. */
function* copiedPermissions(
  table: RequiredPermissions,
  schema: GraphQLSchema,
): Iterable<[string, readonly string[]]> {
  for (const type of Object.values(schema.getTypeMap())) {
    if (!isObjectType(type) && !isInputObjectType(type)) continue;
    for (const { name, extensions } of Object.values(type.getFields())) {
      const permissions = table[extensions.permissionsOf ?? ''];
      if (permissions !== undefined) yield [`${type.name}.${name}`, permissions];
    }
  }
}

/** The permissions that `@Authorized` requires of the root fields of these resolvers. */
export function authorizedFieldsOf(resolvers: readonly ClassType[]): RequiredPermissions {
  const { queries, mutations, subscriptions } = getMetadataStorage();
  const fields = Object.entries({ Query: queries, Mutation: mutations, Subscription: subscriptions }).flatMap(
    ([type, all]) =>
      all
        .filter(({ target }) => resolvers.some((resolver) => resolver === target))
        .flatMap(({ schemaName, roles }) =>
          roles === undefined ? [] : [[`${type}.${schemaName}`, roles.map(String)] as const],
        ),
  );
  return Object.fromEntries(fields);
}

function rootFieldsOf(schema: GraphQLSchema): string[] {
  return [schema.getQueryType(), schema.getMutationType(), schema.getSubscriptionType()].flatMap((type) =>
    type == null ? [] : Object.keys(type.getFields()).map((field) => `${type.name}.${field}`),
  );
}

function isInSchema(coordinate: string, schema: GraphQLSchema): boolean {
  const [typeName = '', member = ''] = coordinate.replace(/: null$/, '').split('.');
  const type = schema.getType(typeName);
  if (isEnumType(type)) return type.getValue(member) !== undefined;
  return (isObjectType(type) || isInputObjectType(type)) && Object.hasOwn(type.getFields(), member);
}
