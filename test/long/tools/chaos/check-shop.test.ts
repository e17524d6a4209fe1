import { expect, test } from 'vitest';
import {
  type ShopCheck,
  type ShopOperation,
  type ShopStep,
  type StoredShop,
  checkCascades,
  checkLimits,
  checkPayments,
  checkTransfers,
  checkUpserts,
} from '../../../../tools/chaos/checks/check-shop.js';

const ok = (step: ShopStep, value = 0): ShopOperation => ({ step, outcome: { kind: 'ok', value } });
const unknown = (step: ShopStep): ShopOperation => ({ step, outcome: { kind: 'unknown', code: '' } });
const failed = (step: ShopStep): ShopOperation => ({ step, outcome: { kind: 'failed', code: '' } });

type Case = [name: string, operations: ShopOperation[], stored: Partial<StoredShop>, problems: string[]];

const run = (check: ShopCheck, operations: ShopOperation[], stored: Partial<StoredShop>) => [
  ...check(operations, {
    accounts: [],
    wallets: [],
    reviews: [],
    customers: [],
    orders: [],
    items: [],
    ...stored,
  }),
];

const transfer = { kind: 'transfer', from: 1, to: 2, amount: 10 } as const;
const balances = (...all: number[]) => ({ accounts: all.map((balance, at) => ({ id: at + 1, balance })) });

test.each<Case>([
  ['accepts an unknown outcome', [ok(transfer), unknown(transfer)], balances(80, 120, 100), []],
  ['finds half of one', [unknown(transfer)], balances(100, 110, 100), ['the total is 310, not 300']],
  [
    'finds one that counts twice',
    [ok(transfer), failed(transfer)],
    balances(80, 120, 100),
    ['account 1 has 80, not 90 to 90', 'account 2 has 120, not 110 to 110'],
  ],
])('The check of transfers %s', (_, operations, stored, problems) => {
  expect(run(checkTransfers, operations, stored)).toEqual(problems);
});

const payment = { kind: 'payment', from: 1, to: 2, amount: 110 } as const;
const refund = ok({ ...payment, from: 2, to: 1 });
const wallets = (...all: number[]) => ({ wallets: balances(...all).accounts });
const overdrawn = ['a payment has left a balance of -10'];

test.each<Case>([
  ['ignores transfers', [ok(transfer)], wallets(100, 100, 100), []],
  ['finds a lost update', [unknown(payment)], wallets(100, 110, 100), ['the total is 310, not 300']],
  ['finds a negative balance', [unknown(payment)], wallets(-10, 210, 100), overdrawn],
  ['finds one that was refunded', [ok(payment, -10), refund], wallets(100, 100, 100), overdrawn],
])('The check of payments %s', (_, operations, stored, problems) => {
  expect(run(checkPayments, operations, stored)).toEqual(problems);
});

const post = ok({ kind: 'add review', author: 1 });
const retract = { kind: 'remove review', author: 1 } as const;

test.each([
  ['accepts an addition after a removal', [post, post, post, ok(retract), post], 3, 0],
  ['finds a row above the limit', [post, post, post, unknown(retract), post], 4, 1],
  ['finds a lost row', [post, failed(retract)], 0, 1],
  ['finds a lost removal', [post, ok(retract)], 1, 1],
])('The check of limits %s', (_, operations, length, problems) => {
  const reviews = Array.from({ length }, () => ({ author: 1 }));
  expect(run(checkLimits, operations, { reviews })).toHaveLength(problems);
});

const upsert = { kind: 'upsert', email: 'a' } as const;
const rows = (length: number) => ({ customers: Array.from({ length }, () => ({ email: 'a' })) });

test.each<Case>([
  ['accepts one row', [ok(upsert, 1), ok(upsert)], rows(1), []],
  ['finds two rows', [ok(upsert)], rows(2), ['a has 2 rows after upsert (ok)']],
  ['finds a lost row', [ok(upsert)], rows(0), ['a has 0 rows after upsert (ok)']],
  ['finds a rejected row', [failed(upsert)], rows(1), ['a has 1 rows after upsert (failed)']],
  ['finds two additions', [ok(upsert, 1), ok(upsert, 1)], rows(1), ['2 upserts of a returned wasAdded']],
])('The check of upserts %s', (_, operations, stored, problems) => {
  expect(run(checkUpserts, operations, stored)).toEqual(problems);
});

const add = ok({ kind: 'add order', order: 1 });
const remove = { kind: 'remove order', order: 1 } as const;
const items = (length: number) => ({ items: Array.from({ length }, () => ({ orderId: 1 })) });
const order = (length: number) => ({ orders: [{ id: 1 }], ...items(length) });

test.each<Case>([
  ['accepts a whole order', [add, unknown(remove)], order(3), []],
  ['accepts a removed order', [add, unknown(remove)], {}, []],
  ['finds orphans', [add, ok(remove)], items(2), ['2 items refer to order 1, which is missing']],
  ['finds a part of the items', [add], order(2), ['order 1 has 2 of 3 items']],
  ['finds a lost order', [add], {}, ['order 1 is missing after add order (ok)']],
  ['finds a lost removal', [ok(remove)], order(3), ['order 1 is stored after remove order (ok)']],
])('The check of cascades %s', (_, operations, stored, problems) => {
  expect(run(checkCascades, operations, stored)).toEqual(problems);
});
