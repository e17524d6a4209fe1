import { buildGatewaySchema } from '../../../src/graphql/build-schema.js';
import { describeSpaces } from '../../../src/records/api/description.js';
import { declare } from '../../support/spaces.js';

const id = { name: 'id', type: 'unsigned' };

/** Orders with fields that cannot always be written, their items, and their tags, which have only key fields. */
const spaces = declare({
  orders: {
    fields: [
      id,
      { name: 'number', type: 'string', immutable: true },
      {
        name: 'status',
        type: 'string',
        values: ['open', 'paid'],
        default: 'open',
        transitions: { open: ['paid'] },
      },
      { name: 'total', type: 'decimal' },
      { name: 'margin', type: 'unsigned', is_nullable: true, permission: 'margins:read' },
      { name: 'updated_at', type: 'datetime', default: 'now', on_update: 'now' },
    ],
  },
  items: {
    key: ['order_id', 'product'],
    fields: [
      { name: 'order_id', type: 'unsigned', references: 'orders' },
      { name: 'product', type: 'string' },
      { name: 'quantity', type: 'unsigned' },
      { name: 'cost', type: 'unsigned', is_nullable: true, permission: 'margins:read' },
    ],
  },
  tags: {
    key: ['name', 'order_id'],
    fields: [
      { name: 'name', type: 'string' },
      { name: 'order_id', type: 'unsigned', references: 'orders' },
    ],
  },
});

export const schema = buildGatewaySchema(spaces);

/** What a client without these permissions gets. */
export function describeOrders(...missing: readonly string[]) {
  const described = describeSpaces(
    { spaces, schema },
    { has: (permission) => !missing.includes(permission) },
  );
  const orders = described.find(({ many }) => many === 'orders');
  if (orders === undefined) throw new Error('orders cannot be read');
  return { orders, described };
}
