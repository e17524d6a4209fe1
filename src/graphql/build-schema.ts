import type { GraphQLSchema } from 'graphql';
import { getMetadataStorage, type BuildSchemaOptions, type PubSub } from 'type-graphql';
import { subgraphPermission } from '../auth/field-permissions.js';
import { runAtOnce, runInSlices, type SlicedWork } from '../base/slices.js';
import { printArchiveTypes } from '../leadership/archive.type.js';
import { printCauseTypes } from '../leadership/cause.type.js';
import { printHealthTypes } from '../leadership/health.type.js';
import { LeadershipResolver } from '../leadership/leadership.resolver.js';
import { TopologySnapshot } from '../leadership/leadership.type.js';
import { DeclarationProblem, ShardBuckets } from '../leadership/topology.type.js';
import type { CustomOperation } from '../extensions/declaration.js';
import { addOperations } from '../extensions/schema.js';
import type { TaskKind } from '../extensions/tasks/task-kind.js';
import { listOperationShapes } from '../extensions/type-defs.js';
import { addSubgraphDirectives, defineSubgraphQueries } from '../records/api/entities.js';
import { addFormerNames } from '../records/api/former-names.js';
import { SchemaDraft } from '../records/api/schema-draft.js';
import { avoidTakenNames, getTopologiesQueryName, NameRegistry } from '../records/model/names.js';
import type { Space } from '../records/model/space.js';
import { firstFeatures, laterFeatures, rowTypesOf } from '../records/schema.js';
import { addTrackedTasks } from '../tasks/tracked/schema.js';
import { buildClassSchema } from './class-schema.js';
import { printSdl } from './sdl.js';

// type-graphql requires a PubSub as soon as there is a subscription, even if each subscription has its own source of events.
const noPubSub: PubSub = {
  publish() {
    throw new Error('Subscriptions have their own sources');
  },
  subscribe() {
    throw new Error('Subscriptions have their own sources');
  },
};

const typeGraphqlOptions: Omit<BuildSchemaOptions, 'resolvers'> = {
  validate: false,
  // graphql-js checks the complete schema before its first use.
  skipCheck: true,
  pubSub: noPubSub,
};

interface SchemaOptions {
  /** True for a subgraph of Apollo Federation. */
  readonly federation?: boolean;
  /** True if every client may read the schema. */
  readonly introspection?: boolean;
  /** The tasks of the project. */
  readonly tasks?: readonly TaskKind[] | undefined;
}

export interface SchemaSource extends SchemaOptions {
  readonly spaces: readonly Space[];
  /** The custom operations of the project. */
  readonly operations?: readonly CustomOperation[] | undefined;
  /** True if graphql-js must not validate the schema before its first use, which would build every type. */
  readonly assumeValid?: boolean;
}

/**
 * Builds the GraphQL schema from the declared Tarantool spaces and the project's custom operations.
 * The schema holds no connections: resolvers get what they need from the context of each operation.
 */
export function buildGatewaySchema(
  spaces: readonly Space[],
  operations: readonly CustomOperation[] = [],
  options: SchemaOptions = {},
): GraphQLSchema {
  return runAtOnce(assembleGatewaySchema({ ...options, spaces, operations }));
}

/** Does the work of `buildGatewaySchema` in slices. */
export function* assembleGatewaySchema(source: SchemaSource): SlicedWork<GraphQLSchema> {
  const { spaces, operations = [] } = source;
  const { federation = false, introspection = false, tasks = [] } = source;
  // The metadata of type-graphql is global, so nothing may yield until `classSchema` is built.
  renameConflictingTypes(listProjectTypeNames(spaces, operations));
  renameTopologiesQuery(getTopologiesQueryName(spaces));

  const classSchema = buildClassSchema({
    ...typeGraphqlOptions,
    resolvers: [LeadershipResolver],
    orphanedTypes: rowTypesOf(spaces),
  });

  // A feature adds generated types and fields. The first features have fixed names; the later features choose names
  // that the project's operations have left free.
  const draft = new SchemaDraft(classSchema);
  yield* draft.addFeatures(spaces, firstFeatures);
  addOperations(draft, operations);
  yield* draft.addFeatures(spaces, laterFeatures);
  addMonitoringTypes(draft);
  addTrackedTasks(draft, tasks);
  if (federation) {
    // A subgraph serves the text of its schema, which needs a permission unless the schema is public.
    const requires = introspection ? [] : [subgraphPermission];
    const printText = async () => {
      const plainSchema = await runInSlices(assembleGatewaySchema({ ...source, federation: false }));
      return addSubgraphDirectives(await runInSlices(printSdl(plainSchema)), spaces);
    };
    draft.add([defineSubgraphQueries(spaces, { requires, printSdl: printText })]);
  }

  const schema = yield* draft.build({ assumeValid: source.assumeValid ?? false });
  yield* addFormerNames(schema, spaces);
  return schema;
}

function listProjectTypeNames(spaces: readonly Space[], operations: readonly CustomOperation[]): string[] {
  const rowTypeNames = spaces.map(({ names }) => names.type);
  const operationTypes = operations.flatMap(listOperationShapes);
  const operationTypeNames = operationTypes.flatMap((type) => ('name' in type ? [type.name] : []));
  return [...rowTypeNames, ...operationTypeNames];
}

/** Adds the types for the health of nodes and for the archive, under names that are still free: their usual names are not reserved. */
function addMonitoringTypes(draft: SchemaDraft): void {
  const names = new NameRegistry(draft);
  const allocateName = (wantedName: string) => names.allocate(wantedName, { meaning: wantedName });
  const typeDefs =
    printHealthTypes(allocateName) + printCauseTypes(allocateName) + printArchiveTypes(allocateName);
  draft.add([{ typeDefs }]);
}

/** Renames built-in types whose names the project uses, in the global metadata of type-graphql. */
function renameConflictingTypes(takenNames: readonly string[]): void {
  // These names are not reserved, so the built-in type gives way to a project that uses one.
  const unreservedTypes = { DeclarationProblem, ShardBuckets, TopologySnapshot };
  for (const [name, type] of Object.entries(unreservedTypes)) {
    const metadata = getMetadataStorage().objectTypes.find(({ target }) => target === type);
    if (metadata !== undefined) metadata.name = avoidTakenNames(name, takenNames);
  }
}

/** Sets the name of the built-in query `topologies`, in the global metadata of type-graphql. */
function renameTopologiesQuery(name: string): void {
  for (const query of getMetadataStorage().queries) {
    if (query.target === LeadershipResolver && query.methodName === 'topologies') query.schemaName = name;
  }
}

/** Returns the text of schema.graphql, which does not depend on the order of declarations. */
export const printGatewaySchema = (schema: GraphQLSchema): string => runAtOnce(printSdl(schema));

/** Returns the schema text that an Apollo Federation router composes. `schema` must be built without `federation`. */
export const printSubgraph = (schema: GraphQLSchema, spaces: readonly Space[]): string =>
  addSubgraphDirectives(printGatewaySchema(schema), spaces);
