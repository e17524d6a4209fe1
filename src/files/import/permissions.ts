import { getNamedType } from 'graphql';
import { GraphQLHttpError } from '../../graphql/errors/http-error.js';
import { inputFieldsOf, type SpaceField } from '../../records/model/space.js';
import type { FileRow } from '../read/row-file.js';
import type { Transfer } from '../transfer.js';
import type { ImportOptions } from './options.js';

/** Returns a field whose value in this row the caller may not write. */
export type FindForbidden = (row: FileRow) => SpaceField | undefined;

/**
 * An import needs the permissions of `addEmployee` or `upsertEmployee`, and those of the input fields that the file has values for.
 * @throws GraphQLHttpError with the code FORBIDDEN
 */
export function authorizeImport(transfer: Transfer, { by }: ImportOptions): FindForbidden {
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
  // The check tells whether a row has these values, also those of presets and defaults.
  for (const field of by ?? []) transfer.require(`${input.name}.${field.graphqlName}`);
  const denied = (suffix: string) =>
    inputFieldsOf(space).filter((field) => !transfer.allows(`${input.name}.${field.graphqlName}${suffix}`));
  const [forValues, forNulls] = [denied(''), denied(': null').filter(({ isNullable }) => isNullable)];
  return ({ values }) =>
    forValues.find(({ index }) => values[index] != null) ??
    forNulls.find(({ index }) => values[index] === null);
}
