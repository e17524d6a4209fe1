import { getOperationAST, getVariableValues, parse, validate } from 'graphql';
import { assert, expect, test } from 'vitest';
import { buildGatewaySchema } from '../../../src/graphql/build-schema.js';
import { createDocumentCache } from '../../../src/graphql/documents.js';
import { addCoercionDetails } from '../../../src/graphql/errors/coercion-errors.js';
import { addHints } from '../../../src/graphql/hints/hints.js';
import { defaultLimits } from '../../../src/graphql/limits/limits.js';
import { SeededRandom } from '../../../tools/testkit/random.js';
import { seed } from '../../support/setup/seed.js';
import { declare } from '../../support/spaces.js';

const id = { name: 'id', type: 'unsigned' };
const spaces = declare({
  price_lists: { fields: [id, { name: 'title', type: 'string' }] },
  books: {
    fields: [
      id,
      { name: 'title', type: 'string' },
      { name: 'pages', type: 'unsigned' },
      { name: 'price', type: 'decimal', is_nullable: true },
      { name: 'state', type: 'string', values: ['NEW', 'USED'], default: 'NEW' },
      { name: 'price_list_id', type: 'unsigned', is_nullable: true, references: 'price_lists' },
    ],
  },
  members: {
    fields: [
      { name: 'member_no', type: 'unsigned' },
      { name: 'city', type: 'string' },
    ],
  },
  samples: {
    fields: [
      id,
      ...['uuid', 'decimal', 'datetime', 'date', 'boolean', 'varbinary', 'map', 'number'].map((type) => ({
        name: `a_${type}`,
        type,
      })),
    ],
  },
});
const schema = buildGatewaySchema(spaces);
const prepare = createDocumentCache(schema, { introspection: true, limits: defaultLimits });

function listMessages(query: string, variables: Record<string, unknown> = {}): string[] {
  const prepared = prepare(query);
  const { document } = prepared;
  let errors = 'errors' in prepared ? prepared.errors : [];
  if (document !== null) {
    const definition = getOperationAST(document);
    assert(definition);
    if (errors.length === 0)
      errors = getVariableValues(schema, definition.variableDefinitions ?? [], variables).errors ?? [];
    addCoercionDetails(errors, { schema, document, variables, hideSuggestions: false });
    addHints(errors, { schema, spaces, document, definition, variables });
  }
  return errors.map(({ message }) => message);
}

const readForm = (message: string): string => /(?:Write|For example): (.*)$/.exec(message)?.[1] ?? '';

/** Expects the hint in each error about `guess`, and a valid document if the form replaces `guess` at the `…` of `frame`. */
function expectHint(frame: string, guess: string, hint: string): void {
  const messages = listMessages(frame.replace('…', guess));
  expect(messages).not.toEqual([]);
  for (const message of messages) {
    expect(message).toContain(hint);
    expect(message).not.toContain('Did you mean');
    const form = readForm(message);
    const isOperation = /^(query|mutation|subscription) /.test(form);
    expect(validate(schema, parse(isOperation ? form : frame.replace('…', form)))).toEqual([]);
  }
}

