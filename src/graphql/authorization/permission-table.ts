import { isObjectType, type GraphQLSchema } from 'graphql';
import type { RequiredPermissions } from '../../auth/field-permissions.js';
import { isRootTypeName, listBuiltTypes } from '../../records/api/deferred-types.js';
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
  const table = new Map<string, readonly string[] | undefined>(Object.entries(additional));
  const problems: string[] = [];
  for (const coordinate of listBuiltRootCoordinates(schema)) {
    const requires = table.get(coordinate) ?? findMember(schema, coordinate)?.extensions.requires;
    if (requires === undefined) problems.push(`${coordinate} has no permission`);
  }
  for (const coordinate of Object.keys(additional)) {
    if (findMember(schema, coordinate) === undefined) problems.push(`${coordinate} is not in the schema`);
  }
  if (problems.length > 0) throw new Error(`Invalid field permissions: ${problems.join(', ')}`);

  // A member is read at its first use, because it can be deferred.
  function get(coordinate: string): readonly string[] | undefined {
    if (table.has(coordinate)) return table.get(coordinate);

    const isNull = coordinate.endsWith(nullSuffix);
    const member = findMember(schema, isNull ? coordinate.slice(0, -nullSuffix.length) : coordinate);
    if (member === undefined) return undefined;

    const required = isNull ? member.extensions.nullRequires : member.extensions.requires;
    const isRootField = isRootTypeName(coordinate.slice(0, coordinate.indexOf('.')));
    if (isRootField && required === undefined) throw new Error(`${coordinate} has no permission`);

    // An empty list marks a root field as public on purpose.
    const hasEntry = isRootField || (required !== undefined && required.length > 0);
    table.set(coordinate, hasEntry ? [...new Set(required)] : undefined);
    return table.get(coordinate);
  }
  return { get };
}

function listBuiltRootCoordinates(schema: GraphQLSchema): string[] {
  return listBuiltTypes(schema)
    .filter(isObjectType)
    .filter(({ name }) => isRootTypeName(name))
    .flatMap((type) => Object.keys(type.getFields()).map((field) => `${type.name}.${field}`));
}
