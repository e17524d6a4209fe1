import { fieldPermissionsOf, privatePermissionsOf } from '../../model/permissions.js';
import { canBeGenerated, inputFieldsOf, isRequired, type Space, type SpaceField } from '../../model/space.js';
import { parseNewRow, parseNewRows } from '../../query/inputs.js';
import type { Feature } from '../feature.js';
import { defineMutation, limitsOf, withFixedNames } from './mutation.js';
import { lines, text, typed } from '../sdl.js';

/** `addEmployee` and `addEmployees`. */
export const add: Feature = (space, api) => {
  if (!space.hasMutations) return [];
  const { one, many, type, types, code } = space.names;
  return [
    defineMutation(
      space,
      {
        ...newRowsOf(space),
        name: `add${type}`,
        about: {
          field: `Adds one ${one}. Fails with ${code}_EXISTS if the id or a unique value is taken.`,
          rows: `The new ${one}, as stored.`,
        },
        parse: (input) => [parseNewRow(space, input, 'input')],
      },
      withFixedNames(api),
    ),
    defineMutation(
      space,
      {
        ...newRowsOf(space),
        name: `add${types}`,
        about: {
          field: `Adds ${many} in one transaction. Fails with ${code}_EXISTS if an id or a unique value is taken.`,
          rows: `The new ${many}, as stored, in the order of the input.`,
        },
        items: { type: `New${type}Input`, about: '1 to 100 items. If one item fails, nothing is added.' },
        parse: (input) => parseNewRows(space, input[many], `input.${many}`),
      },
      withFixedNames(api),
    ),
  ];
};

export const newRowsOf = (space: Space) => ({
  kind: 'add' as const,
  fields: lines(inputFieldsOf(space), (field) => newField(space, field)),
  // The error `_EXISTS` reveals all fields of a unique key, also those that the input omits.
  requires: privatePermissionsOf(space.unique.flat()),
  requiresFor: newValuePermissionsOf,
});

/** A refusal reveals that a unique value is taken. An existing space can have a unique index that is not declared. */
export const newValuePermissionsOf = (field: SpaceField): readonly string[] =>
  field.isUnique ? privatePermissionsOf([field]) : fieldPermissionsOf(field.isExisting ? [field] : []);

export function newField(space: Space, field: SpaceField): string {
  const description = canBeGenerated(space, field) ? generationOf(field) : limitsOf(field);
  const preset = field.preset === null ? null : `The default is the claim \`${field.preset}\` of the token.`;
  const now = field.defaultsToNow ? 'The default is now, by the clock of the leader.' : null;
  return `${text(description, preset, now)} ${typed(field)}${isRequired(space, field) ? '!' : ''}`;
}

function generationOf({ isSerial, type }: SpaceField): string {
  if (isSerial) return 'An unused id from 1 to 9007199254740991. Generated if omitted.';
  return type === 'uuid' ? 'Generated if omitted.' : 'Can be omitted if the primary index has a sequence.';
}
