import { expect, test } from 'vitest';
import {
  checkLiveQuery,
  type LiveQueryHistory,
  type View,
} from '../../../../tools/chaos/checks/check-live-queries.js';

const balances = (...amounts: number[]) => ({ nodes: amounts.map((balance) => ({ balance })) });
const orderWith = (totalCount: number) => ({ totalCount: 1, nodes: [{ id: '7', items: { totalCount } }] });
const first: View = {
  counter: { salary: 5 },
  customers: { totalCount: 2 },
  accounts: balances(90, 110, 100),
  wallet: { balance: 0 },
  otherWallets: balances(200, 100),
  orders: orderWith(3),
  items: { totalCount: 3 },
};

/** The problems of a query whose second and last result differs from `first`. */
function problemsOf(
  change: View,
  { isSnapshot = true, ...others }: Partial<LiveQueryHistory> & { isSnapshot?: boolean } = {},
) {
  const fresh = { ...first, ...change };
  const results = [first, fresh].map((data) => ({ data, isSnapshot }));
  return [...checkLiveQuery({ name: 'client', results, failure: null, reconnects: 0, fresh, ...others })];
}

test('results that move on, or repeat after a reconnect, pass', () => {
  expect(problemsOf({ counter: { salary: 6 }, accounts: balances(0, 0, 300) })).toEqual([]);
  expect(problemsOf({})).toEqual([]);
});

test.for<[View, string]>([
  [{ counter: { salary: 4 } }, 'counter 4 after 5'],
  [{ customers: { totalCount: 1 } }, 'customers 1 after 2'],
])('an older result is reported, even if it is no snapshot: %j', ([change, problem]) => {
  expect(problemsOf(change, { isSnapshot: false })).toEqual([`result 2 has ${problem}`]);
});

test.for<[View, string]>([
  [{ accounts: balances(90, 120, 100) }, '310 in all accounts, not 300'],
  [{ wallet: { balance: 1 } }, '301 in all wallets, not 300'],
  [{ items: { totalCount: 6 } }, '6 items of 1 orders'],
  [{ orders: orderWith(0) }, '0 items of order 7'],
])('half of a transaction is reported, unless the result is no snapshot: %j', ([change, problem]) => {
  expect(problemsOf(change)).toEqual([`result 2 has ${problem}`]);
  expect(problemsOf(change, { isSnapshot: false })).toEqual([]);
});

test('an error, an outdated last result and a missing one are reported', () => {
  expect(problemsOf({}, { failure: 'CURSOR_EXPIRED' })).toEqual(['got CURSOR_EXPIRED']);
  for (const others of [{ fresh: { ...first, counter: { salary: 6 } } }, { results: [] }])
    expect(problemsOf({}, others)).toEqual([expect.stringMatching(/^the last result is /)]);
});