test.each([
  ['where: { pages: { _gt: 5 } }, limit: 2', 'filter: { pages: { gt: 5 } }, first: 2'],
  [
    'condition: { price_list_id: 1 }, take: 1, skip: 2',
    'filter: { priceListId: { eq: 1 } }, first: 1, offset: 2',
  ],
  ['title: "A", id: [1, 2]', 'filter: { title: { eq: "A" }, id: { in: [1, 2] } }'],
  ['filter: { title: "A", state: "used" }', 'filter: { title: { eq: "A" }, state: { eq: USED } }'],
  ['filter: { title: { like: "A%" } }', 'filter: { title: { startsWith: "A" } }'],
  ['filter: { title: { _nlike: "%A%" } }', 'filter: { not: { title: { contains: "A" } } }'],
  ['filter: { id: { notIn: [1] } }', 'filter: { not: { id: { in: [1] } } }'],
  ['filter: { price: { not: null } }', 'filter: { price: { isNull: false } }'],
  ['filter: { price: 12345678901234567.89 }', 'filter: { price: { eq: "12345678901234567.89" } }'],
  ['filter: { pages: { between: [1, "2"] } }', 'filter: { pages: { gte: 1, lte: 2 } }'],
  ['filter: { pages_gt: 1, pages_lt: 5 }', 'filter: { and: [{ pages: { gt: 1 } }, { pages: { lt: 5 } }] }'],
  [
    'filter: { NOT: [{ id: 1 }, { id: 2 }] }',
    'filter: { not: { or: [{ id: { eq: 1 } }, { id: { eq: 2 } }] } }',
  ],
  [
    'filter: { priceList: { is: { books: { every: { id: 1 } } } } }',
    'filter: { priceList: { not: { books: { not: { id: { eq: 1 } } } } } }',
  ],
  ['orderBy: pages', 'orderBy: { field: PAGES }'],
  ['order_by: { pages: desc }', 'orderBy: { field: PAGES, direction: DESC }'],
  ['orderBy: { field: "pages", order: desc }', 'orderBy: { field: PAGES, direction: DESC }'],
  ['orderBy: [PAGES_DESC, TITLE]', 'orderBy: { field: PAGES, direction: DESC, thenBy: { field: TITLE } }'],
  ['sort: "title, -pages"', 'orderBy: { field: TITLE, thenBy: { field: PAGES, direction: DESC } }'],
])('the guessed arguments %s are shown as %s', (guess, form) => {
  expectHint('{ … { totalCount } }', `books(${guess})`, `Write: books(${form})`);
});

test.each([
  ['filter: { title: { like: "%A" } }', 'contains take plain text. For example:'],
  ['filter: { title: { _ilike: "A%" } }', 'has a collation. For example:'],
  ['filter: { title: { endsWith: "A" } }', 'title has no endsWith: it takes eq,'],
  ['where: { price: null }', 'isNull finds nulls. For example:'],
  ['where: "pages > 5"', 'For example: books(filter: { id: { eq: 1 } })'],
  ['distinct_on: title', 'books has no distinct_on'],
  ['orderBy: color', 'field must be one of ID,'],
])('the hint for %s says that its form has another meaning', (guess, hint) => {
  expectHint('{ … { totalCount } }', `books(${guess})`, hint);
});

