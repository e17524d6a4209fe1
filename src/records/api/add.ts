import { privatePermissionsOf } from '../model/permissions.js';
import {
  canBeGenerated,
  changeableFieldsOf,
  inputFieldsOf,
  isRequired,
  type Space,
  type SpaceField,
} from '../model/space.js';
import { parseNewRow, parseNewRows } from '../query/inputs.js';
import { maxSteps } from '../query/write.js';
import { fixed, membersOf, nothing, type Feature } from './feature.js';
import { bookmarkField, keyField, limitsOf, mutationOf, oneShardIn, weaknessOf } from './mutation.js';
import { lines, text, typed } from './sdl.js';

/** `addEmployee` and `addEmployees`. */
export const add: Feature = (space) => {
  if (space.isReadOnly) return nothing;
  const { many, type, types } = space.names;
  // The error `_EXISTS` reveals all fields of a unique key, also those that the input omits.
  const requires = privatePermissionsOf(space.unique.flat());
  const valuesIn = (input: string) =>
    membersOf(changeableFieldsOf(space), (field) => [
      `${input}.${field.graphqlName}`,
      { requires: newValuePermissionsOf(field) },
    ]);
  return {
    typeDefs: defineAdd(space),
    members: {
      [`Mutation.add${type}`]: mutationOf(space, {
        kind: 'row',
        requires,
        parse: (input) => [parseNewRow(space, input, 'input')],
      }),
      [`Mutation.add${types}`]: mutationOf(space, {
        kind: 'list',
        requires,
        parse: (input) => parseNewRows(space, input[many], `input.${many}`),
      }),
      [`Add${types}Payload.${many}`]: { cost: { items: fixed(maxSteps) } },
      ...valuesIn(`Add${type}Input`),
      ...valuesIn(`New${type}Input`),
    },
  };
};

/** A refusal reveals that a unique value is taken. An existing space can have a unique index that is not declared. */
export const newValuePermissionsOf = (field: SpaceField): readonly string[] =>
  field.isUnique || field.isExisting ? privatePermissionsOf([field]) : [];

function defineAdd(space: Space): string {
  const { one, many, type, types, code } = space.names;
  const newFields = lines(inputFieldsOf(space), (field) => newField(space, field));
  return `
extend type Mutation {
  ${text(`Adds one ${one}. Fails with ${code}_EXISTS if the id or a unique value is taken.`, weaknessOf(space))}
  add${type}(input: Add${type}Input!): Add${type}Payload
  ${text(`Adds ${many} in one transaction. Fails with ${code}_EXISTS if an id or a unique value is taken.`, oneShardIn(space), weaknessOf(space))}
  add${types}(input: Add${types}Input!): Add${types}Payload
}

input New${type}Input {
  ${newFields}
}

input Add${type}Input {
  ${newFields}
  ${keyField}
}

input Add${types}Input {
  "1 to 100 items. If one item fails, nothing is added."
  ${many}: [New${type}Input!]!
  ${keyField}
}

type Add${type}Payload {
  "The new ${one}, as stored."
  ${one}: ${type}!
  ${bookmarkField}
}

type Add${types}Payload {
  "The new ${many}, as stored, in the order of the input."
  ${many}: [${type}!]!
  ${bookmarkField}
}`;
}

function newField(space: Space, field: SpaceField): string {
  const description = canBeGenerated(space, field) ? generationOf(field) : limitsOf(field);
  return `${text(description)} ${typed(field)}${isRequired(space, field) ? '!' : ''}`;
}

function generationOf({ isSerial, type }: SpaceField): string {
  if (isSerial) return 'An unused id from 1 to 9007199254740991. Generated if omitted.';
  return type === 'uuid' ? 'Generated if omitted.' : 'Can be omitted if the primary index has a sequence.';
}
