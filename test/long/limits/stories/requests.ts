import {
  badInput,
  exceeded,
  graphql,
  joined,
  kibibyte,
  mebibyte,
  nest,
  times,
  type Story,
} from '../story.js';

const simplest = '{ __typename }';
const answered = () => ({ data: { __typename: 'Query' } });
const firstPoint = () => ({ data: { point: { id: '1' } } });

/** JSON text, because `JSON.stringify` overflows the stack. */
const nestedLists = (depth: number): string => '['.repeat(depth) + ']'.repeat(depth);

/** The characters of a token without further claims, with some room. Base64 adds a third to the claims. */
const plainTokenLength = 2_000;

export const requestStories: readonly Story[] = [
  {
    stated: 'characters of a GraphQL document',
    max: 102_400,
    farAbove: 4_000_000,
    request: (size) => graphql(simplest.padEnd(size)),
    outcome: answered,
    refusal: { code: 'PAYLOAD_TOO_LARGE', message: '102400' },
  },
  {
    stated: 'names, values and punctuation marks',
    max: 10_000,
    farAbove: 45_000,
    request: (size) => graphql(`{ echo(json: [${'1 '.repeat(size - 9)}]) }`),
    outcome: () => ({ data: { echo: true } }),
    refusal: exceeded('tokens', 10_000),
  },
  {
    stated: 'fields, with fragments expanded',
    max: 5_000,
    // Each part has 100 selections: a field, a spread, and the 98 fields of the fragment.
    farAbove: 9_900,
    below: 5_000,
    request: (size) =>
      graphql(`
        { ${joined(size / 100, (number) => `a${number}: wide(id: 1) { ...Fields }`)} }
        fragment Fields on Wide { ${joined(98, (number) => `field${number}`)} }`),
    outcome: () => ({ data: { a50: { field98: 98 } } }),
    refusal: exceeded('selections', 5_000),
  },
  {
    stated: 'top-level fields',
    max: 200,
    farAbove: 500,
    request: (size) => graphql(`{ ${joined(size, (id) => `a${id}: point(id: ${id}) { number }`)} }`),
    outcome: (size) => ({ data: { [`a${size}`]: { number: size } } }),
    refusal: exceeded('rootFields', 200),
  },
  {
    stated: 'aliases',
    max: 500,
    farAbove: 3_000,
    request: (size) => graphql(`{ point(id: 1) { ${joined(size, (number) => `a${number}: number`)} } }`),
    outcome: (size) => ({ data: { point: { [`a${size}`]: 1 } } }),
    refusal: exceeded('aliases', 500),
  },
  {
    stated: 'directives, fragment spreads, nested brackets',
    variant: 'directives',
    max: 100,
    farAbove: 5_000,
    request: (size) => graphql(`{ point(id: 1) { ${'id @skip(if: false) '.repeat(size)} } }`),
    outcome: firstPoint,
    refusal: exceeded('directives', 100),
  },
  {
    stated: 'directives, fragment spreads, nested brackets',
    variant: 'a chain of fragments',
    max: 100,
    farAbove: 2_000,
    request: (size) =>
      graphql(`
        {
          point(id: 1) {
            ...F1
          }
        }
        ${joined(size, (number) => `fragment F${number} on Point { ${number < size ? `...F${number + 1}` : 'id'} }`)}
      `),
    outcome: firstPoint,
    refusal: exceeded('fragmentSpreads', 100),
  },
  {
    stated: 'directives, fragment spreads, nested brackets',
    variant: 'brackets',
    max: 100,
    farAbove: 50_000,
    request: (size) => graphql(`{ echo(json: ${nestedLists(size - 2)}) }`),
    outcome: () => ({ data: { echo: true } }),
    refusal: exceeded('nesting', 100),
  },
  {
    stated: 'operations in a document',
    max: 50,
    farAbove: 1_900,
    request: (size) => ({
      body: JSON.stringify({
        query: joined(size, (number) => `query Q${number} ${simplest}`),
        operationName: 'Q1',
      }),
    }),
    outcome: answered,
    refusal: exceeded('operations', 50),
  },
  {
    stated: "characters of an operation's name",
    max: 128,
    farAbove: 100_000,
    request: (size) => graphql(`query ${'Q'.repeat(size)} ${simplest}`),
    outcome: answered,
    refusal: exceeded('operationName', 128),
  },
  {
    stated: 'pairs of fields with the same response key',
    max: 10_000,
    // The size is the number of equal fields: 9,870 pairs, and 12 million.
    below: 141,
    farAbove: 4_900,
    request: (size) => graphql(`{ point(id: 1) { ${'id '.repeat(size)} } }`),
    outcome: firstPoint,
    refusal: exceeded('overlaps', 10_000),
  },
  {
    stated: 'nesting of a variable',
    max: 128,
    farAbove: 1_000_000,
    // The depth is checked also for a variable that the operation does not use. No input type is as deep as the limit.
    request: (size) => ({
      body: `{ "query": "${simplest}", "variables": { "deep": ${nestedLists(size)} } }`,
    }),
    outcome: answered,
    refusal: exceeded('variableDepth', 128),
  },
  {
    stated: '`representations` of `_entities`',
    max: 10_000,
    below: 9_900,
    farAbove: 100_000,
    request: (size) =>
      graphql('query ($rows: [_Any!]!) { _entities(representations: $rows) { ... on Point { number } } }', {
        rows: times(size, (id) => ({ __typename: 'Point', id })),
      }),
    outcome: (size) => ({ data: { _entities: times(size, (number) => ({ number })) } }),
    refusal: badInput('at most 10000 items'),
    isLargeRead: true,
  },
  {
    stated: 'the URL and headers together',
    max: 64 * kibibyte,
    below: 62 * kibibyte,
    farAbove: mebibyte,
    request: (size) => ({ ...graphql(simplest), headers: { 'x-padding': 'x'.repeat(size) } }),
    outcome: answered,
    refusal: { outcome: { status: 431 } },
  },
  {
    stated: 'a token',
    max: 16 * kibibyte,
    below: 16 * kibibyte,
    farAbove: 60 * kibibyte,
    request: (size) => ({
      ...graphql(simplest),
      claims: { padding: 'x'.repeat((size - plainTokenLength) * 0.75) },
    }),
    outcome: answered,
    refusal: { code: 'UNAUTHENTICATED', message: 'The token is too long' },
  },
  {
    stated: 'open operations on one WebSocket',
    max: 100,
    farAbove: 5_000,
    request: (count) => ({
      ...graphql('subscription { topologyChanged { term } }'),
      manner: { kind: 'socket', count },
    }),
    outcome: (size) => ({ data: { opened: size } }),
    refusal: { code: 'OVERLOADED', limit: 'operations', max: 100 },
  },
  {
    stated: 'MAX_DEPTH',
    max: 15,
    farAbove: 90,
    request: (size) =>
      graphql(`{ folder(id: 100) { ${nest(size - 2, 'id', (inner) => `parent { ${inner} }`)} } }`),
    outcome: (size) => ({
      data: { folder: nest<object>(size - 2, { id: String(102 - size) }, (parent) => ({ parent })) },
    }),
    refusal: exceeded('depth', 15),
  },
  {
    stated: 'MAX_COST',
    max: 20_000,
    // The size is the number of children of each of 200 folders, which cost 2 each.
    below: 43,
    farAbove: 200,
    request: (size) =>
      graphql(`{ folders(first: 200) { nodes { folders(first: ${size}) { nodes { id } } } } }`),
    outcome: () => ({
      data: { folders: { nodes: times(200, (id) => ({ folders: { nodes: [{ id: String(id + 1) }] } })) } },
    }),
    refusal: exceeded('cost', 20_000),
  },
  {
    stated: 'MAX_REQUEST_BYTES',
    max: 4 * mebibyte,
    farAbove: 100 * mebibyte,
    request: (size) => ({ body: JSON.stringify({ query: simplest }).padEnd(size) }),
    outcome: answered,
    refusal: { code: 'PAYLOAD_TOO_LARGE', message: '4194304' },
  },
];
