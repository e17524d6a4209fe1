import type { Outcome } from '../../testkit/history.js';

/** An `ok` upsert has the value 1 for `wasAdded`, otherwise 0; an `ok` payment has the new balance of the payer. */
export type ShopStep =
  | {
      readonly kind: 'transfer' | 'payment';
      readonly from: number;
      readonly to: number;
      readonly amount: number;
    }
  | { readonly kind: 'upsert'; readonly email: string }
  | { readonly kind: 'add order' | 'remove order'; readonly order: number }
  | { readonly kind: 'add review' | 'remove review'; readonly author: number };

export interface ShopOperation {
  readonly step: ShopStep;
  readonly outcome: Outcome;
}

/** The final rows of one node. */
export interface StoredShop {
  readonly accounts: readonly { readonly id: number; readonly balance: number }[];
  readonly wallets: StoredShop['accounts'];
  readonly reviews: readonly { readonly author: number }[];
  readonly customers: readonly { readonly email: string }[];
  readonly orders: readonly { readonly id: number }[];
  readonly items: readonly { readonly orderId: number }[];
}

/** Returns the violations. */
export type ShopCheck = (operations: readonly ShopOperation[], stored: StoredShop) => Iterable<string>;

/** Few, so that transfers often overlap. */
export const accountIds = [1, 2, 3];
export const initialBalance = 100;
export const itemsPerOrder = 3;
export const maxReviews = 3;

/** Transfers keep the total, and each balance is the result of its transfers. */
export const checkTransfers: ShopCheck = (operations, { accounts }) =>
  checkBalances(
    operations.filter(({ step }) => step.kind === 'transfer'),
    accounts,
  );

/** As for transfers; and no balance is negative, after a payment or at the end. */
export const checkPayments: ShopCheck = function* (operations, { wallets }) {
  const payments = operations.filter(({ step }) => step.kind === 'payment');
  yield* checkBalances(payments, wallets);
  const returned = payments.map(({ outcome }) => (outcome.kind === 'ok' ? (outcome.value ?? 0) : 0));
  for (const balance of new Set([...returned, ...wallets.map((wallet) => wallet.balance)]))
    if (balance < 0) yield `a payment has left a balance of ${balance}`;
};

/** The reviews of an author are those added and not removed, and within the limit. */
export const checkLimits: ShopCheck = function* (operations, { reviews }) {
  const rows = Map.groupBy(reviews, ({ author }) => author);
  for (const [author, own] of Map.groupBy(operations, ({ step }) =>
    'author' in step ? step.author : null,
  )) {
    if (author === null) continue;
    const count = rows.get(author)?.length ?? 0;
    const { low, high } = rangeOf(0, own, ({ kind }) => (kind === 'add review' ? 1 : -1));
    if (count < low || count > Math.min(high, maxReviews))
      yield `author ${author} has ${count} reviews after ${describe(own)}`;
  }
};

/** An upserted value has one row, and at most one response with `wasAdded`. */
export const checkUpserts: ShopCheck = function* (operations, { customers }) {
  const rows = Map.groupBy(customers, ({ email }) => email);
  for (const [email, own] of Map.groupBy(operations, ({ step }) => ('email' in step ? step.email : null))) {
    if (email === null) continue;
    const count = rows.get(email)?.length ?? 0;
    if (count > Number(mayBeApplied(own)) || count < Number(isApplied(own)))
      yield `${email} has ${count} rows after ${describe(own)}`;
    const added = own.filter(({ outcome }) => outcome.kind === 'ok' && outcome.value === 1).length;
    if (added > 1) yield `${added} upserts of ${email} returned wasAdded`;
  }
};

/** An order is stored with all of its items or with none, from its addition until its removal. */
export const checkCascades: ShopCheck = function* (operations, { orders, items }) {
  const stored = new Set(orders.map(({ id }) => id));
  const children = Map.groupBy(items, ({ orderId }) => orderId);
  for (const id of new Set([...stored, ...children.keys()])) {
    const count = children.get(id)?.length ?? 0;
    if (!stored.has(id)) yield `${count} items refer to order ${id}, which is missing`;
    else if (count !== itemsPerOrder) yield `order ${id} has ${count} of ${itemsPerOrder} items`;
  }
  for (const [id, own] of Map.groupBy(operations, ({ step }) => ('order' in step ? step.order : null))) {
    if (id === null) continue;
    const adds = own.filter(({ step }) => step.kind === 'add order');
    const removals = own.filter(({ step }) => step.kind === 'remove order');
    const isWrong = stored.has(id)
      ? !mayBeApplied(adds) || isApplied(removals)
      : isApplied(adds) && !mayBeApplied(removals);
    if (isWrong) yield `order ${id} is ${stored.has(id) ? 'stored' : 'missing'} after ${describe(own)}`;
  }
};

function* checkBalances(operations: readonly ShopOperation[], accounts: StoredShop['accounts']) {
  const total = sum(accounts.map(({ balance }) => balance));
  const initialTotal = accountIds.length * initialBalance;
  if (total !== initialTotal) yield `the total is ${total}, not ${initialTotal}`;
  for (const { id, balance } of accounts) {
    const { low, high } = rangeOf(initialBalance, operations, (step) => changeOf(id, step));
    if (balance < low || balance > high) yield `account ${id} has ${balance}, not ${low} to ${high}`;
  }
}

/** An acknowledged change counts once, one of unknown outcome at most once, any other never. */
function rangeOf(
  initial: number,
  operations: readonly ShopOperation[],
  amountOf: (step: ShopStep) => number,
) {
  const changesOf = (kind: Outcome['kind']) =>
    operations.map(({ step, outcome }) => (outcome.kind === kind ? amountOf(step) : 0));
  const known = initial + sum(changesOf('ok'));
  return {
    low: known + sum(changesOf('unknown').filter((change) => change < 0)),
    high: known + sum(changesOf('unknown').filter((change) => change > 0)),
  };
}

const changeOf = (account: number, step: ShopStep): number =>
  'amount' in step ? step.amount * (Number(step.to === account) - Number(step.from === account)) : 0;

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);

const isApplied = (operations: readonly ShopOperation[]): boolean =>
  operations.some(({ outcome }) => outcome.kind === 'ok');

const mayBeApplied = (operations: readonly ShopOperation[]): boolean =>
  operations.some(({ outcome }) => outcome.kind === 'ok' || outcome.kind === 'unknown');

const describe = (operations: readonly ShopOperation[]): string =>
  operations.map(({ step, outcome }) => `${step.kind} (${outcome.kind})`).join(', ');
