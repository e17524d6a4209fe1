import { orderNameOf, relationNameOf, type Space } from './space.js';

/**
 * The permissions that parts of the GraphQL schema require, by coordinate: `Type.field`, `Input.field`, `Enum.VALUE`. An input field with
 * an explicit null is `Input.field: null`.
 */
export type RequiredPermissions = Readonly<Record<string, readonly string[]>>;

const readOf = (space: string): string => `${space}:read`;
const writeOf = (space: string): string => `${space}:write`;

/**
 * The permissions of all declared spaces. A field's permission is required wherever a response can reveal its value: in filters,
 * orders (cursors contain the value), `expected`, relations, and new values of a unique field.
 */
export function requiredPermissionsOf(spaces: readonly Space[]): RequiredPermissions {
  const required: Record<string, readonly string[]> = {};
  for (const { name, names, fields, referrers } of spaces) {
    const { one, many, type, types } = names;
    for (const query of [one, many]) required[`Query.${query}`] = [readOf(name)];
    required[`Subscription.${names.changed}`] = [readOf(name)];
    for (const mutation of [`add${type}`, `add${types}`, `update${type}`]) {
      required[`Mutation.${mutation}`] = [writeOf(name)];
    }
    // The error `_IN_USE` reveals the values of references.
    required[`Mutation.remove${type}`] = [
      writeOf(name),
      ...referrers.flatMap(({ field }) => field.permission ?? []),
    ];
    for (const field of fields) {
      const { graphqlName, permission, references, isIndexed, isNullable, isUnique } = field;
      const own = permission === null ? [] : [permission];
      if (references !== null) required[`${type}.${relationNameOf(field)}`] = [readOf(references), ...own];
      if (permission === null) continue;
      const owners = [type, `${type}Filter`, `Expected${type}Input`];
      if (isUnique) owners.push(`Add${type}Input`, `New${type}Input`, `Update${type}Input`);
      for (const owner of owners) required[`${owner}.${graphqlName}`] = own;
      if (isNullable) required[`Expected${type}Input.${graphqlName}: null`] = own;
      if (isIndexed) required[`${type}OrderField.${orderNameOf(field)}`] = own;
    }
    for (const { space, field, graphqlName } of referrers) {
      required[`${type}.${graphqlName}`] = [
        readOf(space),
        ...(field.permission === null ? [] : [field.permission]),
      ];
    }
  }
  return required;
}

/** Every permission that the declaration of these spaces names or implies. */
export function permissionsOfSpaces(spaces: readonly Space[]): readonly string[] {
  const named = spaces.flatMap(({ fields }) => privatePermissionsOf(fields));
  return [...new Set([...spaces.flatMap(({ name }) => [readOf(name), writeOf(name)]), ...named])];
}

/** The permissions of single fields. */
export const privatePermissionsOf = (fields: Space['fields']): readonly string[] =>
  fields.flatMap(({ permission }) => permission ?? []);
