/* Playground builds and validates all types of a schema before it completes a field. With hundreds of spaces, that takes seconds. */

import { buildWithLazyFields } from '../lazy-fields.js';
import type { Introspection, Schema } from './library.js';

/** The types of about 30 spaces. */
const maxTypesOfSmallSchema = 1_500;

const largeSchemas = new WeakSet<Schema>();

export const isLargeSchema = (schema: Schema | null | undefined): boolean =>
  schema != null && largeSchemas.has(schema);

const inputReference = { kind: 'INPUT_OBJECT', name: 'Input' };
const queryReference = { kind: 'OBJECT', name: 'Query' };

/** Playground does not export the classes of its graphql-js. They are taken from the types of this schema. */
const sample = {
  queryType: queryReference,
  types: [
    { ...queryReference, interfaces: [], fields: [{ name: 'query', args: [], type: queryReference }] },
    { ...inputReference, inputFields: [{ name: 'input', type: inputReference }] },
  ],
};

/** Lets Playground build the fields of a large schema when it needs them. */
export function buildLargeSchemasLazily(): void {
  const { schemaFetcher } = window;
  const buildSchema = schemaFetcher.getSchema.bind(schemaFetcher);

  function buildLazily(introspection: Introspection): Schema {
    const sampleSchema = buildSchema({ __schema: sample });
    const prototypes = sample.types.map(({ name }) => Object.getPrototypeOf(sampleSchema.getType(name)));
    const schemaPrototype = Object.getPrototypeOf(sampleSchema);
    const { schemaInstanceCache } = schemaFetcher;

    // graphql-js validates a schema only if it has no list of errors yet.
    const noErrors = { get: () => [], set: () => {}, configurable: true };
    Object.defineProperty(schemaPrototype, '__validationErrors', noErrors);
    try {
      // Playground serializes the introspection, as the key of its cache.
      const keyless = { ...introspection, toJSON: () => null };
      const schema = buildWithLazyFields(prototypes, () => buildSchema(keyless));
      return Object.defineProperty(schema, '__validationErrors', noErrors);
    } finally {
      Reflect.deleteProperty(schemaPrototype, '__validationErrors');
      schemaInstanceCache.reset();
    }
  }

  schemaFetcher.getSchema = (introspection) => {
    if (introspection['__schema'].types.length <= maxTypesOfSmallSchema) return buildSchema(introspection);

    const schema = buildLazily(introspection);
    largeSchemas.add(schema);
    return schema;
  };
}
