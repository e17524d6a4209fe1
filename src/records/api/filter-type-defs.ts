import { fieldTypeOf } from '../values/field-types.js';
import { graphqlFilterKeysOf, hasIdType, idFieldOf, type FilterKey } from '../query/filter-keys.js';
import { namedOperators, operatorsOf } from '../query/filter.js';
import { conditionOf, maxOrderFields, ordersOf, type Order } from '../query/order.js';
import { lines, text } from './sdl.js';
import { findSpace, type Space, type SpaceField } from '../model/space.js';

/* The inputs for `filter` and `orderBy`, in the schema definition language. */

/** Fields with the same GraphQL type share one input. */
export function defineFieldFilters(spaces: readonly Space[]): Iterable<string> {
  const keys = spaces.flatMap(graphqlFilterKeysOf);
  const fields = [
    ...spaces.map(idFieldOf),
    ...keys.flatMap((key) => (key.kind === 'field' ? key.field : [])),
  ];
  return new Map(fields.map((field) => [filterTypeOf(field), defineFilter(field)])).values();
}

const filterTypeOf = (field: SpaceField): string =>
  `${field.isNullable ? 'Nullable' : ''}${fieldTypeOf(field).scalar.name}Filter`;

const allMatch = 'All conditions must match. Null is ignored.';

function defineFilter(field: SpaceField): string {
  const { scalar, operators: groups } = fieldTypeOf(field);
  const types = { value: scalar.name, list: `[${scalar.name}!]`, flag: 'Boolean' };
  const [own, isId] = [operatorsOf(field), hasIdType(field)];
  const operators = namedOperators.filter((one) => own.includes(one) || (isId && one.group === 'range'));
  const about = text(
    allMatch,
    groups.includes('text') ? 'Case-sensitive, unless the field has a collation.' : null,
    isId ? 'Ranges need an id that is one number, text or time.' : null,
  );
  return `
${about}
input ${filterTypeOf(field)} {
  ${lines(operators, ({ description, graphqlName, operand }) => `${text(description)} ${graphqlName}: ${types[operand]}`)}
}`;
}

export function defineFilterAndOrder(space: Space, spaces: readonly Space[]): string {
  const { type } = space.names;
  return `
${text(allMatch)}
input ${type}Filter {
  ${lines(graphqlFilterKeysOf(space), (key) => defineKey(key, space, spaces))}
}

input ${type}Order {
  field: ${type}OrderField!
  direction: OrderDirection! = ASC
  "Orders the rows that have equal values. Up to ${maxOrderFields} fields in all."
  thenBy: ${type}Order
}

"The field to order by. Strings are compared by their collation, or by their UTF-8 bytes. Equal values are ordered by id. Null is the smallest value."
enum ${type}OrderField {
  ${lines([...ordersOf(space)], ([name, orders]) => `${describeOrder(orders)} ${name}`)}
}`;
}

function defineKey(key: FilterKey, { names }: Space, spaces: readonly Space[]): string {
  if (key.kind === 'field') {
    const about = key.field.collation === null ? null : 'Ignores case and accents.';
    return `${text(about)} ${key.name}: ${filterTypeOf(key.field)}`;
  }
  if (key.kind === 'relation') {
    const about = key.isList ? 'At least one of these rows matches.' : 'This row exists, and matches.';
    return `${text(about)} ${key.name}: ${findSpace(key.space, spaces).names.type}Filter`;
  }
  return {
    id: 'id: IDFilter',
    and: `"All of these filters match." ${key.name}: [${names.type}Filter!]`,
    or: `"At least one of these filters matches." ${key.name}: [${names.type}Filter!]`,
    not: `"This filter does not match." ${key.name}: ${names.type}Filter`,
  }[key.kind];
}

function describeOrder(orders: readonly Order[]): string {
  const condition = conditionOf(orders);
  const hasFollowing = orders.some(({ following }) => following !== null && following.length > 0);
  return text(
    condition && `Needs a filter with ${condition}.`,
    hasFollowing ? 'Equal values are first ordered by the next fields of the index.' : null,
  );
}
