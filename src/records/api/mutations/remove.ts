import { listPermissionsToReveal } from '../../model/permissions.js';
import type { Space } from '../../model/space.js';
import { parseRemoval } from '../../query/inputs.js';
import type { SpaceFeature } from '../feature.js';
import { defineMutation, defineNamedMutation, buildBulkSpec, type MutationSpec } from './mutation.js';
import { hasUpdateMutation, printExpectedField } from './update.js';

/** Adds the mutation that deletes one row of a space, such as `removeEmployee`. */
export const removeRowFeature: SpaceFeature = (space, api) => {
  if (!space.hasMutations) return [];
  const { removeInput, removePayload } = space.names.supportTypes;
  const spec = { ...buildRemoveSpec(space), inputType: removeInput, payloadType: removePayload };
  return defineNamedMutation(space, spec, api);
};

/** Adds the mutation that deletes several rows, such as `removeEmployees`. */
export const removeManyFeature: SpaceFeature = (space, api) => {
  if (!space.hasMutations) return [];
  const spec = { ...buildRemoveSpec(space), ...buildBulkSpec(space, 'remove', parseRemoval) };
  return defineMutation(space, spec, api);
};

/** Returns the GraphQL names of the lists of rows that refer to this space with the given `on_remove` action. */
const findReferringLists = ({ referrers }: Space, action: 'restrict' | 'cascade'): readonly string[] =>
  referrers.filter(({ field }) => field.onRemove === action).map(({ graphqlName }) => graphqlName);

/** Returns the specification of the mutation that removes one row. */
export function buildRemoveSpec(space: Space): MutationSpec {
  const { one, type, code } = space.names;
  const restrictingLists = findReferringLists(space, 'restrict');
  const cascadingLists = findReferringLists(space, 'cascade');
  // A cascade can fail too: it can reach a row that a restricting reference protects.
  const canBeInUse = restrictingLists.length > 0 || cascadingLists.length > 0;

  const cascadeNote = cascadingLists.length === 0 ? '' : `, with all its ${cascadingLists.join(', ')}`;
  const inUseNote = canBeInUse ? `, and with ${code}_IN_USE if other rows refer to it` : '';
  // The input type of `expected`, for optimistic locking, exists only if the space has an update mutation.
  const printExpected = () => (hasUpdateMutation(space) ? printExpectedField(space, 'removal') : '');

  return {
    kind: 'remove',
    name: `remove${type}`,
    descriptions: {
      mutation: `Removes one ${one}${cascadeNote}. Fails with ${code}_NOT_FOUND if it does not exist${inUseNote}.`,
      rows: `The removed ${one}.`,
    },
    printFields: () => `id: ID! ${printExpected()}`,
    // An error such as DEPARTMENT_IN_USE reveals the values of the fields that refer to this space.
    requires: listPermissionsToReveal(space.referrers.map(({ field }) => field)),
    parse: (input) => [parseRemoval(space, input, 'input')],
  };
}
