import type { GraphQLResolveInfo } from 'graphql';
import type { RecordContext } from '../context.js';
import { InvalidStoredValueError } from '../model/errors.js';
import { parseId } from '../model/ids.js';
import { listGraphqlNames } from '../model/names.js';
import { toReadPermission, listPermissionsToSelect } from '../model/permissions.js';
import { findOverflowError, isSentAsStored, Row } from '../model/row.js';
import { flattenRule } from '../model/rule.js';
import { hasSerialIds, isId, type Space, type SpaceField } from '../model/space.js';
import type { MaskedRow } from '../store/masks.js';
import { getFieldType } from '../values/field-types.js';
import {
  buildFieldDeprecation,
  buildSchemaMembers,
  defineRootField,
  type GeneratedFields,
  type WrittenAddition,
  type SpaceFeature,
  type SchemaMember,
} from './feature.js';
import { readOptions, getRootReadMode, recordRootReadMode, type ReadArgs } from './read-options.js';
import { createRowByIdReader } from './row-by-id.js';
import { printLines, printDescription, printNameAndType, listReadCaveats } from './sdl.js';
import { findRowId, getUsualValueTest, readSentValueOfRow } from './sent-values.js';

export const semanticNonNull: WrittenAddition = {
  typeDefs: /* GraphQL */ `
    "The field is null only if the response has an error for it. Unlike with \`!\`, the null does not propagate to the parent."
    directive @semanticNonNull(levels: [Int!]! = [0]) on FIELD_DEFINITION
  `,
};

/**
 * Adds the fields of a row type such as `Employee`, and the query `employee(id)`, for a space. The type itself already exists, without
 * fields: see model/row.ts.
 */
export const rowsFeature: SpaceFeature = (space) => {
  const hasEnumField = space.fields.some(({ values }) => values !== null);
  // `@semanticNonNull` marks enum fields, and the relations (relations.ts) between this space and spaces that refer to it.
  const needsDirective = space.referrers.length > 0 || hasEnumField;
  return [
    readOptions,
    ...(needsDirective ? [semanticNonNull] : []),
    { types: space.fields.map((field) => getFieldType(field).scalar) },
    defineStoredFields(space),
    defineRowQuery(space),
  ];
};

function defineStoredFields(space: Space): GeneratedFields {
  // `id` is defined separately, because every row has an id, even without a declared field of that name.
  const fields = space.fields.filter((field) => !isId(field));
  const generate = () => ({
    definitions: `
      ${printDescription(space.fields.find(isId)?.description ?? describeId(space))}
      id: ID!
      ${printLines(fields, printOutputField)}`,
    members: {
      id: { usesFields: space.key, resolve: ({ id }: Row) => id },
      ...buildSchemaMembers(space.fields, (field) => [field.graphqlName, buildStoredMember(space, field)]),
    },
  });
  return { typeName: space.names.type, names: ['id', ...listGraphqlNames(fields)], generate };
}

const buildStoredMember = (space: Space, field: SpaceField): SchemaMember => ({
  requires: listPermissionsToSelect(field),
  usesFields: [field],
  ...guardWithReadRule(space, field, createFieldResolver(space, field)),
  ...buildFieldDeprecation(field),
});

function defineRowQuery(space: Space): GeneratedFields {
  const { one, type } = space.names;
  return defineRootField(space, { root: 'Query', name: one }, () => {
    const description = printDescription(
      `Returns the ${one} with this id, or null.`,
      ...listReadCaveats(space),
    );
    const readRow = createRowByIdReader(space);
    const member: SchemaMember = {
      requires: [toReadPermission(space.name)],
      resolve(_source, args: ReadArgs & { id: string }, context: RecordContext, info) {
        const id = parseId(space, args.id, 'id');
        const mode = recordRootReadMode(args, context, info);
        return readRow(context.store, { id, mode, info });
      },
    };
    return { definition: `${description} ${one}(id: ID!, read: ReadOptions): ${type}`, member };
  });
}

type RowResolver = (
  row: MaskedRow,
  args: unknown,
  context: RecordContext,
  info: GraphQLResolveInfo,
) => unknown;

/**
 * Wraps a resolver so that it returns null, without an error, for each row in which the field's row-level read rule
 * hides the value from the caller. Each relation that the rule follows adds to the cost.
 */
