import { memoize } from '../../../base/memoize.js';
import { listCompositeKeyFields } from '../../model/conditional-keys.js';
import { describeFieldConstraints } from '../../model/constraint-texts.js';
import { isTakenFromParent } from '../../model/constraints.js';
import { startsAtNow } from '../../model/initial-values.js';
import { listDeclaredFieldPermissions, listPermissionsToReveal } from '../../model/permissions.js';
import {
  canBeGenerated,
  listInputFields,
  isRequired,
  type Space,
  type SpaceField,
} from '../../model/space.js';
import { parseNewRow, parseNewRows } from '../../query/inputs.js';
import type { SpaceFeature } from '../feature.js';
import { defineNamedMutation, describeInputLimits, type MutationSpec } from './mutation.js';
import { printLines, printDescription, printNameAndType } from '../sdl.js';

/** Adds the mutations that insert rows into a space, such as `addEmployee` and `addEmployees`. */
export const addRowFeature: SpaceFeature = (space, api) => {
  if (!space.hasMutations) return [];
  const { one, many, type, types, code, supportTypes } = space.names;

  const single: MutationSpec = {
    name: `add${type}`,
    descriptions: {
      mutation: `Adds one ${one}. Fails with ${code}_EXISTS if the id or a unique value is taken.`,
      rows: `The new ${one}, as stored.`,
    },
    parse: (input) => [parseNewRow(space, input, 'input')],
    ...buildNewRowSpec(space),
  };
  const bulk: MutationSpec = {
    name: `add${types}`,
    descriptions: {
      mutation: `Adds ${many} in one transaction. Fails with ${code}_EXISTS if an id or a unique value is taken.`,
      rows: `The new ${many}, as stored, in the order of the input.`,
    },
    bulk: {
      itemType: supportTypes.newInput,
      description: '1 to 100 items. If one item fails, nothing is added.',
    },
    parse: (input) => parseNewRows(space, input[many], `input.${many}`),
    ...buildNewRowSpec(space),
  };
  const singleNames = { inputType: supportTypes.addInput, payloadType: supportTypes.addPayload };
  const bulkNames = { inputType: supportTypes.addManyInput, payloadType: supportTypes.addManyPayload };
  return [
    ...defineNamedMutation(space, { ...single, ...singleNames }, api),
    ...defineNamedMutation(space, { ...bulk, ...bulkNames }, api),
  ];
};

/** Returns the input fields and permissions that all mutations which take a new row have in common. */
export const buildNewRowSpec = memoize((space: Space) => ({
  kind: 'add' as const,
  printFields: () => printLines(listInputFields(space), (field) => printNewRowField(space, field)),
  // An error such as EMPLOYEE_EXISTS reveals the values of a whole unique key, even of fields that the input omits.
  requires: listPermissionsToReveal(listCompositeKeyFields(space).flat()),
  listFieldPermissions: listNewValuePermissions,
}));

/**
 * Returns the permissions to give a value for a field. If the field is unique, the client must be allowed to read it, because
 * the rejection of a duplicate reveals that another row has the value.
 */
export function listNewValuePermissions(field: SpaceField): readonly string[] {
  if (field.isUnique) return listPermissionsToReveal([field]);
  // An "existing" space belongs to another program. Any of its fields can have a unique index that config.yaml does not declare.
  if (field.isExisting) return listDeclaredFieldPermissions([field]);
  return [];
}

/** Prints the definition of a field in the input of a new row. */
export function printNewRowField(space: Space, field: SpaceField, parentReference?: SpaceField): string {
  const isInherited = isTakenFromParent(space, field, parentReference);
  const description = printDescription(
    canBeGenerated(space, field) ? describeGeneratedId(field) : describeInputLimits(field),
    ...describeFieldConstraints(space, field),
    field.preset === null ? null : `The default is the claim \`${field.preset}\` of the token.`,
    startsAtNow(field) ? "The default is the current time, by the leader's clock." : null,
    field.initial === null ? null : 'Gets its default if omitted. Null is stored as null.',
    isInherited ? 'The default is the value of the parent.' : null,
  );
  const nonNullMarker = isRequired(space, field) && !isInherited ? '!' : '';
  return `${description} ${printNameAndType(field)}${nonNullMarker}`;
}

function describeGeneratedId({ isSerial, type }: SpaceField): string {
  if (isSerial) return 'An unused id from 1 to 9007199254740991. Generated if omitted.';
  return type === 'uuid' ? 'Generated if omitted.' : 'Can be omitted if the primary index has a sequence.';
}
