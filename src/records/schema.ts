import { addRowFeature } from './api/mutations/add.js';
import { changesFeature } from './api/changes.js';
import { derivedFeature } from './api/derived.js';
import { childrenFeature } from './api/mutations/children.js';
import { forEachSpace, type SchemaFeature } from './api/feature.js';
import { filtersFeature } from './api/filters.js';
import { groupsFeature } from './api/groups.js';
import { historyFeature } from './api/history.js';
import { listsFeature } from './api/lists.js';
import { liveFeature } from './api/live.js';
import { relayNodeFeature } from './api/nodes.js';
import { ordersFeature } from './api/orders.js';
import { relationsFeature } from './api/relations.js';
import { removeRowFeature, removeManyFeature } from './api/mutations/remove.js';
import { rowsFeature } from './api/rows.js';
import { transactionsFeature } from './api/mutations/transaction.js';
import { updateRowFeature, updateManyFeature } from './api/mutations/update.js';
import { upsertFeature } from './api/mutations/upsert.js';
import { getRowClass, registerRowTypes, type Row } from './model/row.js';
import { findSpace, type Space } from './model/space.js';

/*
 * Lists the features of the GraphQL API that is generated for the spaces in config.yaml. A feature is a function that returns type
 * definitions together with their resolvers, permissions and costs.
 */

/**
 * The features that are added before a project's custom operations. They always keep their GraphQL names, which
 * `listSpaceGraphqlNames` lists.
 */
export const firstFeatures: readonly SchemaFeature[] = [
  forEachSpace(
    rowsFeature,
    derivedFeature,
    relationsFeature,
    listsFeature,
    filtersFeature,
    ordersFeature,
    addRowFeature,
    updateRowFeature,
    removeRowFeature,
  ),
];

/**
 * The features that are added after a project's custom operations. If the project already uses a name, the generated
 * name gets a trailing underscore, so that a new feature cannot make a valid project invalid.
 */
export const laterFeatures: readonly SchemaFeature[] = [
  forEachSpace(updateManyFeature, removeManyFeature, changesFeature),
  relayNodeFeature,
  forEachSpace(upsertFeature, childrenFeature),
  transactionsFeature,
  forEachSpace(groupsFeature),
  liveFeature,
  forEachSpace(historyFeature),
];

/** The spaces of the schema that is being built, or was built last. */
let currentSpaces: readonly Space[] = [];

/**
 * Returns the row classes for type-graphql, and remembers the spaces for `recordType`. Call it before each schema is
 * built. The features add the fields later.
 */
export function rowTypesOf(spaces: readonly Space[]): (typeof Row)[] {
  const rowTypes = registerRowTypes(spaces, { replaced: currentSpaces });
  currentSpaces = spaces;
  return rowTypes;
}

/**
 * Returns the row type of a declared space, for custom resolvers. Call it inside a type function:
 * `@Query(() => recordType('employees'))`.
 */
export const recordType = (space: string): typeof Row => getRowClass(findSpace(space, currentSpaces));
