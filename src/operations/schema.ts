import { assertObjectType, extendSchema, GraphQLSchema, parse } from 'graphql';
import { fieldScalars } from '../records/values/field-types.js';
import type { Input } from '../records/query/inputs.js';
import type { RequiredPermissions } from '../records/model/permissions.js';
import type { OwnOperation, Shape } from './declaration.js';
import { resolverOf } from './resolver.js';
import { shapesOf, typeDefsOf } from './type-defs.js';
import { parseArguments } from './values.js';

// As for the mutations of a space.
const transactionCost = 10;

/** Adds operations to a schema that has the declared spaces. Their fields have `extensions.cost`. */
export function addOperations(schema: GraphQLSchema, operations: readonly OwnOperation[]): GraphQLSchema {
  if (operations.length === 0) return schema;
  const shapes = operations.flatMap(shapesOf);
  const scalars = [...fieldScalars].filter(
    ({ name }) =>
      !schema.getType(name) && shapes.some((shape) => shape.kind === 'scalar' && shape.name === name),
  );
  const config = schema.toConfig();
  const extended = extendSchema(
    new GraphQLSchema({ ...config, types: [...config.types, ...scalars] }),
    parse(
      typeDefsOf(operations, (name) => schema.getType(name) !== undefined),
      { noLocation: true },
    ),
  );
  const extend = (type: string, field: string, parts: object) =>
    Object.assign(assertObjectType(extended.getType(type)).getFields()[field] ?? {}, parts);
  for (const operation of operations) {
    const { root, name, returns, cost } = operation;
    const work = root === 'Mutation' ? cost + transactionCost : cost;
    const checkArguments = (given: Input) => parseArguments(operation.args, given);
    extend(root, name, {
      resolve: resolverOf(operation),
      extensions: { cost: costOf(returns, work), checkArguments },
    });
  }
  for (const shape of shapes) {
    if (shape.kind !== 'object') continue;
    for (const [name, field] of Object.entries(shape.fields))
      extend(shape.name, name, { extensions: { cost: costOf(field, 0) } });
  }
  return extended;
}

function costOf(shape: Shape, work: number): object {
  const max = maxItemsOf(shape);
  return { work, items: { max, otherwise: max } };
}

const maxItemsOf = (shape: Shape): number =>
  'of' in shape ? maxItemsOf(shape.of) * (shape.kind === 'list' ? shape.max : 1) : 1;

export const operationPermissionsOf = (operations: readonly OwnOperation[]): RequiredPermissions =>
  Object.fromEntries(operations.map(({ root, name, permissions }) => [`${root}.${name}`, permissions]));
