import { privatePermissionsOf } from '../../model/permissions.js';
import type { Space } from '../../model/space.js';
import { parseRemoval } from '../../query/inputs.js';
import type { Feature } from '../feature.js';
import { defineMutation, manyOf, withFixedNames, type Mutation } from './mutation.js';
import { canUpdate, expectedIn } from './update.js';

/** `removeEmployee`. */
export const remove: Feature = (space, api) =>
  space.hasMutations ? defineMutation(space, removalOf(space), withFixedNames(api)) : [];

/** `removeEmployees`. */
export const removeMany: Feature = (space, api) =>
  !space.hasMutations
    ? []
    : defineMutation(space, { ...removalOf(space), ...manyOf(space, 'remove', parseRemoval) }, api);

export function removalOf(space: Space): Mutation {
  const { one, type, code } = space.names;
  const listsOf = (action: string) =>
    space.referrers.filter(({ field }) => field.onRemove === action).map((each) => each.graphqlName);
  const [restrict, cascade] = [listsOf('restrict'), listsOf('cascade')];
  const also = cascade.length === 0 ? '' : `, with all its ${cascade.join(', ')}`;
  const inUse =
    restrict.length + cascade.length === 0 ? '' : `, and with ${code}_IN_USE if other rows refer to it`;
  return {
    kind: 'remove',
    name: `remove${type}`,
    about: {
      field: `Removes one ${one}${also}. Fails with ${code}_NOT_FOUND if it does not exist${inUse}.`,
      rows: `The removed ${one}.`,
    },
    fields: `id: ID! ${canUpdate(space) ? expectedIn(space, 'removal') : ''}`,
    // The error `_IN_USE` reveals the values of references.
    requires: privatePermissionsOf(space.referrers.map(({ field }) => field)),
    parse: (input) => [parseRemoval(space, input, 'input')],
  };
}
