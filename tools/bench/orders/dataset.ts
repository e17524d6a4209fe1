import { SeededRandom } from '../../testkit/random.js';

/* The first rows of one warehouse, with a tenth of the items and customers of TPC-C (clause 4.3.3). */

export const warehouse = 1;
export const districtCount = 10;
export const itemCount = 10_000;
/** Each customer begins with one order and one payment. */
export const customersPerDistrict = 300;
export const firstDeliveredPerDistrict = 210;
export const firstPaymentCents = 1_000;
const lastNameCount = 100;
const firstTime = '2026-01-01T00:00:00Z';

/** The values are in the order of spaces.yaml. A null `id` is generated. */
export type FirstRow = Readonly<Record<string, string | number | null>>;
type TableRow = readonly [table: string, row: FirstRow];

export const countTo = (last: number): number[] => Array.from({ length: last }, (_, index) => index + 1);
export const formatCents = (cents: number): string => (cents / 100).toFixed(2);
export const toCents = (amount: unknown): number => Math.round(Number(amount) * 100);
export const getFirstQuantity = (item: number): number => 10 + ((item * 37) % 91);

/** Draws the kinds of values that TPC-C defines. */
export class OrderRandom extends SeededRandom {
  /** NURand of clause 2.1.6: a number from 1 to `max`, some of which are far more frequent. */
  skewed(mask: number, max: number): number {
    return ((this.between(0, mask) | this.between(1, max)) % max) + 1;
  }

  lastName(): string {
    return `Name${this.skewed(31, lastNameCount)}`;
  }

  letters(minLength: number, maxLength = minLength): string {
    const codes = countTo(this.between(minLength, maxLength)).map(() => this.between(97, 122));
    return String.fromCharCode(...codes);
  }

  rate(max: number): string {
    return (this.next() * max).toFixed(4);
  }

  address(): FirstRow {
    return {
      street: this.letters(20, 40),
      city: this.letters(10, 20),
      state: this.letters(2),
      zip: this.letters(9),
    };
  }

  description(): string {
    return this.letters(26, 42) + (this.next() < 0.1 ? 'ORIGINAL' : '');
  }
}

/** Returns the same rows on each call, by table. A table follows the tables that it refers to. */
export function generateTables(): ReadonlyMap<string, readonly FirstRow[]> {
  const tables = new Map<string, FirstRow[]>();
  for (const [table, row] of generateWarehouse(new OrderRandom(1))) {
    const rows = tables.get(table) ?? [];
    rows.push(row);
    tables.set(table, rows);
  }
  return tables;
}

function* generateWarehouse(random: OrderRandom): Generator<TableRow> {
  const drawSite = (customerCount: number) => ({
    name: random.letters(6, 10),
    ...random.address(),
    tax: random.rate(0.2),
    ytd: formatCents(customerCount * firstPaymentCents),
  });
  yield ['warehouses', { id: warehouse, ...drawSite(districtCount * customersPerDistrict) }];
  for (const item of countTo(itemCount)) yield* generateItem(random, item);

  for (const district of countTo(districtCount)) {
    const site = drawSite(customersPerDistrict);
    yield ['districts', { warehouse_id: warehouse, district, ...site, next_order: customersPerDistrict + 1 }];
    const buyers = random.sample(countTo(customersPerDistrict), customersPerDistrict);
    for (const [index, customer] of buyers.entries()) {
      yield* generateCustomer(random, { district, customer });
      yield* generateOrder(random, { district, customer, number: index + 1 });
    }
  }
}

function* generateItem(random: OrderRandom, id: number): Generator<TableRow> {
  const price = formatCents(random.between(100, 10_000));
  yield ['items', { id, name: random.letters(14, 24), price, data: random.description() }];

  const counts = { quantity: getFirstQuantity(id), ytd: 0, order_count: 0, remote_count: 0 };
  const notes = Object.fromEntries(
    countTo(districtCount).map((district) => [`dist${district}`, random.letters(24)]),
  );
  yield ['stocks', { warehouse_id: warehouse, item_id: id, ...counts, data: random.description(), ...notes }];
}

function* generateCustomer(
  random: OrderRandom,
  { district, customer }: Record<'district' | 'customer', number>,
): Generator<TableRow> {
  const amount = formatCents(firstPaymentCents);
  const row = {
    warehouse,
    district,
    customer,
    first_name: random.letters(8, 16),
    last_name: customer <= lastNameCount ? `Name${customer}` : random.lastName(),
    ...random.address(),
    phone: random.letters(16),
    since: firstTime,
    credit: random.next() < 0.1 ? 'BC' : 'GC',
    credit_limit: '50000.00',
    discount: random.rate(0.5),
    balance: `-${amount}`,
    ytd_payment: amount,
    payment_count: 1,
    delivery_count: 0,
    data: random.letters(300, 500),
  };
  yield ['customers', row];

  const payer = { customer_warehouse: warehouse, customer_district: district, customer };
  const data = random.letters(12, 24);
  yield ['payments', { id: null, ...payer, warehouse, district, paid_at: firstTime, amount, data }];
}

function* generateOrder(
  random: OrderRandom,
  { district, customer, number }: Record<'district' | 'customer' | 'number', number>,
): Generator<TableRow> {
  const key = { warehouse, district, number };
  const isDelivered = number <= firstDeliveredPerDistrict;
  const carrier = isDelivered ? random.between(1, 10) : null;
  const lineCount = random.between(5, 15);
  yield ['orders', { ...key, customer, entered_at: firstTime, carrier, line_count: lineCount, all_local: 1 }];
  if (!isDelivered) yield ['open_orders', key];

  for (const line of countTo(lineCount)) {
    const row = {
      ...key,
      line,
      item_id: random.between(1, itemCount),
      supplier: warehouse,
      delivered_at: isDelivered ? firstTime : null,
      quantity: 5,
      amount: formatCents(isDelivered ? 0 : random.between(1, 999_999)),
      info: random.letters(24),
    };
    yield ['order_lines', row];
  }
}