export function guardWithReadRule(space: Space, field: SpaceField, resolve: RowResolver): SchemaMember {
  const rule = field.readRule === null ? undefined : space.rules.get(field.readRule);
  if (rule === undefined) return { resolve };

  const guardedResolve: RowResolver = (row, args, context, info) => {
    const resolveUnlessHidden = (revealed: MaskedRow) =>
      Row.hides(revealed, field) ? null : resolve(revealed, args, context, info);
    // Evaluates the rule for this row. The result is a promise only if the database must be asked.
    const revealed = context.store.reveal(space, row, {
      fields: [field],
      mode: getRootReadMode(context, info),
    });
    return revealed instanceof Promise ? revealed.then(resolveUnlessHidden) : resolveUnlessHidden(revealed);
  };
  return {
    resolve: guardedResolve,
    cost: { work: flattenRule(rule).filter(({ kind }) => kind === 'relation').length },
  };
}

/**
 * Returns the error for a row without a value in a required field, or null for any other row. Nodes that start with a file that
 * requires the field cannot change such rows.
 */
function findMissingValue(row: Row, space: Space, field: SpaceField): InvalidStoredValueError | null {
  if (Row.readOrDefault(row, field) !== null) return null;
  const id = findRowId(space, row);
  if (id === null) return null;
  const problem = `is missing in the row ${id} of ${space.name}, but the field is required: set it there`;
  return new InvalidStoredValueError(field, problem, { space: space.name, id });
}

/** True if the schema promises a value in each row. */
function isAlwaysSent(field: SpaceField): boolean {
  const canBeWithheld = field.readRule !== null || field.permission !== null;
  return !canBeWithheld && printNonNullMarker(field) !== '';
}

/**
 * Returns the resolver of a stored field. If the value needs no conversion, the resolver also has the property `read`:
 * a fast path that the executor calls with only the row, and that returns errors instead of throwing them.
 */
function createFieldResolver(space: Space, field: SpaceField): (row: Row) => unknown {
  const needsValue = isAlwaysSent(field) && !field.defaultsToNow;
  if (!isSentAsStored(field)) {
    return (row) => {
      const isMissing = needsValue && Row.raw(row, field) === null;
      const error = isMissing ? findMissingValue(row, space, field) : null;
      return error ?? readSentValueOfRow(space, row, field);
    };
  }
  // A row that is older than a field has no value for it, and gets the field's default. `default: now` is no constant, so such a
  // row lacks a value until the leader fills it in. In that case, the error says "has no time yet".
  if (field.defaultsToNow) return (row) => readSentValueOfRow(space, row, field);

  const readStored = Row.readerOf(field);
  const isUsual = getUsualValueTest(field);
  const read = (row: Row): unknown => {
    const value = readStored(row);
    if (value === null) return needsValue ? findMissingValue(row, space, field) : null;
    if (isUsual(value)) return value;
    try {
      return findOverflowError(value) ?? readSentValueOfRow(space, row, field);
    } catch (error) {
      return error;
    }
  };
  return Object.assign(read, { read });
}

function printOutputField(field: SpaceField): string {
  const { permission, description } = field;
  const nullableField = printNameAndType(field);
  if (field.readRule !== null)
    return `${printDescription(description, 'Null in rows where a row-level rule hides this field.')} ${nullableField}`;
  if (permission !== null) {
    const note = `Requires the permission ${permission}. Without it, the field is null and the response has an error.`;
    return `${printDescription(description, note)} ${nullableField}`;
  }
  return `${printDescription(description)} ${nullableField}${printNonNullMarker(field)}`;
}

/**
 * Returns what follows the type of a field: `!`, `@semanticNonNull` or nothing. `!` is used only if the stored value is always
 * valid, because an error in a non-null field also nulls its row.
 */
function printNonNullMarker(field: SpaceField): string {
  // Another program owns an existing space, and can store values that do not fit the declared type.
  const canBeInvalid = field.isExisting && !field.isKey;
  if (field.isNullable || canBeInvalid) return '';

  // A row can have an enum value that was dropped, or that only a newer gateway knows.
  const isEnum = field.values !== null;
  return isEnum ? ' @semanticNonNull' : '!';
}

function describeId(space: Space): string {
  if (hasSerialIds(space)) return 'An integer from 1 to 9007199254740991, as a string.';
  const form = space.key.map(({ graphqlName }) => graphqlName).join(':');
  const escapes = space.key.length > 1 ? ' In each part, "%" is written as %25 and ":" as %3A.' : '';
  return `The primary key \`${form}\`, as a string.${escapes}`;
}