test.each([
  ['{ … }', 'leader', 'Write: topology { leader { name'],
  ['{ … }', 'currentLeader', 'Write: topology { leader { name'],
  ['{ … }', 'getLeader { name }', 'Write: topology { leader { name } }'],
  ['{ … }', 'replicaset { leader }', 'Write: topology { leader { name'],
  ['{ … }', 'cluster { term nodes { name } }', 'Write: topology { term nodes { name } }'],
  ['{ … }', 'leaderChanged', 'Write: subscription { leadershipChanged { leader { name'],
  ['subscription { … }', 'onLeaderChange', 'Write: leadershipChanged { leader { name'],
  ['subscription { … }', 'leaderChanged { kind leader }', 'Write: leadershipChanged { kind leader { name'],
  ['{ … }', 'books', 'Write: books { nodes { id title } }'],
  ['{ … }', 'addBook', 'mutation { addBook(input: { title: "text", pages: 1 }) { book { id title } } }'],
  ['{ … }', 'allPriceLists', 'Write: priceLists { nodes'],
  ['{ … }', 'price_lists_by_pk(id: 7)', 'Write: priceList(id: 7)'],
  ['{ … }', 'findUniqueBook(where: { id: 7 })', 'Write: book(id: 7)'],
  ['{ … }', 'books_aggregate', 'Write: books { groups { count } }'],
  ['{ … }', 'book { nodes { id } }', 'books is the list. Write: books { nodes {'],
  ['{ … }', 'book(filter: { pages: 1 }) { id }', 'Write: books(filter: { pages: { eq: 1 } }) { nodes'],
  ['{ … }', 'books(id: 7) { pages }', 'Write: book(id: 7) { pages }'],
  ['{ members { nodes { … } } }', 'memberNo', 'Write: id'],
  ['{ … }', 'member(member_no: 7)', 'Write: member(id: 7)'],
  ['{ … }', 'members(filter: { memberNo: { gt: 7 } })', 'Write: members(filter: { id: { gt: 7 } })'],
  ['{ … }', 'members(orderBy: { field: MEMBER_NO })', 'Write: members(orderBy: { field: ID })'],
  ['mutation { … }', 'updateMember(input: { memberNo: 7 })', 'Write: updateMember(input: { id: 7 })'],
  ['{ … }', 'books(filter: { memberNo: 7 })', 'filter has no memberNo'],
  ['{ … }', 'books(where: { priceList: "A" })', '{ priceList: { title: { eq: "A" } } }'],
  ['{ … }', 'books(where: { priceList: 7 })', '{ priceList: { id: { eq: 7 } } }'],
  ['subscription { … }', 'leader { name }', 'Write: leadershipChanged { leader { name } }'],
  ['{ books { … } }', 'title', 'Write: nodes { title }'],
  ['{ books { … } }', 'count', 'Write: totalCount'],
  ['{ book(id: 1) { … } }', 'priceListByPriceListId', 'Write: priceList {'],
  ['subscription { … }', 'bookAdded', 'Write: bookChanged {'],
  ['subscription { … }', 'leader', 'Write: leadershipChanged {'],
  ['subscription { … }', 'books_by_pk(id: 7)', 'Write: live { book(id: 7)'],
  [
    'mutation { … }',
    'createBook(data: { title: "A", pages: 2 })',
    'Write: addBook(input: { title: "A", pages: 2 })',
  ],
  [
    'mutation { … }',
    'createPriceList(input: { priceList: { title: "A" } })',
    'Write: addPriceList(input: { title: "A" })',
  ],
  [
    'mutation { … }',
    'insert_price_lists(objects: [{ title: "A" }])',
    'Write: addPriceLists(input: { priceLists: [{ title: "A" }] })',
  ],
  [
    'mutation { … }',
    'update_books_by_pk(pk_columns: { id: 7 }, _inc: { pages: 2 })',
    'Write: updateBook(input: { id: 7, increment: { pages: 2 } })',
  ],
  [
    'mutation { … }',
    'updateBook(where: { title: "A" }, data: { pages: 2 })',
    'For example: updateBook(input: { pages: 2, id: 1 })',
  ],
  [
    'mutation { … }',
    'updateBook(where: { id: 7 }, data: { pages: { decrement: 2 } })',
    'Write: updateBook(input: { id: 7, increment: { pages: -2 } })',
  ],
  [
    'mutation { … }',
    'deleteBooks(ids: [7, 8])',
    'Write: removeBooks(input: { books: [{ id: 7 }, { id: 8 }] })',
  ],
  ['mutation { … }', 'removeBooks(input: [{ id: 7 }])', 'Write: removeBooks(input: { books: [{ id: 7 }] })'],
  [
    '{ books { … } }',
    'groups(orderBy: { count: desc })',
    'Write: groups(orderBy: { count: true, direction: DESC })',
  ],
  [
    '{ books { … } }',
    'groups(orderBy: { _avg: { pages: desc } })',
    'Write: groups(orderBy: { average: PAGES, direction: DESC })',
  ],
  ['mutation { … }', 'deleteBook(id: 7)', 'Write: removeBook(input: { id: 7 })'],
  [
    'mutation { … }',
    'addBook(input: { title: "A", pages: 4500.50 })',
    'decimal. For example: addBook(input: { title: "A", pages: 4500 })',
  ],
  ['mutation { removeBook(input: { id: 7 }) { … } }', 'returning { id }', 'Write: book {'],
  ['query ($t: String) { … }', 'books(filter: { title: $t })', 'Write: books(filter: { title: { eq: $t } })'],
  ['…', 'SELECT * FROM price_lists', 'For example: query { priceLists {'],
])('in %s, the error for %s shows a valid form', expectHint);

