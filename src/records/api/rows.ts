import { isDeepStrictEqual } from 'node:util';
import type { GraphQLResolveInfo } from 'graphql';
import type { RecordContext } from '../context.js';
import { InvalidStoredValueError } from '../model/errors.js';
import { parseId } from '../model/ids.js';
import { readOf, selectPermissionsOf } from '../model/permissions.js';
import { isSentAsStored, outputOf, Row } from '../model/row.js';
import { partsOf } from '../model/rule.js';
import { hasSerialIds, isId, type Space, type SpaceField } from '../model/space.js';
import { rowById } from '../query/read.js';
import type { MaskedRow } from '../store/masks.js';
import { fieldTypeOf } from '../values/field-types.js';
import { historyOf, membersOf, type Feature, type Member } from './feature.js';
import { readOptions, rootModeOf, startReading, type ReadArgs } from './read-options.js';
import { lines, text, typed, weaknessesOf } from './sdl.js';

export const semanticNonNull = /* GraphQL */ `
  "The field is null only if the response has an error for it. Unlike with \`!\`, its parent then stays."
  directive @semanticNonNull(levels: [Int!]! = [0]) on FIELD_DEFINITION
`;

/** The fields of `Employee`, and `employee(id)`. The type exists already, without fields: see model/row.ts. */
export const rows: Feature = (space) => {
  const { one, type } = space.names;
  const fields = space.fields.filter((field) => !isId(field));
  const needsDirective = space.referrers.length > 0 || space.fields.some(({ values }) => values !== null);
  return {
    shared: { readOptions, ...(needsDirective && { semanticNonNull }) },
    types: space.fields.map((field) => fieldTypeOf(field).scalar),
    typeDefs: `
extend type ${type} {
  ${text(space.fields.find(isId)?.description ?? describeId(space))}
  id: ID!
  ${lines(fields, outputField)}
}

extend type Query {
  ${text(`Returns the ${one} with this id, or null.`, ...weaknessesOf(space))}
  ${one}(id: ID!, read: ReadOptions): ${type}
}`,
    members: {
      [`${type}.id`]: { resolve: ({ id }: Row) => id },
      ...membersOf(space.fields, (field) => [
        `${type}.${field.graphqlName}`,
        {
          requires: selectPermissionsOf(field),
          ...whereShown(space, field, readerOf(field)),
          ...historyOf(field),
        },
      ]),
      [`Query.${one}`]: {
        requires: [readOf(space.name)],
        resolve: (_source, args: ReadArgs & { id: string }, context: RecordContext, info) =>
          context.store.read(
            rowById(space, parseId(space, args.id, 'id'), startReading(args, context, info)),
          ),
      },
    },
  };
};

type RowResolver = (
  row: MaskedRow,
  args: unknown,
  context: RecordContext,
  info: GraphQLResolveInfo,
) => unknown;

/** Makes a member null, without an error, in the rows in which the rule of a field hides it. */
export function whereShown(space: Space, field: SpaceField, resolve: RowResolver): Member {
  const rule = space.rules.get(field.readRule ?? '');
  if (rule === undefined) return { resolve };
  const resolveIfShown: RowResolver = (row, args, context, info) => {
    const ifShown = (revealed: MaskedRow) =>
      Row.hides(revealed, field) ? null : resolve(revealed, args, context, info);
    const revealed = context.store.reveal(space, row, { fields: [field], mode: rootModeOf(context, info) });
    return revealed instanceof Promise ? revealed.then(ifShown) : ifShown(revealed);
  };
  return {
    resolve: resolveIfShown,
    cost: { work: partsOf(rule).filter(({ kind }) => kind === 'relation').length },
  };
}

/** With `read`, the execution needs no resolver call for each row. */
function readerOf(field: SpaceField): (row: Row) => unknown {
  if (!isSentAsStored(field)) return (row) => outputOf(row, field);
  if (field.defaultsToNow) return (row) => Row.read(row, field) ?? outputOf(row, field);
  const readStored = Row.readerOf(field);
  // A version in the history can be from before a change of the type. The node then sends `{}`. `read` must not throw.
  const read = (row: Row): unknown => {
    const value = readStored(row);
    const isUnfit = typeof value === 'object' && value !== null && isDeepStrictEqual(value, {});
    return isUnfit ? new InvalidStoredValueError(field) : value;
  };
  return Object.assign(read, { read });
}

function outputField(field: SpaceField): string {
  const { permission, description } = field;
  // A value that does not fit must fail only its field.
  const isNullable = field.isNullable || (field.isExisting && !field.isKey);
  // So must one that an enum has dropped, or that only a newer gateway knows.
  const nonNull = field.values === null ? '!' : ' @semanticNonNull';
  if (field.readRule !== null)
    return `${text(description, 'Null in the rows in which a rule hides it.')} ${typed(field)}`;
  if (permission === null) return `${text(description)} ${typed(field)}${isNullable ? '' : nonNull}`;
  return `${text(description, `Requires the permission ${permission}. Without it, the field is null and the response has an error.`)} ${typed(field)}`;
}

function describeId(space: Space): string {
  if (hasSerialIds(space)) return 'An integer from 1 to 9007199254740991, as a string.';
  const form = space.key.map(({ graphqlName }) => graphqlName).join(':');
  const escapes = space.key.length > 1 ? ' In each part, "%" is written as %25 and ":" as %3A.' : '';
  return `The primary key \`${form}\`, as a string.${escapes}`;
}
