import type { LoadRequest, Workload } from '../../testkit/traffic.js';

/*
 * An order is a function of its id, and a write is a function of its number. Each id gets only one kind of write: loaded orders with an
 * even id are updated, those with an odd id are removed, and higher ids are added. So the order of the writes does not matter, and the
 * state of a row tells how many writes it has got.
 */

/** Further keys of fields, by the names of the fields. */
export type FieldChanges = Readonly<Record<string, object>>;

export const firstRelease: FieldChanges = {
  code: { unique: true },
  customer_id: { references: 'customers' },
  recipient: { collation: 'unicode_ci' },
  city: { is_nullable: false },
  cents: { index: true },
};
export const secondRelease: FieldChanges = { ...firstRelease, revision: { index: true } };

const orderFields = [
  { name: 'id', type: 'unsigned' },
  { name: 'code', type: 'string' },
  { name: 'customer_id', type: 'unsigned' },
  { name: 'recipient', type: 'string', index: true },
  { name: 'city', type: 'string', is_nullable: true },
  { name: 'cents', type: 'unsigned' },
  { name: 'revision', type: 'unsigned' },
];
const customerFields = [
  { name: 'id', type: 'unsigned' },
  { name: 'name', type: 'string' },
];

export const declareSpaces = (changes: FieldChanges): object => ({
  customers: { fields: customerFields },
  orders: { fields: orderFields.map((field) => ({ ...field, ...changes[field.name] })) },
});

export const customerCount = 10_000;

/** Lua expressions of `id`. */
export const rowExpressions = {
  customers: `{id, 'Customer ' .. id}`,
  orders: `{id, 'N' .. id, id % ${customerCount} + 1, id % 99991 .. ' Main Street', 'City ' .. id % 500, id * 7919 % 100000, 0}`,
};

/** The same order as in `rowExpressions`. */
const createOrder = (id: number) => ({
  id,
  code: `N${id}`,
  customerId: (id % customerCount) + 1,
  recipient: `${id % 99_991} Main Street`,
  city: `City ${id % 500}`,
  cents: (id * 7_919) % 100_000,
  revision: 0,
});

interface Write {
  readonly verb: 'add' | 'update' | 'remove';
  readonly id: number;
}

/** A prime above any number of rows: its multiples reach each row once, and are spread over the space. */
const stride = 2_654_435_761;

export function chooseWrite(number: number, loadedRows: number): Write {
  const round = Math.floor(number / 3);
  if (number % 3 === 0) return { verb: 'add', id: loadedRows + round + 1 };

  const pairCount = Math.floor(loadedRows / 2);
  const pair = (round * (stride % pairCount)) % pairCount;
  const hasOrdersToRemove = round < pairCount;
  if (number % 3 === 1 && hasOrdersToRemove) return { verb: 'remove', id: 2 * pair + 1 };
  return { verb: 'update', id: 2 * pair + 2 };
}

const mutations = {
  add: 'mutation ($input: AddOrderInput!) { addOrder(input: $input) { bookmark } }',
  update: 'mutation ($id: ID!) { updateOrder(input: { id: $id, increment: { revision: 1 } }) { bookmark } }',
  remove: 'mutation ($id: ID!) { removeOrder(input: { id: $id }) { bookmark } }',
};

function createRequest({ verb, id }: Write): LoadRequest {
  const variables = verb === 'add' ? { input: createOrder(id) } : { id };
  return { path: '/graphql', body: JSON.stringify({ query: mutations[verb], variables }), isWrite: true };
}

export const createWorkload = (loadedRows: number): Workload => ({
  saturatingClients: 64,
  createRequest: (number) => createRequest(chooseWrite(number, loadedRows)),
});
