import { z } from 'zod';
import { assertExamined } from '../harness/bench-targets.js';
import {
  customersPerDistrict,
  firstDeliveredPerDistrict,
  firstPaymentCents,
  getFirstQuantity,
  toCents,
  warehouse,
} from './dataset.js';

/* The twelve consistency conditions of TPC-C (clause 3.3.2) for one warehouse, and conditions for the stock and the responses. */

/** The mutations that clients were told have succeeded. */
export interface Ledger {
  readonly orders: string[];
  readonly payments: string[];
  /** The ids of the delivered orders. */
  readonly deliveries: string[];
}

/** Resolves to all rows of a table, as objects with at least these columns. */
export type TableReader = (table: string, columns: readonly string[]) => Promise<readonly unknown[]>;

type Numbers<Name extends string> = Readonly<Record<Name, number>>;
type Comparison = readonly [condition: string, left: unknown, right: unknown];

export const createLedger = (): Ledger => ({ orders: [], payments: [], deliveries: [] });

const toOrderId = ({ district, number }: Numbers<'district' | 'number'>): string =>
  `${warehouse}:${district}:${number}`;

export const formatOrderEntry = (order: Numbers<'district' | 'number' | 'customer'>, cents: number): string =>
  `${toOrderId(order)} ${order.customer} ${cents}`;

export const formatPaymentEntry = (payment: Numbers<'district' | 'customer' | 'amount'>): string =>
  `${payment.district} ${payment.customer} ${payment.amount}`;

const sum = <Name extends string>(rows: readonly Numbers<NoInfer<Name>>[], name: Name): number =>
  rows.reduce((total, row) => total + row[name], 0);

async function readState(readTable: TableReader) {
  async function read<Shape extends z.ZodRawShape>(table: string, shape: Shape) {
    const rows = z.array(z.object(shape)).parse(await readTable(table, Object.keys(shape)));
    // Deliveries can leave no order open.
    if (table !== 'open_orders') assertExamined(`rows in ${table}`, rows.length);
    return rows;
  }
  const int = z.number();
  const cents = z.string().transform(toCents);
  const orderKey = { district: int, number: int };

  const lines = await read('order_lines', {
    ...orderKey,
    item_id: int,
    quantity: int,
    amount: cents,
    delivered_at: z.unknown(),
  });
  const linesByOrder = Map.groupBy(lines, toOrderId);
  const orders = await read('orders', {
    ...orderKey,
    customer: int,
    carrier: int.nullable(),
    line_count: int,
  });
  return {
    lines,
    orders: orders.map((order) => ({ ...order, lines: linesByOrder.get(toOrderId(order)) ?? [] })),
    openOrders: await read('open_orders', orderKey),
    warehouses: await read('warehouses', { ytd: cents }),
    districts: await read('districts', { district: int, ytd: cents, next_order: int }),
    customers: await read('customers', {
      district: int,
      customer: int,
      balance: cents,
      ytd_payment: cents,
      delivery_count: int,
    }),
    payments: await read('payments', { district: int, customer_district: int, customer: int, amount: cents }),
    stocks: await read('stocks', { item_id: int, quantity: int, ytd: int, order_count: int }),
  };
}

type State = Awaited<ReturnType<typeof readState>>;

function* compareWarehouse({ warehouses, districts, payments }: State): Generator<Comparison> {
  yield ['1: total of the districts', sum(warehouses, 'ytd'), sum(districts, 'ytd')];
  yield ['8: payments of the warehouse', sum(warehouses, 'ytd'), sum(payments, 'amount')];
}

function* compareDistricts(state: State): Generator<Comparison> {
  for (const { district, ytd, next_order } of state.districts) {
    const isHere = (row: Numbers<'district'>) => row.district === district;
    const orders = state.orders.filter(isHere);
    const openNumbers = state.openOrders.filter(isHere).map(({ number }) => number);
    const deliveredCount = firstDeliveredPerDistrict + sum(state.customers.filter(isHere), 'delivery_count');
    yield ['2: last order', next_order - 1, Math.max(...orders.map(({ number }) => number))];
    if (openNumbers.length > 0) {
      yield ['2: last open order', next_order - 1, Math.max(...openNumbers)];
      yield ['3: no gap in the open orders', next_order - Math.min(...openNumbers), openNumbers.length];
    }
    yield ['4: lines of a district', sum(orders, 'line_count'), state.lines.filter(isHere).length];
    yield ['9: payments of a district', ytd, sum(state.payments.filter(isHere), 'amount')];
    yield ['11: delivered orders', orders.length - openNumbers.length, deliveredCount];
  }
}

