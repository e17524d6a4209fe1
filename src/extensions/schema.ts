import type { GraphQLSchema } from 'graphql';
import { callCost, extend, fixed, membersOf, type FieldCost, type Member } from '../records/api/feature.js';
import { semanticNonNull } from '../records/api/rows.js';
import { fieldScalars } from '../records/values/field-types.js';
import { fieldResolverOf } from './computed-fields.js';
import { coordinateOf, maxRows, type OwnOperation, type Shape } from './declaration.js';
import { resolverOf } from './resolver.js';
import { Turns } from './turns.js';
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
  const turns = new Turns();
  const members = {
    ...membersOf(operations, (operation) => [coordinateOf(operation), memberOf(operation, turns)]),
    ...membersOf(fields, ({ type, name, of }) => [`${type}.${name}`, { cost: costOf(of, 0) }]),
  };
  const needsDirective = operations.some(({ space }) => space) && !schema.getDirective('semanticNonNull');
  const shared = needsDirective ? { semanticNonNull } : {};
  return extend(schema, [{ typeDefs: typeDefsOf(operations, exists), shared, types, members }], {
    assumeValidSDL: false,
  });
}

function memberOf(operation: OwnOperation, turns: Turns): Member {
  const { root, space, args, returns, cost, permissions } = operation;
  // The rows of a page share the cost of a field.
  const work = { Query: cost, Mutation: cost + callCost, Field: Math.ceil((2 * cost) / maxRows) }[root];
  return {
    requires: permissions,
    cost: costOf(returns, work),
    resolve: space ? fieldResolverOf(operation, space) : resolverOf(operation, turns),
    checkArguments: (given) => parseArguments(args, given),
    isPersonal: root !== 'Mutation',
  };
}

const costOf = (shape: Shape, work: number): FieldCost => ({ work, items: fixed(maxItemsOf(shape)) });

const maxItemsOf = (shape: Shape): number =>
  'of' in shape ? maxItemsOf(shape.of) * (shape.kind === 'list' ? shape.max : 1) : 1;
