import { privatePermissionsOf } from '../model/permissions.js';
import { changeableFieldsOf, type Space, type SpaceField } from '../model/space.js';
import { parseUpdate } from '../query/inputs.js';
import { newValuePermissionsOf } from './add.js';
import { membersOf, nothing, type Feature, type Members } from './feature.js';
import { bookmarkField, keyField, limitsOf, mutationOf, weaknessOf } from './mutation.js';
import { lines, text, typed } from './sdl.js';

/** A space whose fields are all in its key has nothing to update. */
export const canUpdate = (space: Space): boolean => !space.isReadOnly && changeableFieldsOf(space).length > 0;

/** `updateEmployee`, and the input `expected`. */
export const update: Feature = (space) => {
  if (!canUpdate(space)) return nothing;
  const { type } = space.names;
  return {
    typeDefs: defineUpdate(space),
    members: {
      [`Mutation.update${type}`]: mutationOf(space, {
        kind: 'row',
        parse: (input) => [parseUpdate(space, input, 'input')],
      }),
      ...changesIn(`Update${type}Input`, space),
      ...membersOf(changeableFieldsOf(space), (field) => {
        const requires = privatePermissionsOf([field]);
        return [
          `Expected${type}Input.${field.graphqlName}`,
          { requires, nullRequires: field.isNullable ? requires : [] },
        ];
      }),
    },
  };
};

/** The fields of an input that has `updateFields`. The error `_EXISTS` reveals all fields of a unique key. */
export const changesIn = (input: string, space: Space): Members =>
  membersOf(changeableFieldsOf(space), (field) => {
    const ofKeys = privatePermissionsOf(space.unique.filter((key) => key.includes(field)).flat());
    return [`${input}.${field.graphqlName}`, { requires: [...newValuePermissionsOf(field), ...ofKeys] }];
  });

function defineUpdate(space: Space): string {
  const { one, type, code } = space.names;
  return `
extend type Mutation {
  ${text(`Changes one ${one}. Fails with ${code}_NOT_FOUND if it does not exist, and with ${code}_CHANGED if it does not match \`expected\`.`, weaknessOf(space))}
  update${type}(input: Update${type}Input!): Update${type}Payload
}

"Must have at least one field to change."
input Update${type}Input {
  ${updateFields(space)}
  ${keyField}
}

"The values that the row must still have; otherwise nothing is changed. Omitted fields are not compared."
input Expected${type}Input {
  ${lines(changeableFieldsOf(space), expectedField)}
}

type Update${type}Payload {
  "The ${one} after the update."
  ${one}: ${type}!
  ${bookmarkField}
}`;
}

export const updateFields = (space: Space): string =>
  `id: ID! ${lines(changeableFieldsOf(space), changedField)} ${expectedIn(space, 'update')}`;

export const expectedIn = ({ names: { one, type, code } }: Space, noun: 'update' | 'removal'): string =>
  `"Fields of the ${one} as you read it. The ${noun} fails with ${code}_CHANGED if it has changed since." expected: Expected${type}Input`;

const changedField = (field: SpaceField): string =>
  `${text(
    limitsOf(field),
    'Unchanged if omitted.',
    field.isNullable ? 'Null removes the value.' : null,
  )} ${typed(field)}`;

const expectedField = (field: SpaceField): string =>
  `${text(field.isNullable ? 'Null requires that the field has no value.' : null)} ${typed(field)}`;
