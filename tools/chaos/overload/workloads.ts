import type { LoadRequest, Workload } from '../../testkit/traffic.js';

/* The project of `npm run chaos -- --overload`. Each request has a number, and each write stores that number in one sale. */

const unsigned = (name: string) => ({ name, type: 'unsigned' });

export const overloadSpaces = {
  shops: { fields: ['id', 'tax', 'sold'].map(unsigned), rows: [[1, 19, 0]] },
  sales: { fields: ['id', 'number', 'tax'].map(unsigned) },
};

/**
 * The pauses stand for calls to another service. `Atomics.wait` blocks the thread, and stands for computing on a core of the gateway's
 * own. Real computing would take the cores from the nodes and the clients.
 */
export const overloadOperations = `
import { setTimeout as delay } from 'node:timers/promises';
import { mutation, query, route, t, task } from 'employee-gateway';

async function addSale(db, number, pauseMs = 0) {
  const { tax } = await db.shops.get(1);
  if (pauseMs > 0) await delay(pauseMs);
  db.sales.add({ number, tax });
  return true;
}
async function countSale(db, number) {
  const { tax, sold } = await db.shops.get(1);
  await delay(20);
  db.shops.update(1, { sold: sold + 1 });
  db.sales.add({ number, tax });
  return true;
}
const compute = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5);
const args = { number: t.int };
const writes = ['sales', 'shops'];
const options = { args, writes, returns: t.boolean };

export const quote = query({ args, returns: t.int }, async ({ number }, db) => {
  compute();
  const { tax } = await db.shops.get(1);
  return number + tax;
});
export const sell = mutation(options, ({ number }, db) => addSale(db, number));
export const sellSlowly = mutation(options, ({ number }, db) => addSale(db, number, 300));
export const sellAndCompute = mutation(options, ({ number }, db) => {
  compute();
  return addSale(db, number);
});
export const sellAndCount = mutation(options, ({ number }, db) => countSale(db, number));
export const receiveSale = route({ method: 'POST', path: '/sales', writes }, async (request, db) =>
  Response.json({ data: { isDone: await addSale(db, await request.json()) } }),
);
export const bookSale = task({ as: 'task', args, writes }, ({ number }, db) => addSale(db, number));
export const sellLater = mutation(options, ({ number }, db) => {
  bookSale.enqueue(db, { number });
  return true;
});`;

const readShop: LoadRequest = {
  path: '/graphql',
  body: JSON.stringify({ query: '{ shop(id: 1) { tax } }' }),
  isWrite: false,
};

function createMutation(field: string, number: number): LoadRequest {
  const query = `mutation ($number: Int!) { ${field} }`;
  return { path: '/graphql', body: JSON.stringify({ query, variables: { number } }), isWrite: true };
}

const callMutation = (name: string) => (number: number) => createMutation(`${name}(number: $number)`, number);

function askForQuote(number: number): LoadRequest {
  const query = 'query ($number: Int!) { quote(number: $number) }';
  return { path: '/graphql', body: JSON.stringify({ query, variables: { number } }), isWrite: false };
}

function readOrWrite(number: number): LoadRequest {
  if (number % 2 === 0) return readShop;
  return createMutation('addSale(input: { number: $number, tax: 0 }) { sale { id } }', number);
}

export const workloadNames = [
  'plain',
  'queries',
  'mutations',
  'computing',
  'settings',
  'hot-row',
  'shared-row',
  'routes',
  'tasks',
] as const;
export type WorkloadName = (typeof workloadNames)[number];

/** The workloads without any write. */
export const readingWorkloads: readonly WorkloadName[] = ['queries'];

export const workloads: Readonly<Record<WorkloadName, Workload>> = {
  plain: { saturatingClients: 64, createRequest: readOrWrite },
  queries: { saturatingClients: 64, createRequest: askForQuote },
  mutations: { saturatingClients: 64, createRequest: callMutation('sell') },
  computing: { saturatingClients: 64, createRequest: callMutation('sellAndCompute') },
  settings: { saturatingClients: 512, createRequest: callMutation('sellSlowly') },
  'hot-row': { saturatingClients: 8, gatewayCount: 1, createRequest: callMutation('sellAndCount') },
  'shared-row': { saturatingClients: 8, createRequest: callMutation('sellAndCount') },
  routes: {
    saturatingClients: 64,
    createRequest: (number) => ({ path: '/routes/sales', body: String(number), isWrite: true }),
  },
  tasks: { saturatingClients: 16, createRequest: callMutation('sellLater') },
};
