/*
 * `buildClientSchema` gives each type a function that builds its fields. But the constructor of the schema calls all these functions, to
 * find further types. That takes a second with hundreds of spaces, and finds nothing: an introspection lists all types.
 */

interface TypeWithFields {
  getFields(): object;
}

/**
 * Calls `buildSchema` while types have no fields, so that each type builds its fields when they are first needed.
 * @param prototypes those of object types and input types, in the copy of graphql-js that builds the schema
 */
export function buildWithLazyFields<Schema>(
  prototypes: readonly TypeWithFields[],
  buildSchema: () => Schema,
): Schema {
  const originals = prototypes.map((prototype) => ({
    prototype,
    getFields: Reflect.get(prototype, 'getFields'),
  }));
  for (const prototype of prototypes) prototype.getFields = () => ({});
  try {
    return buildSchema();
  } finally {
    for (const { prototype, getFields } of originals) prototype.getFields = getFields;
  }
}
