import type { GraphQLSchema } from 'graphql';
import { callCost, extend, fixed, membersOf, type FieldCost } from '../records/api/feature.js';
import { fieldScalars } from '../records/values/field-types.js';
import type { OwnOperation, Shape } from './declaration.js';
import { resolverOf } from './resolver.js';
import { shapesOf, typeDefsOf } from './type-defs.js';
import { parseArguments } from './values.js';

/** Adds operations to a schema that has the declared spaces. */
export function addOperations(schema: GraphQLSchema, operations: readonly OwnOperation[]): GraphQLSchema {
  if (operations.length === 0) return schema;
  const shapes = operations.flatMap(shapesOf);
  const exists = (type: string): boolean => schema.getType(type) !== undefined;
  const types = [...fieldScalars].filter(
    ({ name }) => !exists(name) && shapes.some((shape) => shape.kind === 'scalar' && shape.name === name),
  );
  const fields = shapes.flatMap((shape) =>
    shape.kind === 'object'
      ? Object.entries(shape.fields).map(([name, of]) => ({ type: shape.name, name, of }))
      : [],
  );
  const members = {
    ...membersOf(operations, (operation) => {
      const { root, name, args, returns, cost, permissions } = operation;
      return [
        `${root}.${name}`,
        {
          requires: permissions,
          cost: costOf(returns, root === 'Mutation' ? cost + callCost : cost),
          resolve: resolverOf(operation),
          checkArguments: (given) => parseArguments(args, given),
        },
      ];
    }),
    ...membersOf(fields, ({ type, name, of }) => [`${type}.${name}`, { cost: costOf(of, 0) }]),
  };
  return extend(schema, [{ typeDefs: typeDefsOf(operations, exists), types, members }], {
    assumeValidSDL: false,
  });
}

const costOf = (shape: Shape, work: number): FieldCost => ({ work, items: fixed(maxItemsOf(shape)) });

const maxItemsOf = (shape: Shape): number =>
  'of' in shape ? maxItemsOf(shape.of) * (shape.kind === 'list' ? shape.max : 1) : 1;
