import { assertValidSchema, type GraphQLSchema } from 'graphql';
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
  const schema = yield* assembleGatewaySchema({ ...options, assumeValid: true });
  yield;
  const permissions = buildPermissionTable(schema, buildClusterFieldPermissions(options.spaces));
  yield* addCostMeter(schema);
  yield* addFieldAuthorization(schema, permissions);
  // Must come last: it records the final resolvers, so that the gateway can tell later if a plugin has wrapped them.
  yield* recordOwnResolvers(schema);
  yield;
  // The deferred types are left out: the features generate them valid.
  assertValidSchema(selectTypes(schema, listBuiltTypes(schema)));
  return { schema, permissions };
}
