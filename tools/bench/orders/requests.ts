import { z } from 'zod';
import {
  OrderRandom,
  countTo,
  customersPerDistrict,
  districtCount,
  formatCents,
  itemCount,
  toCents,
  warehouse,
} from './dataset.js';
import { type Ledger, formatOrderEntry, formatPaymentEntry } from './conditions.js';

export interface OrderRequest {
  /** A GraphQL document whose only root field has the alias `result`. */
  readonly query: string;
  readonly variables: Readonly<Record<string, unknown>>;
  /** The code of the error that is the correct response. */
  readonly expectedError?: string;
  /** Enters the result of a mutation in the ledger. */
  readonly record?: (result: unknown, ledger: Ledger) => void;
}

const placedSchema = z.object({ number: z.number(), lines: z.array(z.object({ amount: z.string() })) });
const paidSchema = z.object({ customer: z.number() });
const deliveredSchema = z.array(z.string());

const drawDistrict = (random: OrderRandom) => ({ warehouse, district: random.between(1, districtCount) });
const drawCustomer = (random: OrderRandom) => random.skewed(127, customersPerDistrict);
const drawCustomerOrName = (random: OrderRandom) =>
  random.next() < 0.6
    ? { customer: null, lastName: random.lastName() }
    : { customer: drawCustomer(random), lastName: null };

function drawNewOrder(random: OrderRandom): OrderRequest {
  const items = countTo(random.between(5, 15)).map(() => random.skewed(1_023, itemCount));
  const hasUnknownItem = random.next() < 0.01;
  if (hasUnknownItem) items[0] = itemCount + 1;
  // The order spares the peer deadlocks.
  const lines = items
    .toSorted((a, b) => a - b)
    .map((item) => ({ item, supplier: warehouse, quantity: random.between(1, 10) }));
  const variables = { ...drawDistrict(random), customer: drawCustomer(random), lines };
  return {
    query: `mutation ($warehouse: Int!, $district: Int!, $customer: Int!, $lines: [LineInput!]!) {
      result: newOrder(warehouse: $warehouse, district: $district, customer: $customer, lines: $lines) {
        number total lastName credit lines { name price amount stock brand }
      }
    }`,
    variables,
    ...(hasUnknownItem && { expectedError: 'UNKNOWN_ITEM' }),
    record(result, ledger) {
      const placed = placedSchema.parse(result);
      const cents = placed.lines.reduce((total, { amount }) => total + toCents(amount), 0);
      ledger.orders.push(formatOrderEntry({ ...variables, number: placed.number }, cents));
    },
  };
}

function drawPayment(random: OrderRandom): OrderRequest {
  const { district } = drawDistrict(random);
  const customerDistrict = random.next() < 0.85 ? district : random.between(1, districtCount);
  const cents = random.between(100, 500_000);
  return {
    query: `mutation ($warehouse: Int!, $district: Int!, $customerDistrict: Int!, $customer: Int, $lastName: String, $amount: Decimal!) {
      result: payment(
        warehouse: $warehouse, district: $district, customerDistrict: $customerDistrict, customer: $customer, lastName: $lastName, amount: $amount
      ) { warehouseAddress districtAddress customer lastName balance }
    }`,
    variables: {
      warehouse,
      district,
      customerDistrict,
      ...drawCustomerOrName(random),
      amount: formatCents(cents),
    },
    record(result, ledger) {
      const { customer } = paidSchema.parse(result);
      ledger.payments.push(formatPaymentEntry({ district, customer, amount: cents }));
    },
  };
}

const drawDelivery = (random: OrderRandom): OrderRequest => ({
  query:
    'mutation ($warehouse: Int!, $carrier: Int!) { result: delivery(warehouse: $warehouse, carrier: $carrier) }',
  variables: { warehouse, carrier: random.between(1, 10) },
  record: (result, ledger) => ledger.deliveries.push(...deliveredSchema.parse(result)),
});

const drawOrderStatus = (random: OrderRandom): OrderRequest => ({
  query: `query ($warehouse: Int!, $district: Int!, $customer: Int, $lastName: String) {
    result: orderStatus(warehouse: $warehouse, district: $district, customer: $customer, lastName: $lastName) {
      balance number carrier lines { itemId quantity amount delivered }
    }
  }`,
  variables: { ...drawDistrict(random), ...drawCustomerOrName(random) },
});

const drawStockLevel = (random: OrderRandom): OrderRequest => ({
  query: `query ($warehouse: Int!, $district: Int!, $threshold: Int!) {
    result: stockLevel(warehouse: $warehouse, district: $district, threshold: $threshold)
  }`,
  variables: { ...drawDistrict(random), threshold: random.between(10, 20) },
});

/** The mix of TPC-C, clause 5.2.3. */
const mix = [
  { percent: 45, draw: drawNewOrder },
  { percent: 43, draw: drawPayment },
  { percent: 4, draw: drawDelivery },
  { percent: 4, draw: drawOrderStatus },
  { percent: 4, draw: drawStockLevel },
];

/** Yields the same requests on each call. They come from a shuffled deck, so that a short round has the right mix too. */
export function* generateRequests(): Generator<OrderRequest, never> {
  const random = new OrderRandom(2);
  const deck = mix.flatMap(({ percent, draw }) => countTo(percent).map(() => draw));
  while (true) {
    for (const draw of random.sample(deck, deck.length)) yield draw(random);
  }
}
