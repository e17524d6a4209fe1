import {
  assertObjectType,
  Kind,
  lexicographicSortSchema,
  parse,
  printSchema,
  printType,
  type GraphQLSchema,
} from 'graphql';
import {
  buildSchemaSync,
  getMetadataStorage,
  type AuthChecker,
  type BuildSchemaOptions,
  type ClassType,
  type PubSub,
} from 'type-graphql';
import { subgraphPermission } from '../auth/field-permissions.js';
import { printHealthTypes } from '../leadership/health.type.js';
import { LeadershipResolver } from '../leadership/leadership.resolver.js';
import { TopologySnapshot } from '../leadership/leadership.type.js';
import { DeclarationProblem, ShardBuckets } from '../leadership/topology.type.js';
import type { OwnOperation } from '../extensions/declaration.js';
import { addOperations } from '../extensions/schema.js';
import { shapesOf } from '../extensions/type-defs.js';
import { addSubgraphDirectives, entities } from '../records/api/entities.js';
import { addFeatures, extend } from '../records/api/feature.js';
import { addFormerNames } from '../records/api/former-names.js';
import { avoiding, topologiesQueryOf } from '../records/model/names.js';
import type { Space } from '../records/model/space.js';
import { firstFeatures, laterFeatures, rowTypesOf } from '../records/schema.js';
import type { FieldAuthContext } from './authorization/field-authorization.js';
import { resolvers as ownResolvers } from './resolvers.js';

// type-graphql requires one for any subscription, even if each has its own source of events.
const noPubSub: PubSub = {
  publish() {
    throw new Error('Subscriptions have their own sources');
  },
  subscribe() {
    throw new Error('Subscriptions have their own sources');
  },
};

/** `@Authorized('employees:read')` requires these permissions, in addition to auth/field-permissions.ts. */
const authChecker: AuthChecker<FieldAuthContext> = ({ context: { identity } }, required) =>
  required.every((permission) => identity.permissions.has(permission));

const options: Omit<BuildSchemaOptions, 'resolvers'> = {
  authChecker,
  validate: false,
  // graphql-js checks the complete schema before its first use.
  skipCheck: true,
  pubSub: noPubSub,
};

export interface SchemaOptions {
  /** True for a subgraph of Apollo Federation. */
  readonly federation?: boolean;
  /** True if every client may read the schema. */
  readonly introspection?: boolean;
}

/** Resolvers get everything they need from the context of each operation. `others`: beside those of the gateway. */
export function buildGatewaySchema(
  spaces: readonly Space[],
  others: readonly ClassType[] = ownResolvers,
  operations: readonly OwnOperation[] = [],
  { federation = false, introspection = false }: SchemaOptions = {},
): GraphQLSchema {
  nameNewerTypes([
    ...spaces.map(({ names }) => names.type),
    ...operations.flatMap(shapesOf).flatMap((shape) => ('name' in shape ? shape.name : [])),
  ]);
  nameTopologies(topologiesQueryOf(spaces));
  const schema = buildSchemaSync({
    ...options,
    resolvers: [LeadershipResolver, ...others],
    orphanedTypes: rowTypesOf(spaces),
  });
  const withOperations = addOperations(addFeatures(schema, spaces, firstFeatures), operations);
  const withFeatures = addFormerNames(addFeatures(withOperations, spaces, laterFeatures));
  const complete = addHealthTypes(withFeatures);
  if (!federation) return complete;
  const requires = introspection ? [] : [subgraphPermission];
  return addFeatures(complete, spaces, [
    () => entities(spaces, { requires, printSdl: () => printSubgraph(complete, spaces) }),
  ]);
}

/** Version 0.5 did not have these types, so their names give way to all others. */
function addHealthTypes(schema: GraphQLSchema): GraphQLSchema {
  const taken = Object.keys(schema.getTypeMap());
  const typeDefs = printHealthTypes((wanted) => avoiding(wanted, taken));
  return extend(schema, [{ typeDefs, members: {} }], { assumeValidSDL: true });
}

/** Version 0.3 did not have these types, so a project can have their names. */
function nameNewerTypes(taken: readonly string[]): void {
  for (const [name, type] of Object.entries({ DeclarationProblem, ShardBuckets, TopologySnapshot })) {
    const metadata = getMetadataStorage().objectTypes.find(({ target }) => target === type);
    if (metadata !== undefined) metadata.name = avoiding(name, taken);
  }
}

function nameTopologies(name: string): void {
  for (const query of getMetadataStorage().queries)
    if (query.target === LeadershipResolver && query.methodName === 'topologies') query.schemaName = name;
}

/** The enum of a field keeps the order of its values, as in introspection: forms list them as options. */
function printSorted(schema: GraphQLSchema): string {
  return printSchema(lexicographicSortSchema(schema)).replace(
    /^enum (\w+) \{[^}]*\}/gm,
    (sorted, name: string) => {
      const type = schema.getType(name);
      return type?.extensions['keepsOrder'] === true ? printType(type) : sorted;
    },
  );
}

/** The text of schema.graphql, independent of the order of declarations. */
export function printGatewaySchema(schema: GraphQLSchema): string {
  const text = `${printSorted(schema)}\n`;
  // `printSchema` omits the directives of fields, but code generators need this one.
  const ends = parse(text).definitions.flatMap((type) => {
    if (type.kind !== Kind.OBJECT_TYPE_DEFINITION) return [];
    const fields = assertObjectType(schema.getType(type.name.value)).getFields();
    const isMarked = (field: string) =>
      fields[field]?.astNode?.directives?.some(({ name }) => name.value === 'semanticNonNull');
    return (type.fields ?? []).filter(({ name }) => isMarked(name.value)).map(({ loc }) => loc?.end);
  });
  return [0, ...ends].map((start, index) => text.slice(start, ends[index])).join(' @semanticNonNull');
}

/** The text that a router composes. `schema` must be built without `federation`. */
export const printSubgraph = (schema: GraphQLSchema, spaces: readonly Space[]): string =>
  addSubgraphDirectives(printGatewaySchema(schema), spaces);
