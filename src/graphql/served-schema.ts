import { validateSchema, type GraphQLSchema } from 'graphql';
import { buildClusterFieldPermissions } from '../auth/field-permissions.js';
import type { SlicedWork } from '../base/slices.js';
import { listBuiltTypes, selectTypes } from '../records/api/deferred-types.js';
import { recordOwnResolvers } from '../records/api/own-resolvers.js';
import { addFieldAuthorization } from './authorization/field-authorization.js';
import { buildPermissionTable, type FieldPermissions } from './authorization/permission-table.js';
import { assembleGatewaySchema, type SchemaSource } from './build-schema.js';
import { addCostMeter } from './limits/cost-meter.js';

/** A schema whose resolvers check permissions and count costs. */
export interface ServedSchema {
  readonly schema: GraphQLSchema;
  readonly permissions: FieldPermissions;
}

/** Builds the schema for a pipeline, in slices, because the former schema serves requests meanwhile. */
export function* buildServedSchema(options: SchemaSource): SlicedWork<ServedSchema> {
  const schema = yield* assembleGatewaySchema(options);
  yield;
  const permissions = buildPermissionTable(schema, buildClusterFieldPermissions(options.spaces));
  yield* addCostMeter(schema);
  yield* addFieldAuthorization(schema, permissions);
  // Must come last: it records the final resolvers, so that the gateway can tell later if a plugin has wrapped them.
  yield* recordOwnResolvers(schema);
  yield;
  validateBuiltTypes(schema);
  return { schema, permissions };
}

/**
 * Validates all types but the deferred ones, which the features generate valid. graphql-js validates a schema before its first use, which
 * would build every type, unless the schema has a result already. It reports the errors of that result as usual.
 */
function validateBuiltTypes(schema: GraphQLSchema): void {
  const builtPart = selectTypes(schema, listBuiltTypes(schema));
  Object.assign(schema, { __validationErrors: validateSchema(builtPart) });
}
