import { assertInputObjectType, assertObjectType, extendSchema, parse, type GraphQLSchema } from 'graphql';
import { maxRowsPerRequest, parseItems, parseRemoval, parseUpdate, type Input } from '../query/inputs.js';
import { defineBatchMutation, type BatchNames } from './mutation-type-defs.js';
import { mutation } from './mutations.js';
import { avoiding, capitalize } from '../model/names.js';
import { mutationNamesOf, type Space } from '../model/space.js';
import type { RowRemoval } from '../store/writer.js';

/* `updateEmployees` and `removeEmployees`. They are added last, because their names give way to those of a project. */

// As for the other mutations of a space.
const transactionCost = 10;

interface Batch extends BatchNames {
  readonly space: Space;
}

export function addBatchMutations(schema: GraphQLSchema, spaces: readonly Space[]): GraphQLSchema {
  const batches = batchesOf(schema, spaces);
  if (batches.length === 0) return schema;
  const types = batches.map((batch) => defineBatchMutation(batch.space, batch)).join('\n');
  const extended = extendSchema(schema, parse(types, { noLocation: true }), { assumeValidSDL: true });
  for (const batch of batches) implement(extended, batch);
  return extended;
}

const fieldsOf = (schema: GraphQLSchema, type: string) => assertObjectType(schema.getType(type)).getFields();

function batchesOf(schema: GraphQLSchema, spaces: readonly Space[]): readonly Batch[] {
  const taken = [...Object.keys(schema.getTypeMap()), ...Object.keys(fieldsOf(schema, 'Mutation'))];
  const claim = (wanted: string): string => {
    const name = avoiding(wanted, taken);
    taken.push(name);
    return name;
  };
  return spaces.flatMap((space) =>
    (['update', 'remove'] as const)
      .filter((verb) => mutationNamesOf(space).includes(verb + space.names.type))
      .map((verb) => {
        const name = space.names[`${verb}Many`];
        const typeName = (suffix: string) => claim(capitalize(name) + suffix);
        return {
          space,
          verb,
          name: claim(name),
          input: typeName('Input'),
          item: typeName('Item'),
          payload: typeName('Payload'),
        };
      }),
  );
}

function implement(schema: GraphQLSchema, { space, verb, name, item, payload }: Batch): void {
  const { many, type } = space.names;
  const parseItem = (input: Input, path: string): RowRemoval =>
    (verb === 'update' ? parseUpdate : parseRemoval)(space, input, path);
  const { resolve, extensions } = mutation(many, {
    parse: (input) => parseItems(space, input[many], parseItem),
    write: (writer, items, call) => writer.changeMany(space, { verb, items }, call),
  });
  Object.assign(fieldsOf(schema, 'Mutation')[name] ?? {}, {
    resolve,
    extensions: { ...extensions, cost: { work: transactionCost }, permissionsOf: `Mutation.${verb}${type}` },
  });
  Object.assign(fieldsOf(schema, payload)[many] ?? {}, {
    extensions: { cost: { items: { max: maxRowsPerRequest, otherwise: maxRowsPerRequest } } },
  });
  for (const field of Object.values(assertInputObjectType(schema.getType(item)).getFields()))
    field.extensions = { permissionsOf: `${capitalize(verb)}${type}Input.${field.name}` };
}
