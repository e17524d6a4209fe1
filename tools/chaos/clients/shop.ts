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
} from '../checks/check-shop.js';
import { type ClientContext, retryUntilKnown } from './client-context.js';

const pauseMs = 50;
const key = { name: 'id', type: 'unsigned' };

export const shopSpaces = {
  accounts: {
    fields: [key, { name: 'balance', type: 'integer', min: 0 }],
    rows: accountIds.map((id) => [id, initialBalance]),
  },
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
};

/** Runs clients of transfers, upserts and cascades until the signal. The cluster must have `shopSpaces`. */
export async function runShop(context: ClientContext): Promise<void> {
  const { random, signal } = context;
  const pick = (count: number) => 1 + Math.floor(random() * count);
  const performTwice = (draw: () => ShopStep) =>
    Promise.all(['A', 'B'].map((name) => perform(`shop client ${name}`, draw(), context)));
  let [customers, orders] = [0, 0];
  const steps = [
    () =>
      performTwice(() => {
        const [from, to] = [pick(accountIds.length), pick(accountIds.length)];
        return { kind: 'transfer', from, to, amount: pick(initialBalance) };
      }),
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
  return {
    accounts: (await read('Account', 'id balance')).map(({ id, balance }) => ({
      id: Number(id),
      balance: Number(balance),
    })),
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
  if (step.kind === 'transfer') {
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
