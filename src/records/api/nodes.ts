import { GraphQLError } from 'graphql';
import { BadInputError } from '../../base/errors.js';
import type { RecordContext } from '../context.js';
import { parseId } from '../model/ids.js';
import { toReadPermission } from '../model/permissions.js';
import type { Row } from '../model/row.js';
import type { Space } from '../model/space.js';
import { leaderMode } from '../query/read-mode.js';
import { createRowRead } from '../query/read.js';
import type { MaskedRow } from '../store/masks.js';
import { buildSchemaMembers, type SchemaFeature } from './feature.js';
import { printLines } from './sdl.js';

/** Splits a global id such as `Employee:42` into the type name and the id of the row. */
const globalIdPattern = /^(\w+):(.*)$/s;

/**
 * Adds the interface `Node`, the field `nodeId` and the query `node`, with which Relay can fetch a row of any space:
 * https://graphql.org/learn/global-object-identification/
 */
export const relayNodeFeature: SchemaFeature = function* ({ spaces, names }) {
  const rowTypes = spaces.map((space) => space.names.type);
  const interfaceName = names.allocate('Node');
  const queryName = names.allocate('node', { needs: (name) => [`Query.${name}`] });
  const idField = names.allocate('nodeId', { needs: (name) => rowTypes.map((type) => `${type}.${name}`) });

  const idDefinition = `"A global id, which is unique across all types. Pass it to \`${queryName}\`." ${idField}: ID!`;
  const idResolvers = buildSchemaMembers(spaces, ({ key, names: { type } }) => [
    `${type}.${idField}`,
    { usesFields: key, resolve: ({ id }: Row) => `${type}:${id}` },
  ]);
  const readRow = createAnyRowReader(spaces, `Query.${queryName}`);

  yield [
    {
      typeDefs: `
"A row of any space."
interface ${interfaceName} { ${idDefinition} }
${printLines(rowTypes, (type) => `extend type ${type} implements ${interfaceName} { ${idDefinition} }`)}
extend type Query {
  "Returns the row with this \`${idField}\`, or null. Requires the permission to read its space."
  ${queryName}(${idField}: ID!): ${interfaceName}
}`,
      members: {
        ...idResolvers,
        [`Query.${queryName}`]: {
          requires: [],
          resolve(_source, args: Readonly<Record<string, string>>, context: RecordContext) {
            const [, typeName, id] = globalIdPattern.exec(args[idField] ?? '') ?? [];
            const pendingRow = readRow({ typeName, id, path: idField }, context);
            if (pendingRow === null) throw new BadInputError(idField, `must be the ${idField} of a row`);
            return pendingRow;
          },
        },
      },
    },
  ];
};

/** The type and id of a row as a client has sent them, not validated yet. */
interface TypedRowId {
  readonly typeName: unknown;
  readonly id: string | undefined;
  /** The path of the id in the arguments, for error messages. */
  readonly path: string;
}

/**
 * Creates the reader for a field that returns rows of any type. `coordinate` names that field, such as `Query.node`.
 * The type is known only during execution, so the reader itself checks the permission, and throws FORBIDDEN.
 *
 * The reader returns null at once for an unknown type or a missing id, and throws BadInputError for a malformed id.
 * Otherwise it returns a promise, which resolves to null if the row does not exist.
 */
export function createAnyRowReader(
  spaces: readonly Space[],
  coordinate: string,
): (reference: TypedRowId, context: RecordContext) => Promise<MaskedRow | null> | null {
  const spacesByType = new Map<unknown, Space>(spaces.map((space) => [space.names.type, space]));
  return ({ typeName, id, path }, { identity, store }) => {
    const space = spacesByType.get(typeName);
    if (space === undefined || id === undefined) return null;

    const permission = toReadPermission(space.name);
    if (!identity.permissions.has(permission)) {
      const extensions = { code: 'FORBIDDEN', coordinate, permission };
      const message = `${coordinate} needs the permission ${permission} for the type ${space.names.type}`;
      throw new GraphQLError(message, { extensions });
    }
    return store.read(createRowRead(space, parseId(space, id, path), leaderMode));
  };
}
