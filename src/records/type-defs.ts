import { fieldTypeOf } from './field-types.js';
import { operatorsOf } from './filter.js';
import { findSpace, orderNameOf, relationNameOf, type Space, type SpaceField } from './space.js';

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

const newId = `
  "An unused id from 1 to 9007199254740991. Generated if omitted."
  id: ID`;

const idempotencyKey = `
  """
  Makes retries safe: a mutation with the same key and arguments is applied once, and returns the same result. 1 to
  128 visible ASCII characters. Overrides the \`Idempotency-Key\` header and \`extensions.idempotencyKey\` of the
  request. Without any key, a client's retry can be applied twice.
  """
  idempotencyKey: String`;

const bookmark = `
  "Pass it as \`read.bookmark\`, and a later read from a replica includes this mutation."
  bookmark: String!`;

/** All types, and the fields of `Query` and `Mutation`. The types of rows exist already, without fields: see row.ts. */
export function typeDefsOf(spaces: readonly Space[]): string {
  const fields = spaces.flatMap(({ fields: [, ...others] }) => others);
  const filters = new Map(fields.map((field) => [filterTypeOf(field), defineFilter(field)]));
  return [sharedTypes, ...filters.values(), ...spaces.map((space) => defineSpace(space, spaces))].join('\n');
}

const filterTypeOf = (field: SpaceField): string =>
  `${field.isNullable ? 'Nullable' : ''}${fieldTypeOf(field).scalar.name}Filter`;

function defineFilter(field: SpaceField): string {
  const { scalar, operators } = fieldTypeOf(field);
  const types = { value: scalar.name, list: `[${scalar.name}!]`, flag: 'Boolean' };
  return `
"All conditions must match. Null is ignored.${operators.includes('text') ? ' Case-sensitive.' : ''}"
input ${filterTypeOf(field)} {
  ${lines(operatorsOf(field), ({ description, graphqlName, operand }) => `${text(description)} ${graphqlName}: ${types[operand]}`)}
}`;
}

function defineSpace(space: Space, spaces: readonly Space[]): string {
  const { one, many, type, types, code } = space.names;
  const [primaryKey, ...fields] = space.fields;
  const references = fields.filter((field) => field.references !== null);
  const typeOf = (name: string | null): string => findSpace(name ?? '', spaces).names.type;
  const inUse = space.referrers.length === 0 ? '' : `, and with ${code}_IN_USE if other rows refer to it`;
  return `
extend type ${type} {
  ${text(primaryKey.description ?? 'An integer from 1 to 9007199254740991, as a string.')}
  id: ID!
  ${lines(fields, outputField)}
  ${lines(references, (field) => `${relationNameOf(field)}: ${typeOf(field.references)}`)}
  ${lines(space.referrers, (referrer) => {
    const other = typeOf(referrer.space);
    return `"The rows that refer to this ${one}. Uses the read options of the root field." ${referrer.graphqlName}(${pageArguments(other)}): ${other}Connection`;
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

"All conditions must match. Null is ignored."
input ${type}Filter {
  ${lines(fields, (field) => `${field.graphqlName}: ${filterTypeOf(field)}`)}
}

input ${type}Order {
  field: ${type}OrderField!
  direction: OrderDirection! = ASC
}

"The field to order by. Strings are compared by their UTF-8 bytes. Equal values are ordered by id. Null is the smallest value."
enum ${type}OrderField {
  ${lines(
    space.fields.filter(({ isIndexed }) => isIndexed),
    orderNameOf,
  )}
}

extend type Query {
  "Returns the ${one} with this id, or null."
  ${one}(id: ID!, read: ReadOptions): ${type}
  "Returns a page of ${many}. Adding or removing other rows does not make the next page skip or repeat items."
  ${many}(read: ReadOptions, ${pageArguments(type)}): ${type}Connection!
}

extend type Mutation {
  "Adds one ${one}. Fails with ${code}_EXISTS if the id or a unique value is taken."
  add${type}(input: Add${type}Input!): Add${type}Payload
  "Adds ${many} in one transaction. Fails with ${code}_EXISTS if an id or a unique value is taken."
  add${types}(input: Add${types}Input!): Add${types}Payload
  "Changes one ${one}. Fails with ${code}_NOT_FOUND if it does not exist, and with ${code}_CHANGED if it does not match \`expected\`."
  update${type}(input: Update${type}Input!): Update${type}Payload
  "Removes one ${one}. Fails with ${code}_NOT_FOUND if it does not exist${inUse}."
  remove${type}(input: Remove${type}Input!): Remove${type}Payload
}

input New${type}Input {
  ${newId}
  ${lines(fields, newField)}
}

input Add${type}Input {
  ${newId}
  ${lines(fields, newField)}
  ${idempotencyKey}
}

input Add${types}Input {
  "1 to 100 items. If one item fails, nothing is added."
  ${many}: [New${type}Input!]!
  ${idempotencyKey}
}

"Must have at least one field to change."
input Update${type}Input {
  id: ID!
  ${lines(fields, changedField)}
  "Fields of the ${one} as you read it. The update fails with ${code}_CHANGED if it has changed since."
  expected: Expected${type}Input
  ${idempotencyKey}
}

"The values that the row must still have; otherwise nothing is changed. Omitted fields are not compared."
input Expected${type}Input {
  ${lines(fields, expectedField)}
}

input Remove${type}Input {
  id: ID!
  ${idempotencyKey}
}

type Add${type}Payload {
  "The new ${one}, as stored."
  ${one}: ${type}!
  ${bookmark}
}

type Add${types}Payload {
  "The new ${many}, as stored, in the order of the input."
  ${many}: [${type}!]!
  ${bookmark}
}

type Update${type}Payload {
  "The ${one} after the update."
  ${one}: ${type}!
  ${bookmark}
}

type Remove${type}Payload {
  "The removed ${one}."
  ${one}: ${type}!
  ${bookmark}
}`;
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
  const { isNullable, permission, description } = field;
  if (permission === null) return `${text(description)} ${typed(field)}${isNullable ? '' : '!'}`;
  return `${text(description, `Requires the permission ${permission}. Without it, the field is null and the response has an error.`)} ${typed(field)}`;
}

const newField = (field: SpaceField): string =>
  `${text(limitsOf(field))} ${typed(field)}${field.isNullable || field.default !== null ? '' : '!'}`;

const changedField = (field: SpaceField): string =>
  `${text(
    limitsOf(field),
    'Unchanged if omitted.',
    field.isNullable ? 'Null removes the value.' : null,
  )} ${typed(field)}`;

const expectedField = (field: SpaceField): string =>
  `${text(field.isNullable ? 'Null requires that the field has no value.' : null)} ${typed(field)}`;

const typed = (field: SpaceField): string => `${field.graphqlName}: ${fieldTypeOf(field).scalar.name}`;

const limitsOf = (field: SpaceField): string | null => fieldTypeOf(field).limits?.describe?.(field) ?? null;

/** A GraphQL description; empty if all parts are null. */
function text(...parts: readonly (string | null)[]): string {
  const given = parts.filter((part) => part !== null);
  return given.length === 0 ? '' : JSON.stringify(given.join(' '));
}

const lines = <T>(items: readonly T[], define: (item: T) => string): string => items.map(define).join('\n  ');
