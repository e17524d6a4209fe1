import { randomUUID } from 'node:crypto';
import type { EmployeesApi } from '../../testkit/employees-api.js';
import type { Outcome } from '../../testkit/history.js';
import { repeatUntilAborted } from '../../testkit/repeat-until-aborted.js';
import {
  type ShopStep,
  type StoredShop,
  accountIds,
  initialBalance,
  itemsPerOrder,
  maxReviews,
} from '../checks/check-shop.js';
import { type ClientContext, retryUntilKnown } from './client-context.js';

const pauseMs = 50;
const key = { name: 'id', type: 'unsigned' };
const initialRows = accountIds.map((id) => [id, initialBalance]);

export const shopSpaces = {
  accounts: { fields: [key, { name: 'balance', type: 'integer', min: 0 }], rows: initialRows },
  customers: {
    fields: [key, { name: 'email', type: 'string', unique: true }, { name: 'name', type: 'string' }],
  },
  orders: { fields: [key, { name: 'title', type: 'string' }] },
  items: {
    fields: [
      key,
      { name: 'title', type: 'string' },
      { name: 'order_id', type: 'unsigned', references: 'orders', on_remove: 'cascade' },
    ],
  },
  // No `min`: only the function of `pay` guards the balance.
  wallets: { fields: [key, { name: 'balance', type: 'integer' }], rows: initialRows },
  reviews: { fields: [key, { name: 'author', type: 'integer', index: true }] },
};

/** Serializable by the default configuration. A refusal returns null: after a thrown error, a retry may not reuse its key. */
export const shopOperations = `
import { mutation, t } from 'employee-gateway';
const of = (space, args) => ({ args, returns: t.nullable(t.int), writes: [space] });

// An outdated read of the payer can overdraw its wallet; one of the payee changes the total.
export const pay = mutation(of('wallets', { from: t.id, to: t.id, amount: t.int }), async ({ from, to, amount }, db) => {
  const [payer, payee] = await Promise.all([db.wallets.get(from), db.wallets.get(to)]);
  if (from === to || payer.balance < amount) return;
  db.wallets.update(from, {}, { increment: { balance: -amount } });
  db.wallets.update(to, { balance: payee.balance + amount });
}, ({ wallets }) => wallets[0]?.balance ?? null);

const ofAuthor = (write) => mutation(of('reviews', { author: t.int }), write, ({ reviews }) => reviews.length || null);
export const postReview = ofAuthor(async ({ author }, db) => {
  if (await db.reviews.count({ author: { eq: author } }) < ${maxReviews}) db.reviews.add({ author });
});
export const retractReview = ofAuthor(async ({ author }, db) => {
  const [review] = await db.reviews.find({ filter: { author: { eq: author } }, first: 1 });
  if (review) db.reviews.remove(review.id);
});`;

/** Runs the clients of the shop until the signal. The cluster must have `shopSpaces`, the gateway `shopOperations`. */
export async function runShop(context: ClientContext): Promise<void> {
  const { random, signal } = context;
  const pick = (count: number) => 1 + Math.floor(random() * count);
  const performTwice = (draw: () => ShopStep) =>
    Promise.all(['A', 'B'].map((name) => perform(`shop client ${name}`, draw(), context)));
  const move = (kind: 'transfer' | 'payment') =>
    performTwice(() => {
      const [from, to] = [pick(accountIds.length), pick(accountIds.length)];
      return { kind, from, to, amount: pick(initialBalance) };
    });
  let [customers, orders, authors] = [0, 0, 0];
  const steps = [
    () => move('transfer'),
    () => move('payment'),
    async () => {
      // A new author each time, so that a row above the limit stays for the check.
      const author = (authors += 1);
      const add = () => performTwice(() => ({ kind: 'add review', author }));
      await add();
      await Promise.all([add(), perform('review client', { kind: 'remove review', author }, context), add()]);
    },
    () => {
      const email = `${(customers += 1)}@example.com`;
      return performTwice(() => ({ kind: 'upsert', email }));
    },
    async () => {
      const order = (orders += 1);
      const added = await perform('order client', { kind: 'add order', order }, context);
      // Half of the orders stay, for the check.
      if (added.kind === 'ok' && random() < 0.5)
        await perform('order client', { kind: 'remove order', order }, context);
    },
  ];
  await Promise.all(
    steps.map((step) => repeatUntilAborted(signal, pauseMs, async () => void (await step()))),
  );
}

/** Rejects if a page cannot be read. */
export async function readShop(api: EmployeesApi, node: string): Promise<StoredShop> {
  const read = (type: string, fields: string) => api.rowsOn(node, { type, fields });
  const readBalances = async (type: string) =>
    (await read(type, 'id balance')).map(({ id, balance }) => ({ id: Number(id), balance: Number(balance) }));
  return {
    accounts: await readBalances('Account'),
    wallets: await readBalances('Wallet'),
    reviews: (await read('Review', 'author')).map(({ author }) => ({ author: Number(author) })),
    customers: (await read('Customer', 'email')).map(({ email }) => ({ email: String(email) })),
    orders: (await read('Order', 'id')).map(({ id }) => ({ id: Number(id) })),
    items: (await read('Item', 'orderId')).map(({ orderId }) => ({ orderId: Number(orderId) })),
  };
}

async function perform(client: string, step: ShopStep, { api, history }: ClientContext): Promise<Outcome> {
  const idempotencyKey = randomUUID();
  const complete = history.begin(client, { workload: 'shop', step });
  const outcome = await retryUntilKnown(() => send(api, step, idempotencyKey));
  complete(outcome);
  return outcome;
}

function send(api: EmployeesApi, step: ShopStep, idempotencyKey: string): Promise<Outcome> {
  const call = async (mutation: string, args: Readonly<Record<string, number>>): Promise<Outcome> => {
    const outcome = await api.call(mutation, { ...args, idempotencyKey });
    return outcome.kind === 'ok' && outcome.value === null ? { kind: 'refused', code: 'NO_WRITES' } : outcome;
  };
  if ('author' in step)
    return call(step.kind === 'add review' ? 'postReview' : 'retractReview', { author: step.author });
  if (step.kind === 'payment') return call('pay', { from: step.from, to: step.to, amount: step.amount });
  if ('amount' in step) {
    const change = (id: number, balance: number) => ({ id, increment: { balance }, idempotencyKey });
    // The deposit comes first: a withdrawal below `min` must undo it.
    return api.transact('updateAccount', [change(step.to, step.amount), change(step.from, -step.amount)]);
  }
  if (step.kind === 'upsert') {
    const input = { by: 'EMAIL', email: step.email, name: idempotencyKey, idempotencyKey };
    return api.mutate('upsertCustomer', 'wasAdded', input);
  }
  const order = { id: step.order, idempotencyKey };
  if (step.kind === 'remove order') return api.mutate('removeOrder', 'order { id }', order);
  const items = Array.from({ length: itemsPerOrder }, () => ({ title: 'Item' }));
  return api.mutate('addOrder', 'order { id }', { ...order, title: 'Order', items });
}
