import { add } from './api/mutations/add.js';
import { changes } from './api/changes.js';
import { children } from './api/mutations/children.js';
import { forEachSpace, type SchemaFeature } from './api/feature.js';
import { filters } from './api/filters.js';
import { groups } from './api/groups.js';
import { history } from './api/history.js';
import { lists } from './api/lists.js';
import { live } from './api/live.js';
import { nodes } from './api/nodes.js';
import { orders } from './api/orders.js';
import { relations } from './api/relations.js';
import { remove, removeMany } from './api/mutations/remove.js';
import { rows } from './api/rows.js';
import { transactions } from './api/mutations/transaction.js';
import { update, updateMany } from './api/mutations/update.js';
import { upsert } from './api/mutations/upsert.js';
import { rowClassOf, type Row } from './model/row.js';
import { findSpace, type Space } from './model/space.js';

/** Their names are fixed: `graphqlNamesOf` lists them. */
export const firstFeatures: readonly SchemaFeature[] = [
  forEachSpace(rows, relations, lists, filters, orders, add, update, remove),
];

/** They are added after the operations of a project, and allocate their names, so that a valid project stays valid. */
export const laterFeatures: readonly SchemaFeature[] = [
  forEachSpace(updateMany, removeMany, changes),
  nodes,
  forEachSpace(upsert, children),
  transactions,
  forEachSpace(groups),
  live,
  forEachSpace(history),
];

/** The spaces of the schema that is being built, or was built last. */
let currentSpaces: readonly Space[] = [];

/** The row types for type-graphql; the features add their fields. Call it before each schema is built. */
export function rowTypesOf(spaces: readonly Space[]): (typeof Row)[] {
  currentSpaces = spaces;
  return spaces.map(rowClassOf);
}

/** The row type of a declared space, for custom resolvers. Call it inside a type function: `@Query(() => recordType('employees'))`. */
export const recordType = (space: string): typeof Row => rowClassOf(findSpace(space, currentSpaces));
