import { Decimal } from 'decimal.js';
import { GraphQLError } from 'graphql';
import type { Sql } from './transactions.js';

/*
 * ../operations/orders.ts in SQL, with one statement for each call of `db`. Where SQL has an obvious shorter way, the peer takes it:
 * one statement updates all lines of an order, and one counts the low stocks.
 */

type Numbers<Name extends string> = Readonly<Record<Name, number>>;
type Strings<Name extends string> = Readonly<Record<Name, string>>;

type DistrictKey = Numbers<'warehouse' | 'district'>;
type CustomerChoice = DistrictKey & { readonly customer: number | null; readonly lastName?: string | null };
type LineInput = Numbers<'item' | 'supplier' | 'quantity'>;

type Site = Strings<'name' | 'street' | 'city' | 'state' | 'zip' | 'tax' | 'ytd'>;
type District = Site & Numbers<'next_order'>;
type Customer = Strings<'last_name' | 'credit' | 'discount' | 'balance' | 'ytd_payment' | 'data'> &
  Numbers<'customer' | 'payment_count' | 'delivery_count'>;
type Item = Strings<'name' | 'price' | 'data'>;
type Stock = Strings<'data' | `dist${number}`> & Numbers<'quantity' | 'ytd' | 'order_count' | 'remote_count'>;
type Order = Numbers<'number' | 'customer'> & { readonly carrier: number | null };

const districtCount = 10;
const isDistrict = 'warehouse_id = $1 and district = $2';
const isStock = 'warehouse_id = $1 and item_id = $2';
const inDistrict = 'warehouse = $1 and district = $2';
const ofOrder = `${inDistrict} and number = $3`;
const ofCustomer = `${inDistrict} and customer = $3`;

const plus = (amount: string, other: Decimal.Value) => Decimal.add(amount, other).toFixed(2);
const sumAmounts = (lines: readonly Strings<'amount'>[]) => Decimal.sum(...lines.map(({ amount }) => amount));
const formatAddress = ({ street, city, state, zip }: Site) => `${street}, ${city}, ${state} ${zip}`;

async function findCustomer(
  sql: Sql,
  { warehouse, district, customer, lastName }: CustomerChoice,
): Promise<Customer> {
  if (customer !== null)
    return sql.get(`select * from customers where ${ofCustomer} ${sql.lock}`, [
      warehouse,
      district,
      customer,
    ]);
  const namesakes = await sql.run<Customer>(
    `select * from customers where ${inDistrict} and last_name = $3 order by first_name ${sql.lock}`,
    [warehouse, district, lastName],
  );
  const middle = namesakes[Math.ceil(namesakes.length / 2) - 1];
  if (middle === undefined) throw new Error(`No customer has the name ${lastName}`);
  return middle;
}

async function addLine(sql: Sql, line: DistrictKey & LineInput & Numbers<'number' | 'line'>) {
  const stockKey = [line.supplier, line.item];
  const [item] = await sql.run<Item>('select * from items where id = $1', [line.item]);
  const [stock] = await sql.run<Stock>(`select * from stocks where ${isStock} ${sql.lock}`, stockKey);
  if (item === undefined || stock === undefined)
    throw new GraphQLError('No item has this id', { extensions: { code: 'UNKNOWN_ITEM' } });

  const rest = stock.quantity - line.quantity;
  const quantity = rest >= 10 ? rest : rest + 91;
  const remoteCount = stock.remote_count + Number(line.supplier !== line.warehouse);
  await sql.run(
    `update stocks set quantity = $3, ytd = $4, order_count = $5, remote_count = $6 where ${isStock}`,
    [...stockKey, quantity, stock.ytd + line.quantity, stock.order_count + 1, remoteCount],
  );
  const amount = Decimal.mul(item.price, line.quantity).toFixed(2);
  const key = [line.warehouse, line.district, line.number, line.line];
  const values = [...key, line.item, line.supplier, line.quantity, amount, stock[`dist${line.district}`]];
  await sql.run('insert into order_lines values ($1, $2, $3, $4, $5, $6, null, $7, $8, $9)', values);
  const brand = item.data.includes('ORIGINAL') && stock.data.includes('ORIGINAL');
  return { name: item.name, price: item.price, amount, stock: quantity, brand };
}

export async function newOrder(
  sql: Sql,
  args: DistrictKey & Numbers<'customer'> & { readonly lines: readonly LineInput[] },
) {
  const key = [args.warehouse, args.district];
  const warehouse = await sql.get<Site>('select * from warehouses where id = $1', [args.warehouse]);
  const district = await sql.get<District>(`select * from districts where ${isDistrict} ${sql.lock}`, key);
  const customer = await sql.get<Customer>(`select * from customers where ${ofCustomer}`, [
    ...key,
    args.customer,
  ]);

  const number = district.next_order;
  const allLocal = Number(args.lines.every(({ supplier }) => supplier === args.warehouse));
  const order = [...key, number, args.customer, args.lines.length, allLocal];
  await sql.run(`update districts set next_order = $3 where ${isDistrict}`, [...key, number + 1]);
  await sql.run('insert into orders values ($1, $2, $3, $4, now(), null, $5, $6)', order);
  await sql.run('insert into open_orders values ($1, $2, $3)', [...key, number]);

  const orderKey = { warehouse: args.warehouse, district: args.district, number };
  const lines = [];
  for (const [index, line] of args.lines.entries())
    lines.push(await addLine(sql, { ...orderKey, ...line, line: index + 1 }));
  const net = sumAmounts(lines).times(Decimal.sub(1, customer.discount));
  const total = net.times(Decimal.sum(1, warehouse.tax, district.tax)).toFixed(2);
  return { number, total, lastName: customer.last_name, credit: customer.credit, lines };
}

