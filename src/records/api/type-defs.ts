import { defineFieldFilters, defineFilterAndOrder } from './filter-type-defs.js';
import { defineMutations } from './mutation-type-defs.js';
import { lines, text, typed } from './sdl.js';
import {
  alwaysHasTarget,
  findSpace,
  hasSerialIds,
  isId,
  relationNameOf,
  type Space,
  type SpaceField,
} from '../model/space.js';

/* The GraphQL types of the declared spaces, in the schema definition language. */

const sharedTypes = /* GraphQL */ `
  "Which node serves a read, and how fresh it must be."
  enum Consistency {
    """
    Reads from the leader. Includes every acknowledged write, and none that can still be rolled back. Assumes that
    the clocks of the nodes run at the same rate. A list that is large, or whose filter uses no index, is read in
    several steps: rows can change between them.
    """
    LEADER
    """
    Like LEADER, but independent of clocks: a majority of the nodes confirms the leader for each read, which costs a
    round trip. Each list is a consistent snapshot, and so is each total. Fails with LIMIT_EXCEEDED if more than
    10,000 rows must be examined.
    """
    LINEARIZABLE
    "Reads from a healthy follower, or from the leader if there is none. Can miss recent writes: see \`bookmark\`."
    REPLICA
  }

  "Selects the node that serves a read."
  input ReadOptions {
    consistency: Consistency = LEADER
    "The name of the node to read from. It can miss recent writes. Cannot be combined with LINEARIZABLE."
    node: String
    """
    The \`bookmark\` of a mutation that the result must include. The read waits until a node has this mutation. Not
    needed for LEADER and LINEARIZABLE.
    """
    bookmark: String
  }

  enum OrderDirection {
    "Smallest first."
    ASC
    "Largest first."
    DESC
  }

  type PageInfo {
    "True if more items follow this page. If \`first\` and \`before\` are given, the list ends at that cursor."
    hasNextPage: Boolean!
    "True if more items precede this page. If \`last\` and \`after\` are given, the list starts at that cursor."
    hasPreviousPage: Boolean!
    startCursor: String
    endCursor: String
  }
`;

const semanticNonNull = /* GraphQL */ `
  "The field is null only if the response has an error for it. Unlike with \`!\`, its parent then stays."
  directive @semanticNonNull(levels: [Int!]! = [0]) on FIELD_DEFINITION
`;

/** All types, and the fields of `Query` and `Mutation`. The types of rows exist already, without fields: see row.ts. */
export function typeDefsOf(spaces: readonly Space[]): string {
  const needsDirective = spaces.some(
    ({ fields, referrers }) => referrers.length > 0 || fields.some(({ values }) => values !== null),
  );
  return [
    sharedTypes,
    needsDirective ? semanticNonNull : '',
    ...defineFieldFilters(spaces),
    ...spaces.map((space) => defineSpace(space, spaces) + defineMutations(space)),
  ].join('\n');
}

function defineSpace(space: Space, spaces: readonly Space[]): string {
  const { one, many, type } = space.names;
  const fields = space.fields.filter((field) => !isId(field));
  const weaker = weaknessesOf(space);
  const references = fields.filter((field) => field.references !== null);
  return `
extend type ${type} {
  ${text(space.fields.find(isId)?.description ?? describeId(space))}
  id: ID!
  ${lines(fields, outputField)}
  ${lines(references, (field) => relationField(space, field, findSpace(field.references ?? '', spaces)))}
  ${lines(space.referrers, (referrer) => {
    const other = findSpace(referrer.space, spaces).names.type;
    return `"The rows that refer to this ${one}. Uses the read options of the root field." ${referrer.graphqlName}(${pageArguments(other)}): ${other}Connection @semanticNonNull`;
  })}
}

"One page of ${many}, in the requested order."
type ${type}Connection {
  edges: [${type}Edge!]!
  nodes: [${type}!]!
  pageInfo: PageInfo!
  "Number of items that match the filter, on all pages. Counted after the page is read, so it can include later writes."
  totalCount: Int!
  "The node that returned this page. Null if the filter cannot match any row: no node was asked."
  answeredBy: String
  "Pass it as \`after\` of \`${space.names.changed}\` to get every change since this page was read. Null if no node was asked, or changes are not recorded."
  changesCursor: String
}

type ${type}Edge {
  node: ${type}!
  "Pass it as \`after\` or \`before\`, with the same order and filter. Stays valid if the item is removed."
  cursor: String!
}

${defineFilterAndOrder(space, spaces)}

extend type Query {
  ${text(`Returns the ${one} with this id, or null.`, ...weaker)}
  ${one}(id: ID!, read: ReadOptions): ${type}
  ${text(`Returns a page of ${many}. Adding or removing other rows does not make the next page skip or repeat items.`, ...weaker)}
  ${many}(read: ReadOptions, ${pageArguments(type)}): ${type}Connection!
}
`;
}

const pageArguments = (type: string): string => `
  "Number of items from the start: 1 to 200. The default is 20."
  first: Int
  "Returns only items after this cursor."
  after: String
  "Number of items from the end: 1 to 200. Cannot be combined with \`first\`."
  last: Int
  "Returns only items before this cursor."
  before: String
  filter: ${type}Filter
  "The default is by id, ascending."
  orderBy: ${type}Order`;

function outputField(field: SpaceField): string {
  const { permission, description } = field;
  // A value that does not fit must fail only its field.
  const isNullable = field.isNullable || (field.isExisting && !field.isKey);
  // So must one that an enum has dropped, or that only a newer gateway knows.
  const nonNull = field.values === null ? '!' : ' @semanticNonNull';
  if (permission === null) return `${text(description)} ${typed(field)}${isNullable ? '' : nonNull}`;
  return `${text(description, `Requires the permission ${permission}. Without it, the field is null and the response has an error.`)} ${typed(field)}`;
}

const relationField = (space: Space, field: SpaceField, target: Space): string =>
  `${relationNameOf(field)}: ${target.names.type}${alwaysHasTarget(space, field, target) ? ' @semanticNonNull' : ''}`;

function describeId(space: Space): string {
  if (hasSerialIds(space)) return 'An integer from 1 to 9007199254740991, as a string.';
  const form = space.key.map(({ graphqlName }) => graphqlName).join(':');
  const escapes = space.key.length > 1 ? ' In each part, "%" is written as %25 and ":" as %3A.' : '';
  return `The primary key \`${form}\`, as a string.${escapes}`;
}

const weaknessesOf = ({ isExisting, isSync }: Space): readonly (string | null)[] => [
  isExisting
    ? 'Another program owns the space: a value that does not fit its type is null, with an error, and a reference can lead to no row. With a hash index as primary key, pages have no order, go only forwards, and are not stable under writes.'
    : null,
  isSync
    ? null
    : 'The space is asynchronous: a failover can undo a write that was read, with any consistency.',
];
