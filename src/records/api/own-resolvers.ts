import { isObjectType, type GraphQLField, type GraphQLResolveInfo, type GraphQLSchema } from 'graphql';
import type { SlicedWork } from '../../base/slices.js';
import { forEachType } from './deferred-types.js';

/*
 * A plugin can wrap the resolvers of a schema, and Apollo Server does so for `willResolveField`. A wrapper can change the
 * arguments and read any value of a row. So the gateway must not apply optimizations to a wrapped field that assume the text of
 * the operation tells everything, such as caching parsed arguments, or reading only the selected fields. This module detects
 * wrappers: a field's "own" resolver is the resolver that the field had before plugins ran.
 */

type Field = GraphQLField<unknown, unknown>;

const ownResolvers = new WeakMap<Field, Field['resolve']>();

/** Records the resolvers of a complete schema. Call it before any plugin gets the schema. */
export function* recordOwnResolvers(schema: GraphQLSchema): SlicedWork {
  yield* forEachType(schema, (type) => {
    if (!isObjectType(type)) return;
    for (const field of Object.values(type.getFields())) ownResolvers.set(field, field.resolve);
  });
}

/** True if a field still has the resolver that was recorded. */
export const hasOwnResolver = (field: Field): boolean => ownResolvers.get(field) === field.resolve;

/** True if the field that is being resolved has another resolver than the recorded one. */
export function isResolverWrapped({ parentType, fieldName }: GraphQLResolveInfo): boolean {
  const field = parentType.getFields()[fieldName];
  return field === undefined || !hasOwnResolver(field);
}
