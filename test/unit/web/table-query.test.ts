import { getArgumentValues, Kind, parse, validate } from 'graphql';
import { expect, test } from 'vitest';
import { buildGatewaySchema } from '../../../src/graphql/build-schema.js';
import { describeSpaces } from '../../../src/records/api/description.js';
import type { ListPage } from '../../../web/console/graphql/records.js';
import { parseConsoleAddress } from '../../../web/console/state/address.js';
import { listTableSearches } from '../../../web/console/state/list-variants.js';
import { formatTableQuery } from '../../../web/console/state/table-query.js';
import { listColumns } from '../../../web/spaces.js';
import { declare } from '../../support/spaces.js';

const id = { name: 'id', type: 'unsigned' };
const declared = declare({
  customers: {
    fields: [
      id,
      { name: 'name', type: 'string' },
      { name: 'status', type: 'string' },
      { name: 'tier', type: 'string', values: ['gold', 'plain'] },
    ],
  },
  orders: {
    fields: [
      id,
      { name: 'note', type: 'string' },
      { name: 'status', type: 'string', values: ['open', 'in-progress'] },
      { name: 'total', type: 'decimal', permission: 'totals:read' },
      { name: 'customer_id', type: 'unsigned', references: 'customers' },
    ],
  },
});
const schema = buildGatewaySchema(declared);

interface Options {
  readonly page?: Partial<ListPage>;
  readonly missingPermission?: string;
}

/** Returns the query of the orders at an address of the console, after checking it against the schema. */
function formatQuery(
  fragment: string,
  { page = { totalCount: 0 }, missingPermission }: Options = {},
): string {
  const spaces = describeSpaces({ spaces: declared, schema }, { has: (name) => name !== missingPermission });
  const space = spaces.find(({ many }) => many === 'orders');
  if (space === undefined) throw new Error('orders cannot be read');

  const request = { spaces, space, address: parseConsoleAddress(`#${fragment}`) };
  const query = formatTableQuery({
    ...request,
    columns: listColumns(space),
    page: { nodes: [], answeredBy: null, search: listTableSearches(request)[0], ...page },
  });
  expect(validate(schema, parse(query))).toEqual([]);
  return query;
}

function parseListArguments(query: string) {
  const [operation] = parse(query).definitions;
  const node = operation?.kind === Kind.OPERATION_DEFINITION ? operation.selectionSet.selections[0] : null;
  const field = schema.getQueryType()?.getFields()['orders'];
  if (node?.kind !== Kind.FIELD || field === undefined) throw new Error(`No list in ${query}`);
  return getArgumentValues(field, node);
}

test('the query of a table has its filter, order and page as literals, and the labels of references', () => {
  const filter = 'status-eq=in-progress&total-gte=9.50&customer.status-eq=open&customer.tier-ne=gold';
  expect(formatQuery(`${filter}&order=CUSTOMER_ID&direction=DESC&thenBy=TOTAL&size=10&page=3`))
    .toBe(`query Orders {
  orders(
    filter: {
      status: { eq: in_progress }
      total: { gte: "9.50" }
      customer: { status: { eq: "open" }, tier: { ne: gold } }
    }
    orderBy: {
      field: CUSTOMER
      direction: DESC
      thenBy: { field: TOTAL, direction: ASC }
    }
    first: 10
    offset: 20
  ) {
    nodes {
      id
      note
      status
      total
      customer {
        name
      }
    }
    totalCount
  }
}`);
});

test.each([
  ['match=any&status-eq=open&customer.tier-eq=gold', '{ customer: { tier: { eq: gold } } }'],
  ['search=Ada 12', '{ name: { contains: "ADA" } }'],
  ['read=REPLICA', 'read: { consistency: REPLICA }'],
  ['node=instance002', 'read: { node: "instance002" }'],
  ['after=abc', 'after: "abc"'],
  ['before=end', 'last: 50'],
  ['id=7', 'order(id: "7") {'],
])('the query at #%s has %s', (fragment, part) => {
  expect(formatQuery(fragment)).toContain(part);
});

test('the alternatives of a search stand in one list', () => {
  const { filter } = parseListArguments(formatQuery('search=ada'));
  expect(filter).toMatchObject({ or: [{ search: 'ada' }, { note: { contains: 'ada' } }, { customer: {} }] });
});

test('the query asks for nothing that the cluster has refused the table, or that the user may not read', () => {
  const page = {
    sortsByIds: true,
    search: { operator: 'startsWith', fields: [] },
  } as const;
  const query = formatQuery('search=7&order=CUSTOMER_ID', { page, missingPermission: 'totals:read' });
  expect(query).toContain('field: CUSTOMER_ID');
  expect(query).not.toMatch(/total|contains/);
});

test('quotes, line breaks and comment signs of a user arrive unchanged in the filter', () => {
  const text = ' """ }) # a & b\r\n\t\\u0041 $c \u0000 é 😀\\';
  const query = formatQuery(String(new URLSearchParams({ 'note-eq': text })));
  expect(parseListArguments(query)['filter']).toEqual({ note: { eq: text } });
});