test.each([
  '@live { books { totalCount } }',
  'live { books { totalCount } }',
  '{ books { totalCount } } @live',
])('the syntax error for %s shows the form of a live query', (query) => {
  expect(listMessages(query)).toEqual([expect.stringContaining('query Name($variable: Type) @live { … }')]);
});

test.each([
  ['{ books { groups { title } } }', 'by { title } or '],
  ['query ($w: books_bool_exp) { books(where: $w) { totalCount } }', 'as ($w: BookFilter)'],
  ['query ($id: Int!) { book(id: $id) { id } }', 'as ($id: ID!)'],
  ['{ book(id: 1) { author } }', 'Book has id, title,'],
  ['{ books(frist: 1) { totalCount } }', 'Write: books(first: 1)'],
  ['{ books { nodes { größe } } }', 'Names have only A-Z'],
  ['{ books(after: „a“) { totalCount } }', 'straight double quotes'],
  ['{ books { nodes { * } } }', 'name each field'],
  ['{ books(filter: { pages > 5 }) { totalCount } }', '{ gt: 1 }'],
  ['{ books(filter: { "pages": 5 }) { totalCount } }', 'names have no quotes'],
])('the error for %s advises %s', (query, advice) => {
  expect(listMessages(query)[0]).toContain(advice);
});

test('the example of each query, mutation and subscription is valid', () => {
  const roots = [schema.getQueryType(), schema.getMutationType(), schema.getSubscriptionType()];
  const names = roots.flatMap((root) => Object.keys(root?.getFields() ?? {}));
  for (const name of names) {
    if (name !== 'live') expectHint('{ … }', name, name);
  }
});

test('a long input is not repeated in a hint', () => {
  const title = 'x'.repeat(2000);
  const ofLiteral = listMessages(`{ books(where: { title: "${title}" }) { totalCount } }`);
  const ofVariable = listMessages('query ($f: BookFilter) { books(filter: $f) { totalCount } }', {
    f: { title },
  });
  expect([...ofLiteral, ...ofVariable].map(readForm)).toEqual(['', '']);
});

test.each([
  ['query', 'books', 'filter', 'BookFilter'],
  ['query', 'books', 'orderBy', 'BookOrder'],
  ['mutation', 'updateBooks', 'input', 'UpdateBooksInput!'],
])(
  'any value in a %s of %s(%s) gets a valid form, as a literal and as a variable',
  (operation, field, argument, type) => {
    const keys =
      'id title pages price state priceList books NOT not _or and eq _nin like between every field thenBy data where pages_gt constructor __proto__'.split(
        ' ',
      );
    const leaves = [null, true, 1, 1.5, 1e30, '', '7', '%a', 'desc', 'pages desc,id', 'USED'];
    const random = new SeededRandom(seed);
    const pick = <T>(items: readonly T[]) => items[Math.floor(random.next() * items.length)];
    function generate(depth: number): unknown {
      if (depth === 0 || random.next() < 0.2) return pick(leaves);
      const items = Array.from({ length: Math.floor(random.next() * 4) }, () => generate(depth - 1));
      return random.next() < 0.2 ? items : Object.fromEntries(items.map((item) => [pick(keys), item]));
    }

    const withVariable = `${operation} ($v: ${type}) { ${field}(${argument}: $v) { __typename } }`;
    for (let round = 0; round < 60; round++) {
      const value = generate(3);
      const [message] = listMessages(withVariable, { v: value });
      if (message === undefined) continue;
      expect(readForm(message), message).not.toBe('');
      expect(listMessages(withVariable, JSON.parse(`{${readForm(message)}}`)), message).toEqual([]);

      const literal = JSON.stringify(value).replaceAll(/"(\w+)":/g, '$1:');
      const [ofLiteral] = listMessages(`${operation} { ${field}(${argument}: ${literal}) { __typename } }`);
      if (ofLiteral === undefined) continue;
      expect(listMessages(`${operation} { ${readForm(ofLiteral)} { __typename } }`), ofLiteral).toEqual([]);
    }
  },
);
