import { Decimal } from 'decimal.js';
import {
  type Database,
  mutation,
  OperationError,
  query,
  type Row,
  t,
  type Transaction,
} from 'employee-gateway';

/* The five transactions of TPC-C, written the obvious way: each call of `db` is awaited where its result is needed. Do not tune them. */

interface DistrictKey {
  readonly warehouse: number;
  readonly district: number;
}
interface OrderKey extends DistrictKey {
  readonly number: number;
}
interface CustomerChoice extends DistrictKey {
  readonly customer: number | null | undefined;
  readonly lastName: string | null | undefined;
}

const districts = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10] as const;
const maxLines = { max: 15 };
const districtArgs = { warehouse: t.int, district: t.int };
const customerArgs = { ...districtArgs, customer: t.optional(t.int), lastName: t.optional(t.string) };

const now = () => new Date().toISOString();
const plus = (amount: string, other: Decimal.Value) => Decimal.add(amount, other).toFixed(2);
const sumAmounts = (lines: readonly { amount: string }[]) =>
  Decimal.sum(...lines.map(({ amount }) => amount));
const formatAddress = ({ street, city, state, zip }: Row<'warehouses'> | Row<'districts'>) =>
  `${street}, ${city}, ${state} ${zip}`;
const toDistrictId = ({ warehouse, district }: DistrictKey) => `${warehouse}:${district}`;
const inDistrict = ({ warehouse, district }: DistrictKey) => ({
  warehouse: { eq: warehouse },
  district: { eq: district },
});

function required<T>(row: T | null | undefined): T {
  if (row == null) throw new OperationError('MISSING_ROW', 'A row is missing');
  return row;
}

/** Among the customers with one last name, takes the middle one. */
async function findCustomer(db: Database, choice: CustomerChoice) {
  const { customer, lastName } = choice;
  if (lastName == null) return required(await db.customers.get(`${toDistrictId(choice)}:${customer}`));
  const filter = { ...inDistrict(choice), lastName: { eq: lastName } };
  const namesakes = await db.customers.find({ filter, orderBy: 'firstName' });
  return required(namesakes[Math.ceil(namesakes.length / 2) - 1]);
}

const findLines = (db: Database, order: OrderKey) =>
  db.order_lines.find({ filter: { ...inDistrict(order), number: { eq: order.number } } });

async function addLine(
  db: Transaction<'stocks' | 'order_lines'>,
  { item: itemId, ...line }: OrderKey & Record<'line' | 'item' | 'supplier' | 'quantity', number>,
) {
  const item = await db.items.get(itemId);
  const stock = await db.stocks.get(`${line.supplier}:${itemId}`);
  if (item === null || stock === null) throw new OperationError('UNKNOWN_ITEM', 'No item has this id');

  const rest = stock.quantity - line.quantity;
  const quantity = rest >= 10 ? rest : rest + 91;
  await db.stocks.update(stock.id, {
    quantity,
    ytd: stock.ytd + line.quantity,
    orderCount: stock.orderCount + 1,
    remoteCount: stock.remoteCount + Number(line.supplier !== line.warehouse),
  });
  const amount = Decimal.mul(item.price, line.quantity).toFixed(2);
  const district = required(districts[line.district - 1]);
  await db.order_lines.add({ ...line, itemId: item.id, amount, info: stock[`dist${district}`] });
  const brand = item.data.includes('ORIGINAL') && stock.data.includes('ORIGINAL');
  return { name: item.name, price: item.price, amount, stock: quantity, brand };
}

const lineInput = t.input('LineInput', { item: t.int, supplier: t.int, quantity: t.int });
const placedLine = t.object('PlacedLine', {
  name: t.string,
  price: t.decimal,
  amount: t.decimal,
  stock: t.int,
  brand: t.boolean,
});

export const newOrder = mutation(
  {
    args: { ...districtArgs, customer: t.int, lines: t.list(lineInput, maxLines) },
    returns: t.object('Placed', {
      number: t.int,
      total: t.decimal,
      lastName: t.string,
      credit: t.string,
      lines: t.list(placedLine, maxLines),
    }),
    writes: ['districts', 'orders', 'open_orders', 'order_lines', 'stocks'],
  },
  async (args, db) => {
    const warehouse = required(await db.warehouses.get(args.warehouse));
    const district = required(await db.districts.get(toDistrictId(args)));
    const customer = required(await db.customers.get(`${toDistrictId(args)}:${args.customer}`));

    const number = district.nextOrder;
    const key = { warehouse: args.warehouse, district: args.district, number };
    const allLocal = Number(args.lines.every(({ supplier }) => supplier === args.warehouse));
    await db.districts.update(district.id, { nextOrder: number + 1 });
    await db.orders.add({
      ...key,
      customer: args.customer,
      enteredAt: now(),
      lineCount: args.lines.length,
      allLocal,
    });
    await db.open_orders.add(key);

    const lines = [];
    for (const [index, line] of args.lines.entries())
      lines.push(await addLine(db, { ...key, ...line, line: index + 1 }));
    const net = sumAmounts(lines).times(Decimal.sub(1, customer.discount));
    const total = net.times(Decimal.sum(1, warehouse.tax, district.tax)).toFixed(2);
    return { number, total, lastName: customer.lastName, credit: customer.credit, lines };
  },
);

