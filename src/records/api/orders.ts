import { privatePermissionsOf } from '../model/permissions.js';
import { orderNameOf } from '../model/space.js';
import { conditionOf, maxOrderFields, ordersOf, type Order } from '../query/order.js';
import { historyOf, membersOf, type Feature } from './feature.js';
import { lines, text } from './sdl.js';

const direction = /* GraphQL */ `
  enum OrderDirection {
    "Smallest first."
    ASC
    "Largest first."
    DESC
  }
`;

/** `EmployeeOrder`. An order needs the permissions of all its fields: cursors contain their values. */
export const orders: Feature = (space) => {
  const { type } = space.names;
  const all = [...ordersOf(space)];
  return {
    shared: { direction },
    typeDefs: `
input ${type}Order {
  field: ${type}OrderField!
  direction: OrderDirection! = ASC
  "Orders the rows that have equal values. Up to ${maxOrderFields} fields in all."
  thenBy: ${type}Order
}

"The field to order by. Strings are compared by their collation, or by their UTF-8 bytes. Equal values are ordered by id. Null is the smallest value."
enum ${type}OrderField {
  ${lines(all, ([name, variants]) => `${describeOrder(variants)} ${name}`)}
}`,
    members: membersOf(all, ([name, variants]) => [
      `${type}OrderField.${name}`,
      {
        requires: privatePermissionsOf(variants.flatMap(({ parts }) => parts)),
        ...(name !== 'ID' && variants[0] && historyOf(variants[0].field, orderNameOf)),
      },
    ]),
  };
};

function describeOrder(variants: readonly Order[]): string {
  const condition = conditionOf(variants);
  const hasFollowing = variants.some(({ following }) => following !== null && following.length > 0);
  return text(
    condition && `Needs a filter with ${condition}.`,
    hasFollowing ? 'Equal values are first ordered by the next fields of the index.' : null,
  );
}
