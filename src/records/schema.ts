import { extendSchema, GraphQLSchema, isObjectType, parse } from 'graphql';
import { fieldTypeOf } from './values/field-types.js';
import { mutationsOf } from './api/mutations.js';
import { resolversOf } from './api/resolvers.js';
import { rowClassOf, type Row } from './model/row.js';
import { findSpace, type Space } from './model/space.js';
import { typeDefsOf } from './api/type-defs.js';

/** The spaces of the schema that is being built, or was built last. */
let currentSpaces: readonly Space[] = [];

/** The row types for type-graphql; `addSpaces` adds their fields. Call it before each schema is built. */
export function rowTypesOf(spaces: readonly Space[]): (typeof Row)[] {
  currentSpaces = spaces;
  return spaces.map(rowClassOf);
}

/** The row type of a declared space, for custom resolvers. Call it inside a type function: `@Query(() => recordType('employees'))`. */
export const recordType = (space: string): typeof Row => rowClassOf(findSpace(space, currentSpaces));

/** Adds the declared spaces to a schema that has the types of their rows. */
export function addSpaces(schema: GraphQLSchema, spaces: readonly Space[]): GraphQLSchema {
  const scalars = spaces.flatMap(({ fields }) => fields.map((field) => fieldTypeOf(field).scalar));
  const config = schema.toConfig();
  const extended = extendSchema(
    new GraphQLSchema({ ...config, types: [...config.types, ...new Set(scalars)] }),
    parse(typeDefsOf(spaces), { noLocation: true }),
    // Apollo Server checks the schema when it starts.
    { assumeValidSDL: true },
  );
  for (const [typeName, resolvers] of spaces.flatMap((space) => Object.entries(resolversOf(space, spaces)))) {
    const type = extended.getType(typeName);
    const fields = isObjectType(type) ? type.getFields() : {};
    for (const [name, resolve] of Object.entries(resolvers)) {
      const field = fields[name];
      if (field === undefined) throw new Error(`${typeName}.${name} is not in the schema`);
      field.resolve = resolve;
    }
  }
  const mutations = extended.getMutationType()?.getFields();
  for (const [name, parts] of spaces.flatMap(mutationsOf)) Object.assign(mutations?.[name] ?? {}, parts);
  return extended;
}
