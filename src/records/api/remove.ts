import { privatePermissionsOf } from '../model/permissions.js';
import type { Space } from '../model/space.js';
import { parseRemoval } from '../query/inputs.js';
import type { Feature } from './feature.js';
import { defineMutation, manyOf, type Mutation } from './mutation.js';
import { canUpdate, expectedIn } from './update.js';

/** `removeEmployee`. */
export const remove: Feature = (space) => (space.hasMutations ? defineMutation(space, removalOf(space)) : []);

/** `removeEmployees`. */
export const removeMany: Feature = (space, { names }) =>
  !space.hasMutations
    ? []
    : defineMutation(space, { ...removalOf(space), ...manyOf(space, 'remove', parseRemoval) }, names);

function removalOf(space: Space): Mutation {
  const { one, type, code } = space.names;
  const inUse = space.referrers.length === 0 ? '' : `, and with ${code}_IN_USE if other rows refer to it`;
  return {
    kind: 'remove',
    name: `remove${type}`,
    about: {
      field: `Removes one ${one}. Fails with ${code}_NOT_FOUND if it does not exist${inUse}.`,
      rows: `The removed ${one}.`,
    },
    fields: `id: ID! ${canUpdate(space) ? expectedIn(space, 'removal') : ''}`,
    // The error `_IN_USE` reveals the values of references.
    requires: privatePermissionsOf(space.referrers.map(({ field }) => field)),
    parse: (input) => [parseRemoval(space, input, 'input')],
  };
}
