import type { GeneratedTable } from '../../testkit/generated-table.js';
import { SeededRandom } from '../../testkit/random.js';
import type { Question } from './answers.js';

export const orderSpaces = {
  customers: {
    fields: [
      { name: 'id', type: 'unsigned' },
      { name: 'name', type: 'string', collation: 'unicode_ci' },
      { name: 'country', type: 'string' },
    ],
  },
  orders: {
    fields: [
      { name: 'id', type: 'unsigned' },
      { name: 'customer_id', type: 'unsigned', references: 'customers' },
      { name: 'status', type: 'string', values: ['OPEN', 'PAID', 'SENT', 'RETURNED'] },
      { name: 'recipient', type: 'string', collation: 'unicode_ci' },
      { name: 'code', type: 'string' },
      { name: 'quantity', type: 'unsigned' },
      { name: 'total', type: 'decimal' },
      { name: 'placed_at', type: 'datetime', index: true },
    ],
  },
};

export const createOrderTables = `
  create table customers (id bigint primary key, name text not null, country text not null);
  create table orders (
    id bigint primary key,
    customer_id bigint not null references customers,
    status text not null,
    recipient text not null,
    code text not null,
    quantity int not null,
    total numeric not null,
    placed_at timestamptz not null
  );
  create index on orders (customer_id);
  create index on orders (placed_at)`;

/** The user who is a member of nine in ten customers. */
export const member = 1;

export const spacesWithRules = {
  customers: { ...orderSpaces.customers, read: { memberships: { user_id: { claim: 'sub' } } }, write: false },
  orders: { ...orderSpaces.orders, read: { customer: 'readable' }, write: false },
  memberships: {
    read: { user_id: { claim: 'sub' } },
    write: false,
    unique: [['customer_id', 'user_id']],
    fields: [
      { name: 'id', type: 'unsigned' },
      { name: 'customer_id', type: 'unsigned', references: 'customers' },
      { name: 'user_id', type: 'unsigned', index: true },
    ],
  },
};

/** Restricts a query to the orders that `member` sees. */
export const restrictToMember = (sql: string): string =>
  `with orders as (select * from orders where customer_id % 10 <> 0) ${sql}`;

const ordersPerCustomer = 25;
const firstOrderAt = Date.UTC(2024, 0, 1);
const periodSeconds = 730 * 86_400;

/** No two names differ only in case or accents, so PostgreSQL's `und-x-icu` sorts them as `unicode_ci` does. */
export function generateName(random: SeededRandom): string {
  const given = random.pick([
    'Anna',
    'Boris',
    'Chen',
    'Dora',
    'Emil',
    'Fatima',
    'Greg',
    'Hana',
    'José',
    'Ольга',
  ]);
  const start = random.pick(['Ba', 'Da', 'Ka', 'La', 'Ma', 'Na', 'Ra', 'Sa', 'Ta']);
  const syllable = () =>
    random.pick(['ber', 'ko', 'lin', 'ma', 'nor', 'pe', 'ri', 'son', 'ta', 'vic', 'wal']);
  return `${given} ${start}${syllable()}${syllable()}${syllable()}`;
}

/** The last order matches the questions about rare substrings, whatever the number of rows. `member` sees it. */
const lastOrder = { customer_id: 1, recipient: 'Anna Bakolinma', code: 'K-zzzz' };

export function generateOrderTables(
  orderCount: number,
): Record<keyof typeof spacesWithRules, GeneratedTable> {
  const random = new SeededRandom(1);
  const customerCount = Math.ceil(orderCount / ordersPerCustomer);
  return {
    customers: {
      name: 'customers',
      rowCount: customerCount,
      generateRow: (id) => ({
        id,
        name: generateName(random),
        country: random.pick(['DE', 'FR', 'US', 'JP', 'BR']),
      }),
    },
    orders: {
      name: 'orders',
      rowCount: orderCount,
      generateRow: (id) => ({
        id,
        customer_id: random.between(1, customerCount),
        status: random.pick(['OPEN', 'PAID', 'PAID', 'SENT', 'SENT', 'SENT', 'RETURNED']),
        recipient: generateName(random),
        code: `K-${random.between(0, 8_999_999).toString(36)}`,
        quantity: random.between(1, 300),
        total: (random.between(0, 499_999) / 100).toFixed(2),
        placed_at: new Date(
          firstOrderAt + Math.floor((id / orderCount) * periodSeconds) * 1_000,
        ).toISOString(),
        ...(id === orderCount && lastOrder),
      }),
    },
    memberships: {
      name: 'memberships',
      rowCount: customerCount,
      generateRow: (id) => ({ id, customer_id: id, user_id: id % 10 === 0 ? member + id : member }),
    },
  };
}

export const orderQuestions: readonly Question[] = [
  {
    name: 'count, two conditions',
    args: 'filter: { status: { eq: OPEN }, quantity: { gt: 200 } }',
    selection: 'totalCount',
    sql: "select count(*) from orders where status = 'OPEN' and quantity > 200",
  },
  {
    name: 'count, a decimal range',
    args: 'filter: { total: { gt: "4000" } }',
    selection: 'totalCount',
    sql: 'select count(*) from orders where total > 4000',
  },
  {
    name: 'substring',
    args: 'first: 20, filter: { code: { contains: "zzzz" } }',
    selection: 'nodes { id }',
    sql: "select id from orders where code like '%zzzz%' order by id limit 20",
  },
  {
    name: 'substring, any case',
    args: 'filter: { recipient: { contains: "kolinma" } }',
    selection: 'totalCount',
    sql: "select count(*) from orders where recipient ilike '%kolinma%'",
  },
  {
    name: 'top 20 by a decimal',
    args: 'first: 20, orderBy: { field: TOTAL, direction: DESC }',
    selection: 'nodes { id }',
    sql: 'select id from orders order by total desc, id desc limit 20',
  },
  {
    name: 'first 20 by a name',
    args: 'first: 20, orderBy: { field: RECIPIENT }',
    selection: 'nodes { id }',
    sql: 'select id from orders order by recipient collate "und-x-icu", id limit 20',
  },
  {
    name: 'sums by status',
    selection: 'groups(by: [STATUS]) { by { status } count sum { total quantity } }',
    sql: 'select status, count(*), sum(total), sum(quantity) from orders group by 1',
  },
  {
    name: 'sums by month',
    selection:
      'groups(by: [PLACED_AT_MONTH], timeZone: "Europe/Berlin") { by { placedAtMonth } sum { total } }',
    sql: "select to_char(date_trunc('month', placed_at at time zone 'Europe/Berlin'), 'YYYY-MM'), sum(total) from orders group by date_trunc('month', placed_at at time zone 'Europe/Berlin')",
  },
  {
    name: 'top 10 customers',
    selection:
      'groups(by: [CUSTOMER_ID], orderBy: { sum: TOTAL, direction: DESC }, first: 10) { by { customerId } sum { total } }',
    sql: 'select customer_id, sum(total) from orders group by 1 order by 2 desc, 1 limit 10',
  },
  {
    name: 'sum through a relation',
    args: 'filter: { customer: { country: { eq: "DE" } } }',
    selection: 'groups { sum { total } }',
    sql: "select sum(total) from orders join customers on customers.id = customer_id where country = 'DE'",
  },
].map((question) => ({ ...question, list: 'orders' }));
