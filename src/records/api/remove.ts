import { privatePermissionsOf } from '../model/permissions.js';
import type { Space } from '../model/space.js';
import { parseRemoval } from '../query/inputs.js';
import { nothing, type Feature } from './feature.js';
import { bookmarkField, keyField, mutationOf, weaknessOf } from './mutation.js';
import { text } from './sdl.js';
import { canUpdate, expectedIn } from './update.js';

/** `removeEmployee`. */
export const remove: Feature = (space) => {
  if (space.isReadOnly) return nothing;
  const { one, type, code } = space.names;
  const inUse = space.referrers.length === 0 ? '' : `, and with ${code}_IN_USE if other rows refer to it`;
  return {
    typeDefs: `
extend type Mutation {
  ${text(`Removes one ${one}. Fails with ${code}_NOT_FOUND if it does not exist${inUse}.`, weaknessOf(space))}
  remove${type}(input: Remove${type}Input!): Remove${type}Payload
}

input Remove${type}Input {
  ${removalFields(space)}
  ${keyField}
}

type Remove${type}Payload {
  "The removed ${one}."
  ${one}: ${type}!
  ${bookmarkField}
}`,
    members: {
      [`Mutation.remove${type}`]: mutationOf(space, {
        kind: 'row',
        requires: removalPermissionsOf(space),
        parse: (input) => [parseRemoval(space, input, 'input')],
      }),
    },
  };
};

/** The error `_IN_USE` reveals the values of references. */
export const removalPermissionsOf = ({ referrers }: Space): readonly string[] =>
  privatePermissionsOf(referrers.map(({ field }) => field));

export const removalFields = (space: Space): string =>
  `id: ID! ${canUpdate(space) ? expectedIn(space, 'removal') : ''}`;
