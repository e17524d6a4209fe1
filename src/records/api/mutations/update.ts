import { memoize } from '../../../base/memoize.js';
import { listCompositeKeyFields } from '../../model/conditional-keys.js';
import { describeFieldConstraints } from '../../model/constraint-texts.js';
import { listConstraintPermissions } from '../../model/constraints.js';
import { toSomeRowsPermissions, listPermissionsToReveal } from '../../model/permissions.js';
import {
  listChangeableFields,
  listComparableFields,
  listIncrementableFields,
  type Space,
  type SpaceField,
} from '../../model/space.js';
import { parseUpdate } from '../../query/inputs.js';
import { listFieldRulePaths } from '../../query/write.js';
import { listNewValuePermissions } from './add.js';
import {
  buildFieldDeprecation,
  buildSchemaMembers,
  type GeneratedType,
  type SpaceFeature,
} from '../feature.js';
import {
  defineMutation,
  defineNamedMutation,
  describeInputLimits,
  buildBulkSpec,
  type MutationSpec,
} from './mutation.js';
import { printLines, printDescription, printNameAndType } from '../sdl.js';

/** True if a space has update mutations. A space whose fields are all in its key has nothing to update. */
export const hasUpdateMutation = (space: Space): boolean =>
  space.hasMutations && listChangeableFields(space).length > 0;

/** Adds a mutation such as `updateEmployee`, and the input type of `expected`, for optimistic locking. */
export const updateRowFeature: SpaceFeature = (space, api) => {
  if (!hasUpdateMutation(space)) return [];
  const { updateInput, updatePayload } = space.names.supportTypes;
  const spec = { ...buildUpdateSpec(space), inputType: updateInput, payloadType: updatePayload };
  return [...defineNamedMutation(space, spec, api), defineExpectedInput(space)];
};

/** Adds a bulk mutation such as `updateEmployees`, and the input field `increment` of both update mutations. */
export const updateManyFeature: SpaceFeature = (space, api) => {
  if (!hasUpdateMutation(space)) return [];
  const bulkSpec = { ...buildUpdateSpec(space), ...buildBulkSpec(space, 'update', parseUpdate) };
  if (listIncrementableFields(space).length === 0) return defineMutation(space, bulkSpec, api);

  const { type, code, supportTypes } = space.names;
  const incrementType = api.names.allocate(`Increment${type}Input`);
  const incrementField = `"Adds to the stored values. Fails with ${code}_OUT_OF_RANGE if a result is outside the limits of its field." ${space.incrementName}: ${incrementType}`;
  const printFields = () => `${bulkSpec.printFields()} ${incrementField}`;
  return [
    ...defineMutation(space, { ...bulkSpec, printFields }, api),
    defineIncrementInput(space, incrementType),
    {
      typeName: supportTypes.updateInput,
      isInput: true,
      names: [space.incrementName],
      generate: () => ({ definitions: incrementField }),
    },
  ];
};

function defineIncrementInput(space: Space, name: string): GeneratedType {
  function generate() {
    const fields = listIncrementableFields(space);
    const members = buildSchemaMembers(fields, (field) => {
      // An out-of-range error reveals something about the stored value, so the client must also be allowed to read the field.
      const requires = [
        ...listPermissionsToReveal([field]),
        ...listChangePermissions(space, field),
        ...listConstraintPermissions(space, field, 'stored'),
        ...listFieldRulePaths(field, 'update').flatMap(toSomeRowsPermissions),
      ];
      return [field.graphqlName, { requires, ...buildFieldDeprecation(field) }];
    });
    return { definitions: printLines(fields, printNameAndType), members };
  }
  const description = 'The amounts to add, which can be negative. A stored null counts as 0.';
  return { keyword: 'input', name, description, generate };
}

/**
 * Returns the permissions to change a field. The client must be allowed to read each unique key that contains the field, because
 * the rejection of a duplicate reveals the values of that key.
 */
export function listChangePermissions(space: Space, field: SpaceField): readonly string[] {
  const uniqueKeys = listCompositeKeyFields(space).filter((key) => key.includes(field));
  return [...listNewValuePermissions(field), ...listPermissionsToReveal(uniqueKeys.flat())];
}

/** Returns the specification of the mutation that updates one row. */
export const buildUpdateSpec = memoize((space: Space): MutationSpec => {
  const { one, type, code } = space.names;
  return {
    kind: 'update',
    name: `update${type}`,
    descriptions: {
      mutation: `Changes one ${one}. Fails with ${code}_NOT_FOUND if it does not exist, and with ${code}_CHANGED if it does not match \`expected\`.`,
      input: 'Must have at least one field to change.',
      rows: `The ${one} after the update.`,
    },
    printFields: () =>
      `id: ID! ${printLines(listChangeableFields(space), (field) => printChangeableField(space, field))} ${printExpectedField(space, 'update')}`,
    listFieldPermissions: (field) => listChangePermissions(space, field),
    parse: (input) => [parseUpdate(space, input, 'input')],
  };
});

function defineExpectedInput(space: Space): GeneratedType {
  function generate() {
    const fields = listComparableFields(space);
    const members = buildSchemaMembers(fields, (field) => {
      // A comparison reveals the stored value. For a nullable field, so does a comparison with null.
      const requires = listPermissionsToReveal([field]);
      const nullRequires = field.isNullable ? requires : [];
      return [field.graphqlName, { requires, nullRequires, ...buildFieldDeprecation(field) }];
    });
    return { definitions: printLines(fields, printComparableField), members };
  }
  const description =
    'For optimistic locking: the values that the row must still have. If a value differs, nothing is changed. Omitted fields are not compared.';
  return { keyword: 'input', name: space.names.supportTypes.expectedInput, description, generate };
}

/** Prints the input field `expected` of an update or a removal. */
export const printExpectedField = (
  { names: { one, code, supportTypes } }: Space,
  noun: 'update' | 'removal',
): string =>
  `"For optimistic locking: the values that you last read. The ${noun} fails with ${code}_CHANGED if the ${one} no longer has these values." expected: ${supportTypes.expectedInput}`;

function printChangeableField(space: Space, field: SpaceField): string {
  const nullNote = field.isNullable ? 'Null removes the value.' : null;
  const description = printDescription(
    describeInputLimits(field),
    ...describeFieldConstraints(space, field),
    'Unchanged if omitted.',
    nullNote,
  );
  return `${description} ${printNameAndType(field)}`;
}

function printComparableField(field: SpaceField): string {
  const nullNote = field.isNullable ? 'Null requires that the field has no value.' : null;
  return `${printDescription(nullNote)} ${printNameAndType(field)}`;
}
