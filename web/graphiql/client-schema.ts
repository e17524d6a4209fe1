/* vite.config.ts puts this module in the place of `buildClientSchema` of graphql-js, both in the page and in Monaco's worker. */

import type { GraphQLSchema, IntrospectionQuery } from 'graphql';
import { GraphQLInputObjectType, GraphQLObjectType } from 'graphql/type/definition';
import { buildClientSchema as buildWholeSchema } from 'graphql/utilities/buildClientSchema';
import { buildWithLazyFields } from '../lazy-fields.js';

/** The page passes the data of a response, and the worker the whole response. A validation would build all fields. */
export function buildClientSchema(
  source: IntrospectionQuery | { readonly data: IntrospectionQuery },
): GraphQLSchema {
  const introspection = 'data' in source ? source.data : source;
  const prototypes = [GraphQLObjectType.prototype, GraphQLInputObjectType.prototype];
  return buildWithLazyFields(prototypes, () => buildWholeSchema(introspection, { assumeValid: true }));
}
