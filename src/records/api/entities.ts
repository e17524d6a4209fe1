import { BadInputError } from '../../base/errors.js';
import { asObject } from '../../base/json.js';
import type { RecordContext } from '../context.js';
import type { Space } from '../model/space.js';
import type { Addition } from './feature.js';
import { createRowReader } from './nodes.js';

/* A subgraph of Apollo Federation 2: https://www.apollographql.com/docs/graphos/schema-design/federated-schemas/reference/subgraph-spec */

// Each costs at least 2, so the default limit of the cost allows no more.
const maxRepresentations = 10_000;
// The text of 100 spaces has half a megabyte, and aliases can repeat it.
const sdlCost = 500;

interface SubgraphOptions {
  /** For `_service`. */
  readonly requires: readonly string[];
  readonly printSdl: () => string;
}

/** `_entities` and `_service`. The store combines the reads of all representations. */
export function entities(spaces: readonly Space[], { requires, printSdl }: SubgraphOptions): Addition {
  const readRow = createRowReader(spaces, 'Query._entities');
  let sdl: string | undefined;
  const resolveOne = (representation: unknown, at: number, context: RecordContext) => {
    const { __typename: typeName, id } = asObject(representation);
    const path = `representations[${at}]`;
    const text = typeof id === 'string' || Number.isSafeInteger(id) ? String(id) : undefined;
    const row = readRow({ typeName, id: text, path: `${path}.id` }, context);
    if (row === null) throw new BadInputError(path, 'must have the __typename and the id of a row');
    return row;
  };
  return {
    typeDefs: `
scalar _Any
union _Entity = ${spaces.map(({ names }) => names.type).join(' | ')}
type _Service { sdl: String! }
extend type Query {
  _entities(representations: [_Any!]!): [_Entity]!
  _service: _Service!
}`,
    members: {
      'Query._entities': {
        requires: [],
        cost: { items: { by: ['representations'], max: maxRepresentations, otherwise: 0 } },
        resolve(_source, { representations }: { representations: unknown[] }, context: RecordContext) {
          if (representations.length > maxRepresentations)
            throw new BadInputError('representations', `must have at most ${maxRepresentations} items`);
          // An error fails only its item.
          return representations.map(async (each, at) => resolveOne(each, at, context));
        },
      },
      'Query._service': { requires, resolve: () => ({ sdl: (sdl ??= printSdl()) }) },
      '_Service.sdl': { cost: { work: sdlCost } },
    },
  };
}

/** Makes a printed schema that of a subgraph. Other subgraphs with connections also define `PageInfo`. */
export function addSubgraphDirectives(schemaText: string, spaces: readonly Space[]): string {
  // On an extension of the type, the directive would cover none of its fields.
  const shared = schemaText.replace(/^type PageInfo \{$/m, 'type PageInfo @shareable {');
  return `${shared}
extend schema @link(url: "https://specs.apollo.dev/federation/v2.3", import: ["@key", "@shareable"])
${spaces.map(({ names }) => `\nextend type ${names.type} @key(fields: "id")\n`).join('')}`;
}
