import { graphqlFilterKeysOf } from '../query/filter-keys.js';
import { ordersOf } from '../query/order.js';
import { changeableFieldsOf, mutationNamesOf, type Space, type SpaceField } from './space.js';

/**
 * The permissions that parts of the GraphQL schema require, by coordinate: `Type.field`, `Input.field`, `Enum.VALUE`. An input field with
 * an explicit null is `Input.field: null`.
 */
export type RequiredPermissions = Readonly<Record<string, readonly string[]>>;

const readOf = (space: string): string => `${space}:read`;
const writeOf = (space: string): string => `${space}:write`;

/**
 * The permissions of all declared spaces. A field's permission is required wherever a response can reveal its value: in filters,
 * orders (cursors contain the value), `expected`, relations, and new values of a unique key.
 */
export function requiredPermissionsOf(spaces: readonly Space[]): RequiredPermissions {
  const required: Record<string, readonly string[]> = {};
  for (const space of spaces) {
    for (const [coordinate, permissions] of [...readRules(space), ...writeRules(space)]) {
      if (permissions.length > 0)
        required[coordinate] = [...new Set([...(required[coordinate] ?? []), ...permissions])];
    }
  }
  return required;
}

type Rule = readonly [coordinate: string, permissions: readonly string[]];

function* readRules(space: Space): Iterable<Rule> {
  const { one, many, type, changed } = space.names;
  for (const root of [`Query.${one}`, `Query.${many}`, `Subscription.${changed}`])
    yield [root, [readOf(space.name)]];
  for (const field of space.fields) yield [`${type}.${field.graphqlName}`, privatePermissionsOf([field])];
  for (const key of graphqlFilterKeysOf(space)) {
    if (key.kind === 'field') yield [`${type}Filter.${key.name}`, privatePermissionsOf([key.field])];
    if (key.kind !== 'relation') continue;
    for (const owner of [type, `${type}Filter`])
      yield [`${owner}.${key.name}`, [readOf(key.space), ...privatePermissionsOf([key.field])]];
  }
  for (const [name, orders] of ordersOf(space))
    yield [`${type}OrderField.${name}`, privatePermissionsOf(orders.flatMap(({ parts }) => parts))];
}

function* writeRules(space: Space): Iterable<Rule> {
  if (space.isReadOnly) return;
  const { name, names, unique, referrers } = space;
  const { type, types } = names;
  for (const mutation of mutationNamesOf(space)) yield [`Mutation.${mutation}`, [writeOf(name)]];
  // The error `_IN_USE` reveals the values of references.
  yield [`Mutation.remove${type}`, privatePermissionsOf(referrers.map(({ field }) => field))];
  // The error `_EXISTS` reveals all fields of a unique key, also those that the input omits.
  for (const added of [type, types]) yield [`Mutation.add${added}`, privatePermissionsOf(unique.flat())];
  for (const field of changeableFieldsOf(space)) {
    const [input, own] = [`${type}Input.${field.graphqlName}`, privatePermissionsOf([field])];
    yield [`Expected${input}`, own];
    if (field.isNullable) yield [`Expected${input}: null`, own];
    // An existing space can have a unique index that is not declared.
    if (field.isUnique || field.isExisting)
      for (const prefix of ['Add', 'New', 'Update']) yield [prefix + input, own];
    yield [`Update${input}`, privatePermissionsOf(unique.filter((key) => key.includes(field)).flat())];
  }
}

/** Every permission that the declaration of these spaces names or implies. */
export function permissionsOfSpaces(spaces: readonly Space[]): readonly string[] {
  const named = spaces.flatMap(({ fields }) => privatePermissionsOf(fields));
  return [...new Set([...spaces.flatMap(({ name }) => [readOf(name), writeOf(name)]), ...named])];
}

/** The permissions of single fields. */
export const privatePermissionsOf = (fields: readonly SpaceField[]): readonly string[] =>
  fields.flatMap(({ permission }) => permission ?? []);
