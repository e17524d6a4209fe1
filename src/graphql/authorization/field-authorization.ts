import {
  defaultFieldResolver,
  getLocation,
  GraphQLError,
  isObjectType,
  responsePathAsArray,
  type FieldNode,
  type GraphQLField,
  type GraphQLFieldResolver,
  type GraphQLResolveInfo,
  type GraphQLSchema,
  type SourceLocation,
} from 'graphql';
import type { Identity } from '../../auth/identity.js';
import type { SlicedWork } from '../../base/slices.js';
import { forEachType, isRootTypeName } from '../../records/api/deferred-types.js';
import { getStableNodes } from '../../records/api/field-cache.js';
import { describeMissingPermission } from '../../records/model/permissions.js';
import type { PropertyResolver } from '../execution/plan.js';
import type { FieldPermissions } from './permission-table.js';

/** The part of the context that field authorization needs. */
export interface FieldAuthContext {
  readonly identity: Identity;
  readonly deniedFields: DeniedFields;
}

type FieldResolver = GraphQLFieldResolver<unknown, FieldAuthContext> & Pick<PropertyResolver, 'read'>;

// Enough for an error in each row of five pages of the largest size. A thousand errors are about 240 kB of JSON.
const maxErrors = 1000;

/**
 * Makes fields below the root null, with an error, for identities without the required permission.
 * operation-authorization.ts checks root fields.
 */
export function* addFieldAuthorization(
  schema: GraphQLSchema,
  fieldPermissions: FieldPermissions,
): SlicedWork {
  yield* forEachType(schema, (type) => {
    if (!isObjectType(type) || isRootTypeName(type.name)) return;

    for (const field of Object.values(type.getFields())) {
      const coordinate = `${type.name}.${field.name}`;
      const permissions = fieldPermissions.get(coordinate);
      if (permissions !== undefined) guardResolver(field, coordinate, permissions);
    }
  });
}

/** Replaces the resolver of a field with a resolver that checks the permissions first. `coordinate` is `Type.field`. */
function guardResolver(
  field: GraphQLField<unknown, FieldAuthContext>,
  coordinate: string,
  permissions: readonly string[],
): void {
  const resolve: FieldResolver = field.resolve ?? defaultFieldResolver;
  const findMissingPermission = ({ identity }: FieldAuthContext): string | undefined => {
    for (const permission of permissions) {
      if (!identity.permissions.has(permission)) return permission;
    }
    return undefined;
  };

  const guardedResolve: FieldResolver = (source, args, context, info) => {
    const permission = findMissingPermission(context);
    if (permission === undefined) return resolve(source, args, context, info);
    return context.deniedFields.deny({ coordinate, permission, info }, context.identity);
  };

  // If a resolver only reads a property, the gateway's executor can read that property itself (with `read`, if present),
  // and save a resolver call for each row. That bypasses `guardedResolve`, so the executor first asks `isPermitted`.
  const onlyReadsProperty = resolve === defaultFieldResolver || resolve.read !== undefined;
  if (onlyReadsProperty) {
    const isPermitted = (context: FieldAuthContext): boolean => findMissingPermission(context) === undefined;
    Object.assign(guardedResolve, { isPermitted, read: resolve.read });
  }
  field.resolve = guardedResolve;
}

interface DeniedField {
  readonly coordinate: string;
  readonly permission: string;
  readonly info: GraphQLResolveInfo;
}

/** Creates and counts the errors of denied fields in one operation. */
export class DeniedFields {
  #count = 0;
  /** The extensions of the summary error, which replaces all errors beyond `maxErrors`. */
  readonly #summaryExtensions = { code: 'FORBIDDEN', omittedErrors: 0 };

  /**
   * Makes a field null. Throws an error for each of the first `maxErrors` fields, and then one summary error. Later
   * fields are only counted in that summary, and return null.
   */
  deny({ coordinate, permission, info }: DeniedField, { permissions }: Identity): null {
    this.#count += 1;
    if (this.#count <= maxErrors) {
      const { message, extensions } = describeMissingPermission(coordinate, permission, permissions);
      throw createWithoutStack(() => new FieldDeniedError(message, info, extensions));
    }

    this.#summaryExtensions.omittedErrors += 1;
    if (this.#summaryExtensions.omittedErrors > 1) return null;

    // The extensions are serialized after execution, when the count is complete.
    const message = 'Too many denied fields to list; further fields are null without an error';
    throw createWithoutStack(() => new FieldDeniedError(message, info, this.#summaryExtensions));
  }
}

/** The error of a denied field. It has its path and locations from the start, so that graphql-js does not wrap it in a second error. */
class FieldDeniedError extends GraphQLError {
  override readonly locations: readonly SourceLocation[] | undefined;

  constructor(message: string, info: GraphQLResolveInfo, extensions: Record<string, unknown>) {
    super(message, { path: responsePathAsArray(info.path), extensions });
    this.locations = findLocations(getStableNodes(info));
  }
}

/**
 * Creates an error without a stack trace. Capturing the stack is the slowest part, and a list can have an error per
 * row.
 */
function createWithoutStack<T>(create: () => T): T {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 0;
  try {
    return create();
  } finally {
    Error.stackTraceLimit = stackTraceLimit;
  }
}

// Locations are cached, because finding a location scans the document from its beginning.
const locationCache = new WeakMap<readonly FieldNode[], readonly SourceLocation[]>();

const findLocations = (stableNodes: readonly FieldNode[]): readonly SourceLocation[] =>
  locationCache.getOrInsertComputed(stableNodes, (nodes) =>
    nodes.flatMap(({ loc }) => (loc === undefined ? [] : [getLocation(loc.source, loc.start)])),
  );