export async function payment(
  sql: Sql,
  args: CustomerChoice & Numbers<'customerDistrict'> & Strings<'amount'>,
) {
  const { amount, customerDistrict } = args;
  const key = [args.warehouse, args.district];
  const warehouse = await sql.get<Site>(`select * from warehouses where id = $1 ${sql.lock}`, [
    args.warehouse,
  ]);
  await sql.run('update warehouses set ytd = $2 where id = $1', [
    args.warehouse,
    plus(warehouse.ytd, amount),
  ]);
  const district = await sql.get<District>(`select * from districts where ${isDistrict} ${sql.lock}`, key);
  await sql.run(`update districts set ytd = $3 where ${isDistrict}`, [...key, plus(district.ytd, amount)]);

  const customer = await findCustomer(sql, { ...args, district: customerDistrict });
  const customerKey = [args.warehouse, customerDistrict, customer.customer];
  const balance = plus(customer.balance, `-${amount}`);
  const hasBadCredit = customer.credit === 'BC';
  const data = hasBadCredit
    ? `${customerKey.join(':')} ${key.join(':')} ${amount} ${customer.data}`.slice(0, 500)
    : null;
  await sql.run(
    `update customers set balance = $4, ytd_payment = $5, payment_count = $6, data = coalesce($7, data) where ${ofCustomer}`,
    [...customerKey, balance, plus(customer.ytd_payment, amount), customer.payment_count + 1, data],
  );
  const values = [...customerKey, ...key, amount, `${warehouse.name}    ${district.name}`];
  await sql.run('insert into payments values (default, $1, $2, $3, $4, $5, now(), $6, $7)', values);
  return {
    warehouseAddress: formatAddress(warehouse),
    districtAddress: formatAddress(district),
    customer: customer.customer,
    lastName: customer.last_name,
    balance,
  };
}

export async function delivery(sql: Sql, { warehouse, carrier }: Numbers<'warehouse' | 'carrier'>) {
  const deliveredIds = [];
  for (let district = 1; district <= districtCount; district += 1) {
    const [oldest] = await sql.run<Numbers<'number'>>(
      `select * from open_orders where ${inDistrict} order by number limit 1 ${sql.lock}`,
      [warehouse, district],
    );
    if (oldest === undefined) continue;
    const key = [warehouse, district, oldest.number];
    await sql.run(`delete from open_orders where ${ofOrder}`, key);
    const order = await sql.get<Order>(`select * from orders where ${ofOrder}`, key);
    await sql.run(`update orders set carrier = $4 where ${ofOrder}`, [...key, carrier]);

    const lines = await sql.run<Strings<'amount'>>(
      `update order_lines set delivered_at = now() where ${ofOrder} returning amount`,
      key,
    );
    const customer = await findCustomer(sql, { warehouse, district, customer: order.customer });
    const balance = plus(customer.balance, sumAmounts(lines));
    const values = [warehouse, district, order.customer, balance, customer.delivery_count + 1];
    await sql.run(`update customers set balance = $4, delivery_count = $5 where ${ofCustomer}`, values);
    deliveredIds.push(key.join(':'));
  }
  return deliveredIds;
}

export async function orderStatus(sql: Sql, args: CustomerChoice) {
  const key = [args.warehouse, args.district];
  const { customer, balance } = await findCustomer(sql, args);
  const { number, carrier } = await sql.get<Order>(
    `select * from orders where ${ofCustomer} order by number desc limit 1`,
    [...key, customer],
  );
  const lines = await sql.run(
    `select item_id as "itemId", quantity, amount, delivered_at is not null as delivered from order_lines where ${ofOrder}`,
    [...key, number],
  );
  return { balance, number, carrier, lines };
}

export async function stockLevel(sql: Sql, args: DistrictKey & Numbers<'threshold'>) {
  const key = [args.warehouse, args.district];
  const district = await sql.get<District>(`select * from districts where ${isDistrict}`, key);
  const recentItems = `select item_id from order_lines where ${inDistrict} and number >= $3 - 20 and number < $3`;
  const { count } = await sql.get<Numbers<'count'>>(
    `select count(*)::int from stocks where warehouse_id = $1 and quantity < $4 and item_id = any(array(${recentItems}))`,
    [...key, district.next_order, args.threshold],
  );
  return count;
}
