import { getNamedType, isEnumType, isInputObjectType, type GraphQLNamedType } from 'graphql';
import { GraphQLHttpError } from '../../graphql/errors/http-error.js';
import { inputFieldsOf, type Fields, type SpaceField } from '../../records/model/space.js';
import { upsertKeysOf } from '../../records/query/upserts.js';
import type { FileRow } from '../read/row-file.js';
import type { Transfer } from '../file-job.js';
import { namesOf, type ImportOptions } from './options.js';

/** The fields that the input of the mutation refuses for this caller. */
export interface ForbiddenFields {
  readonly forValues: readonly SpaceField[];
  readonly forNulls: readonly SpaceField[];
}

/** The fields whose value in this row the caller may not write. */
export const findForbidden = (
  { values }: FileRow,
  { forValues, forNulls }: ForbiddenFields,
): readonly SpaceField[] => [
  ...forValues.filter(({ index }) => values[index] != null),
  ...forNulls.filter(({ index }) => values[index] === null),
];

/**
 * An import needs the permissions of `addEmployee` or `upsertEmployee`, and those of the input fields that the file has values for.
 * @throws GraphQLHttpError with the code FORBIDDEN
 */
export function authorizeImport(transfer: Transfer, { by }: ImportOptions): ForbiddenFields {
  const { space, schema } = transfer;
  const wantedName = `${by === null ? 'add' : 'upsert'}${space.names.type}`;
  const mutation = Object.values(schema.getMutationType()?.getFields() ?? {}).find(
    ({ extensions }) => extensions.wantedName === wantedName,
  );
  const input = getNamedType(mutation?.args[0]?.type);
  if (mutation === undefined || input === undefined) {
    const message = `${space.name} takes no import: it has ${space.isReadOnly ? 'read_only: true' : 'mutations: false'}`;
    throw new GraphQLHttpError(message, { code: 'FORBIDDEN' }, { status: 403, headers: {} });
  }
  transfer.require(`Mutation.${mutation.name}`);
  if (by !== null) requireKey(transfer, input, by);
  const denied = (suffix: string) =>
    inputFieldsOf(space).filter((field) => !transfer.allows(`${input.name}.${field.graphqlName}${suffix}`));
  return { forValues: denied(''), forNulls: denied(': null').filter(({ isNullable }) => isNullable) };
}

/** Requires the value of the enum by which the mutation names the key. That input field comes first, and the enum has the order of the keys. */
function requireKey(transfer: Transfer, input: GraphQLNamedType, by: Fields): void {
  const [field] = isInputObjectType(input) ? Object.values(input.getFields()) : [];
  const keyType = getNamedType(field?.type);
  const names = isEnumType(keyType)
    ? keyType.getValues().filter((each) => each.deprecationReason == null)
    : [];
  const name = names[upsertKeysOf(transfer.space).map(namesOf).indexOf(namesOf(by))]?.name;
  if (name === undefined) throw new TypeError(`${input.name} has no value for the key ${namesOf(by)}`);
  transfer.require(`${keyType?.name}.${name}`);
}
