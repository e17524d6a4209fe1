import type { Space, SpaceField } from '../../../src/records/model/space.js';
import { listOrdersByField, type Order } from '../../../src/records/query/order.js';
import { declare } from '../../support/spaces.js';

/** A declared space with these fields behind its id. */
export function spaceWith(...fields: readonly object[]): Space {
  const [space] = declare({ things: { fields: [{ name: 'id', type: 'unsigned' }, ...fields] } });
  if (space === undefined) throw new Error('There is no space');
  return space;
}

/** A field of a declaration, such as `{ type: 'integer', max: 5 }`. */
export function fieldWith(keys: object): SpaceField {
  const field = spaceWith({ name: 'value', ...keys }).fields[1];
  if (field === undefined) throw new Error('There is no field');
  return field;
}

/** The order by such a field, or by the id. */
export function orderBy(field: SpaceField): Order {
  const space = spaceWith();
  const [order] = listOrdersByField(space, field.isKey ? space.key[0] : { ...field, isIndexed: true });
  if (order === undefined) throw new Error('There is no order');
  return order;
}
