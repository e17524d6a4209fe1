import { GraphQLError } from 'graphql';
import { BadInputError } from '../../base/errors.js';
import type { RecordContext } from '../context.js';
import { parseId } from '../model/ids.js';
import { readOf } from '../model/permissions.js';
import type { Row } from '../model/row.js';
import type { Space } from '../model/space.js';
import { leaderMode } from '../query/read-mode.js';
import { rowById } from '../query/read.js';
import type { MaskedRow } from '../store/masks.js';
import { membersOf, type SchemaFeature } from './feature.js';
import { lines } from './sdl.js';

/** `Node`, `nodeId` and `node`, for Relay: https://graphql.org/learn/global-object-identification/ */
export const nodes: SchemaFeature = ({ spaces, names }) => {
  const types = spaces.map((space) => space.names.type);
  const type = names.allocate('Node');
  const query = names.allocate('node', { needs: (name) => [`Query.${name}`] });
  const field = names.allocate('nodeId', { needs: (name) => types.map((each) => `${each}.${name}`) });
  const definition = `"Identifies the row among those of all types. Pass it to \`${query}\`." ${field}: ID!`;
  const readRow = createRowReader(spaces, `Query.${query}`);
  return {
    typeDefs: `
"A row of any space."
interface ${type} { ${definition} }
${lines(types, (each) => `extend type ${each} implements ${type} { ${definition} }`)}
extend type Query {
  "Returns the row with this \`${field}\`, or null. Requires the permission to read its space."
  ${query}(${field}: ID!): ${type}
}`,
    members: {
      ...membersOf(types, (each) => [`${each}.${field}`, { resolve: ({ id }: Row) => `${each}:${id}` }]),
      [`Query.${query}`]: {
        requires: [],
        resolve(_source, args: Readonly<Record<string, string>>, context: RecordContext) {
          const [, typeName, id] = /^(\w+):(.*)$/s.exec(args[field] ?? '') ?? [];
          const row = readRow({ typeName, id, path: field }, context);
          if (row === null) throw new BadInputError(field, `must be the ${field} of a row`);
          return row;
        },
      },
    },
  };
};

interface Reference {
  readonly typeName: unknown;
  readonly id: string | undefined;
  /** Of the id in the arguments. */
  readonly path: string;
}

/**
 * For fields that return rows of any type: the type is known only now, so its permission is checked here, before the read.
 * The reader returns null if no space has the type. It throws BadInputError, and FORBIDDEN.
 */
export function createRowReader(
  spaces: readonly Space[],
  coordinate: string,
): (reference: Reference, context: RecordContext) => Promise<MaskedRow | null> | null {
  const byType = new Map<unknown, Space>(spaces.map((space) => [space.names.type, space]));
  return ({ typeName, id, path }, { identity, store }) => {
    const space = byType.get(typeName);
    if (space === undefined || id === undefined) return null;
    const permission = readOf(space.name);
    if (!identity.permissions.has(permission)) {
      const extensions = { code: 'FORBIDDEN', coordinate, permission };
      const message = `${coordinate} needs the permission ${permission} for the type ${space.names.type}`;
      throw new GraphQLError(message, { extensions });
    }
    return store.read(rowById(space, parseId(space, id, path), leaderMode));
  };
}
