import type { GraphQLSchema } from 'graphql';
import { getMetadataStorage, type ClassType } from 'type-graphql';
import type { RequiredPermissions } from '../../auth/field-permissions.js';
import { iterateMemberExtensions, findMember } from '../../records/api/feature.js';

/**
 * The required permissions by schema coordinate: `Type.field`, `Input.field`, `Enum.VALUE`, or `Input.field: null` for
 * an explicit null. Every root field has an entry; other coordinates have an entry only if they need a permission.
 *
 * A missing permission for a root field, an input field or an enum value rejects the whole operation. Any other field
 * becomes null, with an error.
 */
export type FieldPermissions = ReadonlyMap<string, readonly string[]>;

/**
 * Builds the table from the permissions in the `extensions` of the schema's members, and from `additional`.
 * @throws Error if a root field has no entry, or if a coordinate in `additional` is not in the schema
 */
export function buildPermissionTable(
  schema: GraphQLSchema,
  additional: RequiredPermissions,
): FieldPermissions {
  const rootCoordinates = listRootCoordinates(schema);
  const table = new Map<string, readonly string[]>();

  for (const [coordinate, { requires, nullRequires = [] }] of iterateMemberExtensions(schema)) {
    if (requires !== undefined) {
      // An empty list marks a root field as public on purpose.
      const needsEntry = requires.length > 0 || rootCoordinates.includes(coordinate);
      if (needsEntry) table.set(coordinate, [...new Set(requires)]);
    }
    if (nullRequires.length > 0) table.set(`${coordinate}: null`, nullRequires);
  }
  for (const [coordinate, permissions] of Object.entries(additional)) table.set(coordinate, permissions);

  const problems: string[] = [];
  for (const coordinate of rootCoordinates) {
    if (!table.has(coordinate)) problems.push(`${coordinate} has no permission`);
  }
  for (const coordinate of Object.keys(additional)) {
    if (findMember(schema, coordinate) === undefined) problems.push(`${coordinate} is not in the schema`);
  }
  if (problems.length > 0) throw new Error(`Invalid field permissions: ${problems.join(', ')}`);

  return table;
}

/** Returns the permissions that `@Authorized` requires for the root fields of these type-graphql resolver classes. */
export function collectAuthorizedFields(resolvers: readonly ClassType[]): RequiredPermissions {
  const { queries, mutations, subscriptions } = getMetadataStorage();
  const fieldsByRootType = { Query: queries, Mutation: mutations, Subscription: subscriptions };

  const permissions: Record<string, readonly string[]> = {};
  for (const [typeName, fields] of Object.entries(fieldsByRootType)) {
    for (const { target, schemaName, roles } of fields) {
      // The metadata is global, so it also has classes that are not served.
      const isServed = resolvers.some((resolver) => resolver === target);
      if (isServed && roles !== undefined) permissions[`${typeName}.${schemaName}`] = roles.map(String);
    }
  }
  return permissions;
}

function listRootCoordinates(schema: GraphQLSchema): string[] {
  const rootTypes = [schema.getQueryType(), schema.getMutationType(), schema.getSubscriptionType()];
  return rootTypes
    .filter((type) => type != null)
    .flatMap((type) => Object.keys(type.getFields()).map((field) => `${type.name}.${field}`));
}
