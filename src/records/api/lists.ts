import type { RecordContext } from '../context.js';
import { toReadPermission } from '../model/permissions.js';
import type { Space } from '../model/space.js';
import { computeFilterArgumentCost } from '../query/filter-cost.js';
import { resolveConnection } from './connection.js';
import {
  callCost,
  defineRootField,
  type GeneratedFields,
  type GeneratedType,
  type SchemaMember,
  type WrittenAddition,
  type SpaceFeature,
  type FieldCost,
  type ListSizeEstimate,
} from './feature.js';
import { cacheByArguments, cacheBySelection } from './field-cache.js';
import { restoreOmittedKeys } from './omitted-variables.js';
import {
  createPageRequest,
  defaultPageSize,
  maxPageSize,
  parseListArguments,
  type PageArgs,
} from './page.js';
import { recordRootReadMode, type ReadArgs } from './read-options.js';
import { printDescription, listReadCaveats } from './sdl.js';
import { parseConnectionSelection } from './selections.js';

/**
 * The cost of a count toward the limit of an operation. A count can scan all candidate rows, so it costs more than a page. The default
 * limit must still allow 100 rows with two filtered counts each.
 */
export const countCost = 50;

const pageInfoTypeDefs = /* GraphQL */ `
  type PageInfo {
    "True if more items follow this page. If \`first\` and \`before\` are given, the list ends at that cursor."
    hasNextPage: Boolean!
    "True if more items precede this page. If \`last\` and \`after\` are given, the list starts at that cursor."
    hasPreviousPage: Boolean!
    startCursor: String
    endCursor: String
  }
`;

const pageInfo: WrittenAddition = {
  typeDefs: pageInfoTypeDefs,
  members: {
    'PageInfo.hasNextPage': { cost: { work: callCost } },
    'PageInfo.hasPreviousPage': { cost: { work: callCost } },
  },
};

/** Adds the paginated query of a space, such as `employees(first, after, filter, orderBy)`, and its Relay connection types. */
export const listsFeature: SpaceFeature = (space, { spaces }) => [
  pageInfo,
  defineConnection(space),
  defineEdge(space),
  defineListQuery(space, spaces),
];

const defineConnection = ({ names: { type, many, changed, supportTypes } }: Space): GeneratedType => ({
  keyword: 'type',
  name: supportTypes.connection,
  description: `One page of ${many}, in the requested order.`,
  generate: () => ({
    definitions: `
      edges: [${supportTypes.edge}!]!
      nodes: [${type}!]!
      pageInfo: PageInfo!
      "Number of items that match the filter, across all pages."
      totalCount: Int!
      "The node that returned this page. Null if no node was queried, because the filter cannot match any row."
      answeredBy: String
      "Pass it as \`after\` of \`${changed}\` to get every change since this page was read. Null if no node was queried, or if changes are not recorded."
      changesCursor: String`,
    members: { totalCount: { cost: { work: countCost } } },
  }),
});

const defineEdge = ({ names: { type, supportTypes } }: Space): GeneratedType => ({
  keyword: 'type',
  name: supportTypes.edge,
  generate: () => ({
    definitions: `
      node: ${type}!
      "Pass it as \`after\` or \`before\`, with the same order and filter. Stays valid if the item is removed."
      cursor: String!`,
  }),
});

function defineListQuery(space: Space, spaces: readonly Space[]): GeneratedFields {
  const { many, supportTypes } = space.names;
  return defineRootField(space, { root: 'Query', name: many }, () => {
    const description = printDescription(
      `Returns a page of ${many}. Adding or removing other rows does not make the next page skip or repeat items.`,
      ...listReadCaveats(space),
    );
    const definition = `${description} ${many}(read: ReadOptions, ${printPageArguments(space)}): ${supportTypes.connection}!`;
    const parseListField = createListFieldParser(space, spaces);
    const member: SchemaMember = {
      requires: [toReadPermission(space.name)],
      cost: buildListCost(space, spaces),
      resolve(_source, args: PageArgs & ReadArgs, context: RecordContext, info) {
        const { list, selection } = parseListField(args, info);
        const request = createPageRequest(list, {
          store: context.store,
          permissions: context.identity.permissions,
        });
        const mode = recordRootReadMode(args, context, info);
        return resolveConnection(request, { store: context.store, mode, selection });
      },
    };
    return { definition, member };
  });
}

/** Creates the function that parses the arguments and the selection of a paginated field, once for all its parent rows. */
export function createListFieldParser(space: Space, spaces: readonly Space[]) {
  const getSelection = cacheBySelection((info) => parseConnectionSelection(space, info));
  return cacheByArguments((args: PageArgs, info) => ({
    list: parseListArguments(space, { ...args, filter: restoreOmittedKeys(args.filter, info) }, spaces),
    selection: getSelection(info),
  }));
}

const pageSize: ListSizeEstimate = { by: ['first', 'last'], max: maxPageSize, otherwise: defaultPageSize };

/**
 * Returns the cost of a paginated field. The lists of a relation share database calls, but each list is charged as a
 * call, because the database does separate work for each.
 */
export const buildListCost = (space: Space, spaces: readonly Space[]): FieldCost => ({
  work: callCost,
  filter: (filter) => computeFilterArgumentCost(filter, space, spaces),
  nestedListSizes: { nodes: pageSize, edges: pageSize },
});

/** Prints the argument definitions of a paginated field that lists rows of this space. */
export const printPageArguments = ({ names: { supportTypes } }: Space): string => `
  "Number of items from the start: 1 to 200. The default is 20."
  first: Int
  "Returns only items after this cursor."
  after: String
  "Number of items from the end: 1 to 200. Cannot be combined with \`first\`."
  last: Int
  "Returns only items before this cursor."
  before: String
  "Number of items to skip, for page numbers. Cannot be combined with cursors or \`last\`."
  offset: Int
  filter: ${supportTypes.filter}
  "The default is by id, ascending."
  orderBy: ${supportTypes.order}`;
