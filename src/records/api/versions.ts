import { InvalidStoredValueError } from '../model/errors.js';
import { findValueOfFormerType, readFormerValue } from '../model/logged-values.js';
import { listGraphqlNames } from '../model/names.js';
import { Row } from '../model/row.js';
import { findSpace, isId, type Space, type SpaceField } from '../model/space.js';
import { listRelationKeys } from '../query/filter-keys.js';
import { toEnumMemberName } from '../values/enum-type.js';
import { getFieldType } from '../values/field-types.js';
import { buildSchemaMembers, type SchemaAddition } from './feature.js';
import { guardWithReadRule } from './rows.js';
import { printDescription, printLines, printNameAndType } from './sdl.js';
import { readSentValue } from './sent-values.js';

/*
 * A past version of a row was valid under the declaration of its time, so its type cannot promise what the row type promises today. A
 * release can have required a field that the version lacks, or dropped the version's value from an enum.
 */

/** Defines a type such as `EmployeeVersion`. It has all fields of the row type, but its stored fields are nullable, and enums are strings. */
export function defineVersionType(
  space: Space,
  name: string,
  spaces: readonly Space[],
): readonly SchemaAddition[] {
  const { type, one } = space.names;
  const fields = space.fields.filter((field) => !isId(field));
  const generate = () => ({
    definitions: printLines(fields, printField),
    // The permissions and the former names stay those of the copied fields.
    members: buildSchemaMembers(fields, (field) => [
      field.graphqlName,
      guardWithReadRule(space, field, (row) => readValue(space, row, field)),
    ]),
  });
  return [
    {
      keyword: 'type',
      name,
      description: `A past version of one ${one}. A field is null if the version has no value, even if the field is required today.`,
      copiesFieldsOf: type,
      generate: () => ({ definitions: 'id: ID!' }),
    },
    { typeName: name, names: listGraphqlNames(fields), generate },
    defineNullableTargets(space, name, spaces),
  ];
}

/** The row to which a version refers can be gone, so these fields lose `@semanticNonNull`. They keep their resolvers. */
function defineNullableTargets(space: Space, typeName: string, spaces: readonly Space[]): SchemaAddition {
  const relations = listRelationKeys(space).filter(({ isList, hasMany }) => !isList && !hasMany);
  const generate = () => ({
    definitions: printLines(
      relations,
      ({ name, space: target }) => `${name}: ${findSpace(target, spaces).names.type}`,
    ),
  });
  return { typeName, names: relations.map(({ name }) => name), generate };
}

function printField(field: SpaceField): string {
  if (field.values === null) return `${printDescription(field.description)} ${printNameAndType(field)}`;
  const note = `A member of ${field.enumName}, or a stored string that this enum no longer has.`;
  return `${printDescription(field.description, note)} ${field.graphqlName}: String`;
}

/** @throws InvalidStoredValueError if the present type of the field cannot represent the value */
function readValue(space: Space, row: Row, field: SpaceField): unknown {
  if (findValueOfFormerType(row, field) !== undefined) throw createMisfitError(space, row, field);

  const value = Row.readOrDefault(row, field);
  if (value === null) return null;
  if (field.values !== null && typeof value === 'string')
    return field.values.includes(value) ? toEnumMemberName(value) : value;
  try {
    return readSentValue(row, field);
  } catch (error) {
    throw error instanceof InvalidStoredValueError ? createMisfitError(space, row, field) : error;
  }
}

/** The message has the value, which the client cannot get otherwise. The client has passed the permission and the rule of the field. */
function createMisfitError(space: Space, row: Row, field: SpaceField): InvalidStoredValueError {
  const id = String(row.id);
  const shown = describeValue(readFormerValue(row, field));
  const type = getFieldType(field).scalar.name;
  const problem = `was ${shown} in this version of the row ${id} of ${space.name}, which its type ${type} cannot represent`;
  return new InvalidStoredValueError(field, problem, { space: space.name, id });
}

/** A longer string is cut, because a page of the history can have hundreds of these errors. */
const maxShownLength = 200;

function describeValue(value: unknown): string {
  if (typeof value === 'string')
    return JSON.stringify(value.length > maxShownLength ? `${value.slice(0, maxShownLength)}…` : value);
  const isPrintable = typeof value === 'number' || typeof value === 'bigint' || typeof value === 'boolean';
  return isPrintable ? String(value) : 'of another type';
}
