import { fieldTypeOf } from './field-types.js';
import { filterFieldsOf, operatorsOf } from './filter.js';
import { conditionOf, ordersOf, type Order } from './order.js';
import { lines, text } from './sdl.js';
import type { Space, SpaceField } from './space.js';

/* The inputs for `filter` and `orderBy`, in the schema definition language. */

/** Fields with the same GraphQL type share one input. */
export function defineFieldFilters(spaces: readonly Space[]): Iterable<string> {
  const fields = spaces.flatMap(filterFieldsOf);
  return new Map(fields.map((field) => [filterTypeOf(field), defineFilter(field)])).values();
}

const filterTypeOf = (field: SpaceField): string =>
  `${field.isNullable ? 'Nullable' : ''}${fieldTypeOf(field).scalar.name}Filter`;

function defineFilter(field: SpaceField): string {
  const { scalar, operators } = fieldTypeOf(field);
  const types = { value: scalar.name, list: `[${scalar.name}!]`, flag: 'Boolean' };
  return `
"All conditions must match. Null is ignored.${operators.includes('text') ? ' Case-sensitive.' : ''}"
input ${filterTypeOf(field)} {
  ${lines(operatorsOf(field), ({ description, graphqlName, operand }) => `${text(description)} ${graphqlName}: ${types[operand]}`)}
}`;
}

export function defineFilterAndOrder(space: Space): string {
  const { type } = space.names;
  return `
"All conditions must match. Null is ignored."
input ${type}Filter {
  ${lines(filterFieldsOf(space), (field) => `${field.graphqlName}: ${filterTypeOf(field)}`)}
}

input ${type}Order {
  field: ${type}OrderField!
  direction: OrderDirection! = ASC
}

"The field to order by. Strings are compared by their UTF-8 bytes. Equal values are ordered by id. Null is the smallest value."
enum ${type}OrderField {
  ${lines([...ordersOf(space)], ([name, orders]) => `${describeOrder(orders)} ${name}`)}
}`;
}

function describeOrder(orders: readonly Order[]): string {
  const condition = conditionOf(orders);
  const hasFollowing = orders.some(({ following }) => following !== null && following.length > 0);
  return text(
    condition && `Needs a filter with ${condition}.`,
    hasFollowing ? 'Equal values are first ordered by the next fields of the index.' : null,
  );
}
