import { BadInputError } from '../../base/errors.js';
import { asObject } from '../../base/json.js';
import type { RecordContext } from '../context.js';
import type { Space } from '../model/space.js';
import type { WrittenAddition } from './feature.js';
import { createAnyRowReader } from './nodes.js';

/*
 * Makes the gateway a subgraph of Apollo Federation 2, in which the rows of each space are entities:
 * https://www.apollographql.com/docs/graphos/schema-design/federated-schemas/reference/subgraph-spec
 */

/** The most rows in one `_entities` query. Each costs at least 2, so the default cost limit of an operation allows no more anyway. */
const maxRepresentations = 10_000;
/** The cost of `_service.sdl`. It is high because the schema of 100 spaces has half a megabyte, and aliases can repeat the field. */
const sdlCost = 500;

interface SubgraphOptions {
  /** The permissions that a client needs to query `_service`. */
  readonly requires: readonly string[];
  readonly printSdl: () => Promise<string>;
}

/** Defines the queries `_entities` and `_service`. The store batches the reads of all representations. */
export function defineSubgraphQueries(
  spaces: readonly Space[],
  { requires, printSdl }: SubgraphOptions,
): WrittenAddition {
  const readRow = createAnyRowReader(spaces, 'Query._entities');

  let sdl: Promise<string> | undefined;
  const resolveService = async () => {
    sdl ??= printSdl();
    return { sdl: await sdl };
  };

  // A representation names one row: `{ __typename: "Employee", id: "7" }`. Like any GraphQL ID, the id can be an integer.
  const resolveEntity = (representation: unknown, index: number, context: RecordContext) => {
    const { __typename: typeName, id } = asObject(representation);
    const path = `representations[${index}]`;
    const idText = typeof id === 'string' || Number.isSafeInteger(id) ? String(id) : undefined;
    const pendingRow = readRow({ typeName, id: idText, path: `${path}.id` }, context);
    if (pendingRow === null) throw new BadInputError(path, 'must have the __typename and the id of a row');
    return pendingRow;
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
          // The callback is async so that an error fails only one item, instead of the whole list.
          return representations.map(async (representation, index) =>
            resolveEntity(representation, index, context),
          );
        },
      },
      'Query._service': { requires, resolve: resolveService },
      '_Service.sdl': { cost: { work: sdlCost } },
    },
  };
}

/**
 * Adds the federation directives to a printed schema. `PageInfo` is shareable, because other subgraphs with
 * connections also define it.
 */
export function addSubgraphDirectives(schemaText: string, spaces: readonly Space[]): string {
  // The definition itself is edited: on a type extension, @shareable would not cover the existing fields.
  const withShareable = schemaText.replace(/^type PageInfo \{$/m, 'type PageInfo @shareable {');
  const keyExtensions = spaces.map(({ names }) => `\nextend type ${names.type} @key(fields: "id")\n`);
  return `${withShareable}
extend schema @link(url: "https://specs.apollo.dev/federation/v2.3", import: ["@key", "@shareable"])
${keyExtensions.join('')}`;
}
