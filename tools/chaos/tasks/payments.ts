import { z } from 'zod';
import type { Check } from '../checks/check.js';

/*
 * The project of `npm run chaos -- --tasks`. A client orders a payment with a number. Its task calls a receiver, moves money between two
 * purses, and stores the payment. A change task then writes a bill, and a second change task counts that bill in a third purse.
 */

const id = { name: 'id', type: 'unsigned' };

export const paymentSpaces = {
  purses: { fields: [id, { name: 'balance', type: 'integer' }], rows: [1, 2, 3].map((purse) => [purse, 0]) },
  payments: { fields: [id, { name: 'number', type: 'unsigned' }] },
  bills: { fields: [id] },
};

export const paymentOperations = `
import { mutation, t, task } from 'employee-gateway';
const add = (db, purse, amount) => db.purses.update(purse, {}, { increment: { balance: amount } });

export const pay = task({ as: 'task', args: { number: t.int }, writes: ['purses', 'payments'], concurrency: 50 }, async ({ number }, db, { id, signal }) => {
  await (await fetch(process.env.RECEIVER_URL + '/' + number + '/' + id, { signal })).text();
  add(db, 1, -1);
  add(db, 2, 1);
  db.payments.add({ number });
});
export const bill = task({ on: { space: 'payments' }, writes: ['bills'], concurrency: 50 }, (_change, db) => db.bills.add({}));
export const countBill = task({ on: { space: 'bills' }, writes: ['purses'], concurrency: 50 }, (_change, db) => add(db, 3, 1));
export const orderPayment = mutation(
  { args: { number: t.int }, returns: t.boolean, writes: [] },
  ({ number }, db) => pay.enqueue(db, { number }),
  () => true,
);`;

export const readPaymentState = `local queue = box.space['records.tasks'].index.queue
return {
  balances = box.space.purses:pairs():map(function(row) return row[2] end):totable(),
  numbers = box.space.payments:pairs():map(function(row) return row[2] end):totable(),
  tasks = queue:count('pay') + queue:count('bill') + queue:count('countBill'),
}`;
export const paymentStateSchema = z.object({
  balances: z.array(z.number()),
  numbers: z.array(z.number()),
  tasks: z.number(),
});

export interface PaymentRecord {
  /** The payments with the numbers from 0 to `orderCount` - 1 were ordered and acknowledged. */
  readonly orderCount: number;
  /** The task id in each call of the receiver, by the number of the payment. */
  readonly calls: ReadonlyMap<number, readonly string[]>;
  readonly disturbances: string;
}

export function checkPayments(record: PaymentRecord, state: z.infer<typeof paymentStateSchema>): Check[] {
  const { orderCount, calls, disturbances } = record;
  const numbers = Array.from({ length: orderCount }, (_, number) => number);
  const storedCounts = new Map<number, number>();
  for (const number of state.numbers) storedCounts.set(number, (storedCounts.get(number) ?? 0) + 1);

  const writeProblems = numbers
    .filter((number) => storedCounts.get(number) !== 1)
    .map((number) => `payment ${number} is stored ${storedCounts.get(number) ?? 0} times`);
  const balances = state.balances.join(', ');
  const expectedBalances = [-orderCount, orderCount, orderCount].join(', ');
  if (balances !== expectedBalances)
    writeProblems.push(`the purses have ${balances}, not ${expectedBalances}`);
  if (state.tasks > 0) writeProblems.push(`${state.tasks} tasks are left`);

  const callProblems = numbers.flatMap((number) => {
    const idCount = new Set(calls.get(number)).size;
    return idCount === 1 ? [] : [`the receiver has got payment ${number} with ${idCount} ids`];
  });
  const repeatedCalls = [...calls.values()].flat().length - calls.size;
  return [
    {
      name: 'task writes',
      examined: 3 * orderCount,
      basis: `${3 * orderCount} tasks, each once; ${disturbances}`,
      problems: writeProblems,
    },
    {
      name: 'task calls',
      examined: orderCount,
      basis: `${calls.size} payments, ${repeatedCalls} repeated calls`,
      problems: callProblems,
    },
  ];
}
