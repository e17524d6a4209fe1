import {
  getNamedType,
  isEnumType,
  isInputObjectType,
  type GraphQLField,
  type GraphQLNamedType,
} from 'graphql';
import { GraphQLHttpError } from '../../graphql/errors/http-error.js';
import { findRootField } from '../../records/api/client-view.js';
import { listInputFields, type NonEmptyFields, type SpaceField } from '../../records/model/space.js';
import { listUpsertKeys } from '../../records/query/upserts.js';
import type { FileRow } from '../read/row-file.js';
import type { FileJob } from '../file-job.js';
import { formatKeyNames, type ImportOptions } from './options.js';

/** The fields that the caller of an import lacks the permission to write. */
export interface ForbiddenFields {
  /** The fields that the caller may not set to a value. */
  readonly forValues: readonly SpaceField[];
  /** The fields that the caller may not set to null. */
  readonly forNulls: readonly SpaceField[];
}

/** Returns the fields whose value in this row the caller may not write. */
export const findForbiddenFields = (
  { values, keptFields = [] }: FileRow,
  { forValues, forNulls }: ForbiddenFields,
): readonly SpaceField[] => [
  ...forValues.filter((field) => values[field.index] != null && !keptFields.includes(field)),
  ...forNulls.filter(({ index }) => values[index] === null),
];

/**
 * Returns the GraphQL mutation to which an import amounts, such as `addEmployee` or `upsertEmployee`.
 * @throws GraphQLHttpError with the code FORBIDDEN, if the space has no such mutation
 */
export function findImportMutation(
  { space, schema }: FileJob,
  options: ImportOptions,
): GraphQLField<unknown, unknown> {
  const verb = options.upsertKey === null ? 'add' : 'upsert';
  const mutation = findRootField(schema.getMutationType(), `${verb}${space.names.type}`);
  if (mutation !== undefined) return mutation;

  const setting = space.isReadOnly
    ? 'read_only: true; to close it only to clients, declare mutations: false instead'
    : 'mutations: false; only the command import can load it';
  const message = `${space.name} does not allow imports, because it has ${setting}`;
  throw new GraphQLHttpError(message, { code: 'FORBIDDEN' }, { status: 403, headers: {} });
}

/**
 * Requires the permissions of the equivalent GraphQL mutation, such as `addEmployee` or `upsertEmployee`. Returns the input fields
 * of that mutation that the caller may not use, so that each row can be checked against them.
 * @throws GraphQLHttpError with the code FORBIDDEN
 */
export function authorizeImport(
  job: FileJob,
  options: ImportOptions,
  { isByOperator }: { readonly isByOperator: boolean },
): ForbiddenFields {
  const { space } = job;
  // `mutations: false` closes a space only to clients.
  if (isByOperator && !space.hasMutations && !space.isReadOnly) return { forValues: [], forNulls: [] };

  const mutation = findImportMutation(job, options);
  const inputType = getNamedType(mutation.args[0]?.type);
  if (inputType === undefined) throw new Error(`${mutation.name} has no input`);

  job.require(`Mutation.${mutation.name}`);
  if (options.upsertKey !== null) requireKeyPermission(job, inputType, options.upsertKey);

  const maySetValue = (field: SpaceField) => job.allows(`${inputType.name}.${field.graphqlName}`);
  const maySetNull = (field: SpaceField) => job.allows(`${inputType.name}.${field.graphqlName}: null`);
  const fields = listInputFields(space);
  return {
    forValues: fields.filter((field) => !maySetValue(field)),
    forNulls: fields.filter((field) => field.isNullable && !maySetNull(field)),
  };
}

/** Requires the permission to find rows by this key. The upsert mutation selects its key by an enum value, which carries that permission. */
function requireKeyPermission(job: FileJob, inputType: GraphQLNamedType, key: NonEmptyFields): void {
  // The enum is the type of the first input field.
  const inputFields = isInputObjectType(inputType) ? Object.values(inputType.getFields()) : [];
  const keyEnum = getNamedType(inputFields[0]?.type);
  const enumValues = isEnumType(keyEnum) ? keyEnum.getValues() : [];

  // Without its deprecated aliases, the enum has one value for each key, in the order of the keys.
  const currentValues = enumValues.filter(({ deprecationReason }) => deprecationReason == null);
  const keyNames = formatKeyNames(key);
  const keyIndex = listUpsertKeys(job.space).map(formatKeyNames).indexOf(keyNames);
  const enumValue = currentValues[keyIndex];
  if (enumValue === undefined) throw new TypeError(`${inputType.name} has no value for the key ${keyNames}`);

  job.require(`${keyEnum?.name}.${enumValue.name}`);
}