function* compareOrders({ orders, openOrders }: State): Generator<Comparison> {
  const openIds = new Set(openOrders.map(toOrderId));
  for (const order of orders) {
    const isOpen = order.carrier === null;
    yield ['5: carrier of an order', isOpen, openIds.has(toOrderId(order))];
    yield ['6: lines of an order', order.line_count, order.lines.length];
    for (const line of order.lines) yield ['7: delivery of a line', isOpen, line.delivered_at === null];
  }
}

function* compareCustomers({ customers, orders, payments }: State): Generator<Comparison> {
  const delivered = orders.filter(({ carrier }) => carrier !== null);
  const deliveredByCustomer = Map.groupBy(delivered, (order) => `${order.district}:${order.customer}`);
  const paymentsByCustomer = Map.groupBy(
    payments,
    (payment) => `${payment.customer_district}:${payment.customer}`,
  );
  for (const { district, customer, balance, ytd_payment } of customers) {
    const key = `${district}:${customer}`;
    const billedLines = (deliveredByCustomer.get(key) ?? []).flatMap(({ lines }) => lines);
    const paid = sum(paymentsByCustomer.get(key) ?? [], 'amount');
    yield ['10: balance of a customer', balance + paid, sum(billedLines, 'amount')];
    yield ['12: total of a customer', balance + ytd_payment, sum(billedLines, 'amount')];
  }
}

const isNew = ({ number }: Numbers<'number'>): boolean => number > customersPerDistrict;
/** An order adds this quantity to a stock that runs low. */
const refill = 91;

function* compareStocks({ stocks, lines }: State): Generator<Comparison> {
  const soldByItem = Map.groupBy(lines.filter(isNew), (line) => line.item_id);
  for (const { item_id, quantity, ytd, order_count } of stocks) {
    const sold = soldByItem.get(item_id) ?? [];
    yield ['sales of a stock', ytd, sum(sold, 'quantity')];
    yield ['orders of a stock', order_count, sold.length];
    yield ['quantity of a stock', (quantity + ytd) % refill, getFirstQuantity(item_id) % refill];
  }
}

const joinSorted = (entries: readonly string[]): string => entries.toSorted().join();

function* compareLedger({ orders, payments, customers }: State, ledger: Ledger): Generator<Comparison> {
  const placed = orders.filter(isNew).map((order) => formatOrderEntry(order, sum(order.lines, 'amount')));
  yield ['acknowledged orders', joinSorted(ledger.orders), joinSorted(placed)];

  const delivered = orders.filter(
    ({ number, carrier }) => number > firstDeliveredPerDistrict && carrier !== null,
  );
  yield ['acknowledged deliveries', joinSorted(ledger.deliveries), joinSorted(delivered.map(toOrderId))];

  const firstPayments = customers.map((customer) =>
    formatPaymentEntry({ ...customer, amount: firstPaymentCents }),
  );
  const expectedPayments = [...firstPayments, ...ledger.payments];
  yield ['acknowledged payments', joinSorted(expectedPayments), joinSorted(payments.map(formatPaymentEntry))];
}

const comparers = [
  compareWarehouse,
  compareDistricts,
  compareOrders,
  compareCustomers,
  compareStocks,
  compareLedger,
];

/** @throws LoadError unless clients have succeeded with each kind of mutation: the conditions also hold for the first rows */
export function assertMutations({ orders, payments, deliveries }: Ledger): void {
  for (const [kind, entries] of Object.entries({ orders, payments, deliveries }))
    assertExamined(`acknowledged ${kind}`, entries.length);
}

/** Resolves to the names of the conditions that do not hold. No request may be in flight. Rejects with LoadError if a table is empty. */
export async function findBrokenConditions(readTable: TableReader, ledger: Ledger): Promise<string[]> {
  const state = await readState(readTable);
  const broken = new Set<string>();
  for (const compare of comparers) {
    for (const [condition, left, right] of compare(state, ledger)) {
      if (left !== right) broken.add(condition);
    }
  }
  return [...broken];
}
