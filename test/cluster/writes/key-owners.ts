import { post } from '../../long/extensions/routes-project.js';
import type { Caller } from '../../support/callers.js';
import { fieldsOf } from '../../support/existing-spaces.js';

/* A project without rules, and each kind of write that a client can give an idempotency key. */

export const spaces = { orders: { fields: fieldsOf('id:unsigned item:string') } };

export const operations = `
import { mutation, route, t, task } from 'employee-gateway';

export const place = mutation(
  { args: { id: t.optional(t.id) }, returns: t.string, writes: ['orders'] },
  ({ id }, db) => { db.orders.add({ id, item: 'Lamp' }); },
  ({ orders }) => 'order ' + orders[0].id,
);

export const ship = task({ args: {}, as: 'caller', tracked: true }, () => {});

export const startShipping = mutation({ args: {}, returns: t.string, writes: [] }, (_args, db) => 'task ' + ship.enqueue(db, {}));

function order({ headers }, db) {
  if (headers.has('x-fail')) return new Response(null, { status: Number(headers.get('x-fail')) });
  db.orders.add({ item: 'Lamp' });
  return new Response('receipt ' + Math.random());
}
export const buy = route({ method: 'POST', path: '/buy', writes: ['orders'] }, order);
export const hook = route({ method: 'POST', path: '/hook', public: true, writes: ['orders'] }, order);
`;

interface KeyedWrite {
  readonly kind: string;
  readonly path: string;
  readonly body: string;
  /** A part of the first response. */
  readonly result: string;
}

const graphql = (query: string) => ({ path: '/graphql', body: JSON.stringify({ query }) });
const add = 'addOrder(input: { item: "Lamp" }) { order { id } }';

export const writes = [
  { kind: 'a mutation', ...graphql(`mutation { ${add} }`), result: '"id"' },
  { kind: 'a transaction', ...graphql(`mutation @transaction { a: ${add} b: ${add} }`), result: '"id"' },
  {
    kind: 'a refused mutation',
    ...graphql('mutation { removeOrder(input: { id: 999 }) { bookmark } }'),
    result: 'ORDER_NOT_FOUND',
  },
  { kind: 'a custom mutation', ...graphql('mutation { place }'), result: 'order ' },
  { kind: 'the start of a task', ...graphql('mutation { startShipping }'), result: 'task ' },
  { kind: 'a route', path: '/routes/buy', body: '{}', result: 'receipt' },
  { kind: 'an import', path: '/import/orders.json', body: '[{"item":"Lamp"}]', result: '"added":1' },
] as const satisfies readonly KeyedWrite[];

/** Resolves to the text of the response. Each kind of write has its own default key. */
export async function sendWithKey(
  { url, headers }: Caller,
  { kind, path, body }: KeyedWrite,
  key = kind.replaceAll(' ', '-'),
): Promise<string> {
  const { text } = await post(new URL(path, url).href, body, { ...headers, 'idempotency-key': key });
  return text;
}

/** Calls the public route. */
export const callRoute = ({ url }: { readonly url: string }, key: string, headers: object) =>
  post(new URL('/routes/hook', url).href, '', { 'idempotency-key': key, ...headers });

export async function countOrders(caller: Caller): Promise<number | undefined> {
  const { data } = await caller.post<{ orders: { totalCount: number } }>('{ orders { totalCount } }');
  return data?.orders.totalCount;
}
