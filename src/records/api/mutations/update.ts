import { inSomeRows, privatePermissionsOf } from '../../model/permissions.js';
import {
  changeableFieldsOf,
  comparableFieldsOf,
  incrementableFieldsOf,
  type Space,
  type SpaceField,
} from '../../model/space.js';
import { parseUpdate } from '../../query/inputs.js';
import { newValuePermissionsOf } from './add.js';
import { historyOf, membersOf, type Addition, type Feature } from '../feature.js';
import { defineMutation, limitsOf, manyOf, withFixedNames, type Mutation } from './mutation.js';
import { lines, text, typed } from '../sdl.js';

/** A space whose fields are all in its key has nothing to update. */
export const canUpdate = (space: Space): boolean =>
  space.hasMutations && changeableFieldsOf(space).length > 0;

/** `updateEmployee`, and the input `expected`. */
export const update: Feature = (space, api) =>
  canUpdate(space)
    ? [defineMutation(space, updateOf(space), withFixedNames(api)), defineExpected(space)]
    : [];

/** `updateEmployees`, and the input `increment` of both. */
export const updateMany: Feature = (space, api) => {
  if (!canUpdate(space)) return [];
  const many = { ...updateOf(space), ...manyOf(space, 'update', parseUpdate) };
  if (incrementableFieldsOf(space).length === 0) return defineMutation(space, many, api);
  const type = api.names.allocate(`Increment${space.names.type}Input`);
  const field = `"Adds to the stored values. Fails with ${space.names.code}_OUT_OF_RANGE if a field cannot have its sum." ${space.incrementName}: ${type}`;
  return [
    defineMutation(space, { ...many, fields: `${many.fields} ${field}` }, api),
    defineIncrement(space, type),
    { typeDefs: `extend input Update${space.names.type}Input { ${field} }`, members: {} },
  ];
};

function defineIncrement(space: Space, type: string): Addition {
  const fields = incrementableFieldsOf(space);
  return {
    typeDefs: `"Amounts, which can be negative. A field without a value counts as 0." input ${type} { ${lines(fields, typed)} }`,
    // A refusal tells something about the stored value.
    members: membersOf(fields, (field) => [
      `${type}.${field.graphqlName}`,
      {
        requires: [
          ...privatePermissionsOf([field]),
          ...changePermissionsOf(space, field),
          ...inSomeRows(field.writeRule),
        ],
        ...historyOf(field),
      },
    ]),
  };
}

/** The error `_EXISTS` reveals all fields of a unique key. */
export const changePermissionsOf = (space: Space, field: SpaceField): readonly string[] => [
  ...newValuePermissionsOf(field),
  ...privatePermissionsOf(space.unique.filter((key) => key.includes(field)).flat()),
];

export function updateOf(space: Space): Mutation {
  const { one, type, code } = space.names;
  return {
    kind: 'update',
    name: `update${type}`,
    about: {
      field: `Changes one ${one}. Fails with ${code}_NOT_FOUND if it does not exist, and with ${code}_CHANGED if it does not match \`expected\`.`,
      input: 'Must have at least one field to change.',
      rows: `The ${one} after the update.`,
    },
    fields: `id: ID! ${lines(changeableFieldsOf(space), changedField)} ${expectedIn(space, 'update')}`,
    requiresFor: (field) => changePermissionsOf(space, field),
    parse: (input) => [parseUpdate(space, input, 'input')],
  };
}

function defineExpected(space: Space): Addition {
  const [input, fields] = [`Expected${space.names.type}Input`, comparableFieldsOf(space)];
  return {
    typeDefs: `
"The values that the row must still have; otherwise nothing is changed. Omitted fields are not compared."
input ${input} { ${lines(fields, expectedField)} }`,
    members: membersOf(fields, (field) => {
      const requires = privatePermissionsOf([field]);
      return [
        `${input}.${field.graphqlName}`,
        { requires, nullRequires: field.isNullable ? requires : [], ...historyOf(field) },
      ];
    }),
  };
}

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
