import { GraphQLError, type ASTNode, type GraphQLErrorOptions } from 'graphql';

/** Maximum size of an operation. All but `cost` apply to its whole document. */
export interface Limits {
  /** Names, values and punctuators. */
  readonly tokens: number;
  /** Nested brackets of any kind. */
  readonly nesting: number;
  readonly directives: number;
  /** Fragment spreads and inline fragments. */
  readonly fragmentSpreads: number;
  readonly operations: number;
  /** Characters in the name of an operation. */
  readonly operationName: number;
  /** Nested fields. */
  readonly depth: number;
  /** Root fields of one operation, by their response keys. */
  readonly rootFields: number;
  readonly aliases: number;
  /** Fields and fragments; the content of a fragment counts for each spread. */
  readonly selections: number;
  /** Pairs of fields with the same response key, which validation compares. */
  readonly overlaps: number;
  /** Of one operation with its variables: see cost.ts. */
  readonly cost: number;
}

export const defaultLimits: Limits = {
  // 700 employees by id, each with an alias.
  tokens: 10_000,
  // The parser is recursive. The deepest useful document for this schema nests about 20.
  nesting: 100,
  // One or two for each optional part of a page.
  directives: 100,
  // One per component of a page. Validation compares each with each.
  fragmentSpreads: 100,
  // GraphiQL sends the whole editor to run one operation.
  operations: 50,
  // The name is repeated in up to 100 errors, and in the log.
  operationName: 128,
  // Introspection queries of tools have 15; employees and topology need 5.
  depth: 15,
  // docs/clients.md promises 100 employees by id in one request; twice that.
  rootFields: 200,
  // 200 root fields, and some of their fields.
  aliases: 500,
  // 200 employees with all fields are 1,000.
  selections: 5_000,
  // 100 components that select the same two fields.
  overlaps: 10_000,
  // 1,000 changes of leadership in the console are 10,000; twice that.
  cost: 20_000,
};

/** Clients receive this name in `extensions.limit`. */
export type LimitName = keyof Limits | 'variableDepth';

interface LimitViolation {
  readonly max: number;
  /** Missing if counting stopped at the limit. */
  readonly actual?: number;
  readonly nodes?: readonly ASTNode[];
  readonly at?: Pick<GraphQLErrorOptions, 'source' | 'positions'>;
}

/** `rule` states what is allowed. */
export function limitExceeded(limit: LimitName, rule: string, violation: LimitViolation): GraphQLError {
  const { max, actual, nodes, at } = violation;
  const message = actual === undefined ? rule : `${rule}; this one has ${actual}`;
  return new GraphQLError(message, {
    ...at,
    ...(nodes && { nodes }),
    extensions: { code: 'LIMIT_EXCEEDED', limit, max, ...(actual !== undefined && { actual }) },
  });
}
