import type { GraphQLSchema } from 'graphql';
import { getMetadataStorage, type ClassType } from 'type-graphql';
import type { RequiredPermissions } from '../../auth/field-permissions.js';
import { extensionsIn, findMember } from '../../records/api/feature.js';

/**
 * Required permissions by coordinate. Every root field is here, and everything below them that is more private. Without one of its
 * permissions, an operation with such a root field, input or value is rejected, and any other such field is null, with an error.
 */
export type FieldPermissions = ReadonlyMap<string, readonly string[]>;

/**
 * Those that the members of the schema have, and `others`.
 * @throws Error if a root field has no permission, or if a coordinate is not in the schema
 */
export function fieldPermissionsOf(schema: GraphQLSchema, others: RequiredPermissions): FieldPermissions {
  const roots = rootFieldsOf(schema);
  const table = new Map<string, readonly string[]>();
  for (const [coordinate, { requires, nullRequires = [] }] of extensionsIn(schema)) {
    if (requires !== undefined && (requires.length > 0 || roots.includes(coordinate)))
      table.set(coordinate, [...new Set(requires)]);
    if (nullRequires.length > 0) table.set(`${coordinate}: null`, nullRequires);
  }
  for (const [coordinate, permissions] of Object.entries(others)) table.set(coordinate, permissions);
  const problems = [
    ...roots
      .filter((coordinate) => !table.has(coordinate))
      .map((coordinate) => `${coordinate} has no permission`),
    ...Object.keys(others)
      .filter((coordinate) => findMember(schema, coordinate) === undefined)
      .map((coordinate) => `${coordinate} is not in the schema`),
  ];
  if (problems.length > 0) throw new Error(`Invalid field permissions: ${problems.join(', ')}`);
  return table;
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
