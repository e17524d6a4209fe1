import {
  defaultFieldResolver,
  getLocation,
  GraphQLError,
  isObjectType,
  responsePathAsArray,
  type FieldNode,
  type GraphQLFieldResolver,
  type GraphQLResolveInfo,
  type GraphQLSchema,
  type SourceLocation,
} from 'graphql';
import type { Identity } from '../../auth/identity.js';
import { refusalOf } from '../../records/model/permissions.js';
import type { PropertyResolver } from '../execution/plan.js';
import type { FieldPermissions } from './permission-table.js';

/** The part of the context that field authorization needs. */
export interface FieldAuthContext {
  readonly identity: Identity;
  readonly deniedFields: DeniedFields;
}

// Five pages of the largest size. A thousand errors are about 240 kB of JSON.
const maxErrors = 1000;

/**
 * Makes fields below the root null, with an error, for identities without the required permission.
 * operation-authorization.ts checks root fields.
 */
export function addFieldAuthorization(schema: GraphQLSchema, fieldPermissions: FieldPermissions): void {
  const roots: ReadonlySet<unknown> = new Set([
    schema.getQueryType(),
    schema.getMutationType(),
    schema.getSubscriptionType(),
  ]);
  for (const [coordinate, permissions] of fieldPermissions) {
    const [typeName = '', fieldName = ''] = coordinate.split('.');
    const type = schema.getType(typeName);
    if (!isObjectType(type) || roots.has(type)) continue;
    const field = type.getFields()[fieldName];
    if (field === undefined) continue;
    const { resolve = defaultFieldResolver }: { resolve?: PropertyResolver } = field;
    const { read } = resolve;
    const missingPermission = ({ identity }: FieldAuthContext): string | undefined =>
      permissions.find((permission) => !identity.permissions.has(permission));
    const isPermitted = (context: FieldAuthContext): boolean => missingPermission(context) === undefined;
    const authorize: GraphQLFieldResolver<unknown, FieldAuthContext> = (source, args, context, info) => {
      const permission = missingPermission(context);
      return permission === undefined
        ? resolve(source, args, context, info)
        : context.deniedFields.deny({ coordinate, permission, info });
    };
    // Lets execution read a permitted property without a resolver call for each row.
    const isProperty = resolve === defaultFieldResolver || read !== undefined;
    field.resolve = isProperty ? Object.assign(authorize, { isPermitted, read }) : authorize;
  }
}

interface DeniedField {
  readonly coordinate: string;
  readonly permission: string;
  readonly info: GraphQLResolveInfo;
}

/** Creates and counts the errors of denied fields in one operation. */
export class DeniedFields {
  #count = 0;
  /** `withheld` is the deprecated name of version 0.1.0. */
  readonly #omitted = { code: 'FORBIDDEN', omittedErrors: 0, withheld: 0 };

  /** @throws FieldDeniedError for the first 1000 fields, and once more with the number of the others */
  deny({ coordinate, permission, info }: DeniedField): null {
    this.#count += 1;
    if (this.#count <= maxErrors) {
      const { message, extensions } = refusalOf(coordinate, permission);
      throw withoutStack(() => new FieldDeniedError(message, info, extensions));
    }
    this.#omitted.omittedErrors += 1;
    this.#omitted.withheld += 1;
    if (this.#omitted.omittedErrors > 1) return null;
    // The extensions are serialized after execution, when the count is complete.
    const message = 'Too many denied fields to list; further fields are null without an error';
    throw withoutStack(() => new FieldDeniedError(message, info, this.#omitted));
  }
}

/** graphql-js does not wrap an error that has a path. */
class FieldDeniedError extends GraphQLError {
  override readonly locations: readonly SourceLocation[] | undefined;

  constructor(
    message: string,
    { path, fieldNodes }: GraphQLResolveInfo,
    extensions: Record<string, unknown>,
  ) {
    super(message, { path: responsePathAsArray(path), extensions });
    this.locations = locationsOf(fieldNodes);
  }
}

/** Capturing the stack takes longer than everything else about an error, and a list has many of these. */
function withoutStack<T>(create: () => T): T {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 0;
  try {
    return create();
  } finally {
    Error.stackTraceLimit = stackTraceLimit;
  }
}

// graphql-js has one array of nodes for all rows. Finding a location scans the document from its beginning.
const locations = new WeakMap<readonly FieldNode[], readonly SourceLocation[]>();

function locationsOf(nodes: readonly FieldNode[]): readonly SourceLocation[] {
  const found =
    locations.get(nodes) ??
    nodes.flatMap(({ loc }) => (loc === undefined ? [] : [getLocation(loc.source, loc.start)]));
  locations.set(nodes, found);
  return found;
}
