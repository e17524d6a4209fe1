import { isDeepStrictEqual } from 'node:util';
import type { Received } from '../../testkit/subscriber.js';
import { accountIds, initialBalance, itemsPerOrder } from './check-shop.js';

interface Count {
  readonly totalCount: number;
}

interface Balance {
  readonly balance: number;
}

interface Balances {
  readonly nodes: readonly Balance[];
}

/** What a live query selects. Each has some of these fields. */
export interface View {
  readonly counter?: { readonly salary: number };
  readonly customers?: Count;
  readonly accounts?: Balances;
  /** Read by id, and so in another call than `otherWallets`. */
  readonly wallet?: Balance;
  readonly otherWallets?: Balances;
  readonly orders?: Count & { readonly nodes: readonly { readonly id: string; readonly items: Count }[] };
  readonly items?: Count;
}

export interface LiveQueryHistory {
  readonly name: string;
  /** Of all of its connections, in order. */
  readonly results: readonly Received<View>[];
  readonly failure: string | null;
  readonly reconnects: number;
  /** The result of the same query after the last write. */
  readonly fresh: unknown;
}

/** No result is an error, older than the previous one, or half of a transaction; the last is right. Returns the violations. */
export function* checkLiveQuery({ results, failure, fresh }: LiveQueryHistory): Iterable<string> {
  if (failure !== null) yield `got ${failure}`;
  for (const [index, { data, isSnapshot }] of results.entries()) {
    const problems = [
      ...checkOrder(results[index - 1]?.data ?? {}, data),
      ...(isSnapshot ? checkMoment(data) : []),
    ];
    for (const problem of problems) yield `result ${index + 1} has ${problem}`;
  }
  const last = results.at(-1)?.data;
  if (!isDeepStrictEqual(last, fresh))
    yield `the last result is ${JSON.stringify(last)}, not ${JSON.stringify(fresh)}`;
}

/** No client lowers the counter, or removes a customer. */
function* checkOrder(previous: View, view: View): Iterable<string> {
  for (const [name, before = 0, now = 0] of [
    ['counter', previous.counter?.salary, view.counter?.salary],
    ['customers', previous.customers?.totalCount, view.customers?.totalCount],
  ] as const)
    if (now < before) yield `${name} ${now} after ${before}`;
}

function* checkMoment({ accounts, wallet, otherWallets, orders, items }: View): Iterable<string> {
  const expected = accountIds.length * initialBalance;
  const wallets: Balances | undefined = wallet && otherWallets && { nodes: [wallet, ...otherWallets.nodes] };
  for (const [name, list] of [
    ['accounts', accounts],
    ['wallets', wallets],
  ] as const) {
    const total = list?.nodes.reduce((sum, { balance }) => sum + balance, 0) ?? expected;
    if (total !== expected) yield `${total} in all ${name}, not ${expected}`;
  }
  if (orders && items && items.totalCount !== orders.totalCount * itemsPerOrder)
    yield `${items.totalCount} items of ${orders.totalCount} orders`;
  for (const { id, items: own } of orders?.nodes ?? [])
    if (own.totalCount !== itemsPerOrder) yield `${own.totalCount} items of order ${id}`;
}
