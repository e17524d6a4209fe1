import type { GraphQLSchema } from 'graphql';
import { getMetadataStorage, type ClassType } from 'type-graphql';
import type { RequiredPermissions } from '../../auth/field-permissions.js';
import { findMember } from '../../records/api/feature.js';

/**
 * The required permissions by schema coordinate: `Type.field`, `Input.field`, `Enum.VALUE`, or `Input.field: null` for
 * an explicit null. Every root field has an entry; other coordinates have an entry only if they need a permission.
 *
 * A missing permission for a root field, an input field or an enum value rejects the whole operation. Any other field
 * becomes null, with an error.
 */
export type FieldPermissions = Pick<ReadonlyMap<string, readonly string[]>, 'get'>;

const nullSuffix = ': null';

/**
 * Builds the table from the permissions in the `extensions` of the schema's members, and from `additional`.
 * @throws Error if a root field has no entry, or if a coordinate in `additional` is not in the schema
 */
export function buildPermissionTable(
  schema: GraphQLSchema,
  additional: RequiredPermissions,
): FieldPermissions {
  const rootCoordinates = listRootCoordinates(schema);
  const table = new Map<string, readonly string[] | undefined>(Object.entries(additional));

  // An empty list marks a root field as public on purpose.
  for (const coordinate of rootCoordinates) {
    const requires = findMember(schema, coordinate)?.extensions.requires;
    if (requires !== undefined && !table.has(coordinate)) table.set(coordinate, [...new Set(requires)]);
  }

  const problems: string[] = [];
  for (const coordinate of rootCoordinates) {
    if (!table.has(coordinate)) problems.push(`${coordinate} has no permission`);
  }
  for (const coordinate of Object.keys(additional)) {
    if (findMember(schema, coordinate) === undefined) problems.push(`${coordinate} is not in the schema`);
  }
  if (problems.length > 0) throw new Error(`Invalid field permissions: ${problems.join(', ')}`);

  // Other members are read at their first use, because their types can be deferred.
  function get(coordinate: string): readonly string[] | undefined {
    if (table.has(coordinate)) return table.get(coordinate);

    const isNull = coordinate.endsWith(nullSuffix);
    const member = findMember(schema, isNull ? coordinate.slice(0, -nullSuffix.length) : coordinate);
    if (member === undefined) return undefined;

    const required = (isNull ? member.extensions.nullRequires : member.extensions.requires) ?? [];
    table.set(coordinate, required.length === 0 ? undefined : [...new Set(required)]);
    return table.get(coordinate);
  }
  return { get };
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