export const payment = mutation(
  {
    args: { ...customerArgs, customerDistrict: t.int, amount: t.decimal },
    returns: t.object('Paid', {
      warehouseAddress: t.string,
      districtAddress: t.string,
      customer: t.int,
      lastName: t.string,
      balance: t.decimal,
    }),
    writes: ['warehouses', 'districts', 'customers', 'payments'],
  },
  async (args, db) => {
    const { amount, customerDistrict } = args;
    const warehouse = required(await db.warehouses.get(args.warehouse));
    await db.warehouses.update(warehouse.id, { ytd: plus(warehouse.ytd, amount) });
    const district = required(await db.districts.get(toDistrictId(args)));
    await db.districts.update(district.id, { ytd: plus(district.ytd, amount) });

    const customer = await findCustomer(db, { ...args, district: customerDistrict });
    const balance = plus(customer.balance, `-${amount}`);
    const hasBadCredit = customer.credit === 'BC';
    await db.customers.update(customer.id, {
      balance,
      ytdPayment: plus(customer.ytdPayment, amount),
      paymentCount: customer.paymentCount + 1,
      ...(hasBadCredit && { data: `${customer.id} ${district.id} ${amount} ${customer.data}`.slice(0, 500) }),
    });
    await db.payments.add({
      customerWarehouse: args.warehouse,
      customerDistrict,
      customer: customer.customer,
      warehouse: args.warehouse,
      district: args.district,
      paidAt: now(),
      amount,
      data: `${warehouse.name}    ${district.name}`,
    });
    return {
      warehouseAddress: formatAddress(warehouse),
      districtAddress: formatAddress(district),
      customer: customer.customer,
      lastName: customer.lastName,
      balance,
    };
  },
);

export const delivery = mutation(
  {
    args: { warehouse: t.int, carrier: t.int },
    returns: t.list(t.string, { max: districts.length }),
    writes: ['open_orders', 'orders', 'order_lines', 'customers'],
  },
  async ({ warehouse, carrier }, db) => {
    const deliveredIds = [];
    for (const district of districts) {
      const filter = inDistrict({ warehouse, district });
      const [oldest] = await db.open_orders.find({ filter, orderBy: 'number', first: 1 });
      if (oldest === undefined) continue;
      await db.open_orders.remove(oldest.id);
      const order = required(await db.orders.get(oldest.id));
      await db.orders.update(order.id, { carrier });

      const lines = await findLines(db, order);
      for (const line of lines) await db.order_lines.update(line.id, { deliveredAt: now() });
      const customer = required(await db.customers.get(`${warehouse}:${district}:${order.customer}`));
      await db.customers.update(customer.id, {
        balance: plus(customer.balance, sumAmounts(lines)),
        deliveryCount: customer.deliveryCount + 1,
      });
      deliveredIds.push(order.id);
    }
    return deliveredIds;
  },
);

const statusLine = t.object('StatusLine', {
  itemId: t.int,
  quantity: t.int,
  amount: t.decimal,
  delivered: t.boolean,
});

export const orderStatus = query(
  {
    args: customerArgs,
    returns: t.object('Status', {
      balance: t.decimal,
      number: t.int,
      carrier: t.nullable(t.int),
      lines: t.list(statusLine, maxLines),
    }),
  },
  async (args, db) => {
    const { customer, balance } = await findCustomer(db, args);
    const filter = { ...inDistrict(args), customer: { eq: customer } };
    const [latest] = await db.orders.find({ filter, orderBy: 'number', descending: true, first: 1 });
    const order = required(latest);
    const storedLines = await findLines(db, order);
    const lines = storedLines.map(({ itemId, quantity, amount, deliveredAt }) => ({
      itemId,
      quantity,
      amount,
      delivered: deliveredAt !== null,
    }));
    return { balance, number: order.number, carrier: order.carrier, lines };
  },
);

export const stockLevel = query(
  { args: { ...districtArgs, threshold: t.int }, returns: t.int },
  async (args, db) => {
    const { nextOrder } = required(await db.districts.get(toDistrictId(args)));
    const filter = { ...inDistrict(args), number: { gte: nextOrder - 20, lt: nextOrder } };
    const lines = await db.order_lines.find({ filter });
    const itemIds = [...new Set(lines.map(({ itemId }) => itemId))];
    const stocks = await Promise.all(itemIds.map((itemId) => db.stocks.get(`${args.warehouse}:${itemId}`)));
    return stocks.filter((stock) => required(stock).quantity < args.threshold).length;
  },
);
