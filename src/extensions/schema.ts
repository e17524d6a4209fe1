import { OperatorError } from '../base/errors.js';
import { callCost, createFixedListSize, type FieldCost, type SchemaMember } from '../records/api/feature.js';
import { semanticNonNull } from '../records/api/rows.js';
import type { SchemaDraft } from '../records/api/schema-draft.js';
import { fieldScalars } from '../records/values/field-types.js';
import { createComputedFieldResolver } from './computed-fields.js';
import { requestBudget } from './database/read-budget.js';
import {
  getOperationCoordinate,
  maxRowsPerCall,
  type CustomOperation,
  type TypeShape,
} from './declaration.js';
import { createOperationResolver } from './resolver.js';
import { printOperationTypeDefs, listOperationShapes } from './type-defs.js';
import { parseOperationArguments } from './values.js';

/*
 * Adds the custom queries, mutations and computed fields of a project to the GraphQL schema. A shape is the declared type
 * of an argument or a result. A member has what the schema language cannot say about a field: its resolver, its
 * permissions, and its cost, by which the gateway refuses expensive queries before it executes them.
 */

/**
 * Adds the operations to a draft that already has the types of the rows.
 * @throws OperatorError if a name is taken
 */
export function addOperations(draft: SchemaDraft, operations: readonly CustomOperation[]): void {
  if (operations.length === 0) return;

  const shapes = operations.flatMap(listOperationShapes);
  const schemaHasType = (name: string): boolean => draft.has(name);
  const usesScalar = (name: string): boolean =>
    shapes.some((shape) => shape.kind === 'scalar' && shape.name === name);
  const missingScalars = [...fieldScalars].filter(({ name }) => usesScalar(name) && !schemaHasType(name));

  // Computed fields can have `@semanticNonNull`, which marks a field that is null only after an error.
  const hasComputedFields = operations.some(({ space }) => space !== undefined);
  if (hasComputedFields) draft.add([semanticNonNull]);

  const typeDefs = printOperationTypeDefs(operations, schemaHasType);
  const conflicts = draft
    .findRedefinedNames(typeDefs)
    .map((name) => `${name} already exists in the schema: use another name`);
  if (conflicts.length > 0) throw new OperatorError('Invalid operations', conflicts);

  const addition = {
    typeDefs,
    types: missingScalars,
    members: buildMembersByCoordinate(operations, shapes),
  };
  draft.add([addition]);
}

/** Builds a member for each operation, and for each field of the object types in the results. */
function buildMembersByCoordinate(
  operations: readonly CustomOperation[],
  shapes: readonly TypeShape[],
): Record<string, SchemaMember> {
  const members: Record<string, SchemaMember> = {};
  for (const operation of operations) {
    members[getOperationCoordinate(operation)] = buildOperationMember(operation);
  }

  for (const shape of shapes) {
    if (shape.kind !== 'object') continue;
    for (const [fieldName, fieldShape] of Object.entries(shape.fields)) {
      // Such a field reads nothing, but a list multiplies the cost of what is selected inside it.
      members[`${shape.name}.${fieldName}`] = { cost: buildFieldCost(fieldShape, 0) };
    }
  }
  return members;
}

function buildOperationMember(operation: CustomOperation): SchemaMember {
  const { root, space, args, returns, permissions } = operation;
  return {
    requires: permissions,
    cost: buildFieldCost(returns, estimateWork(operation)),
    resolve: space ? createComputedFieldResolver(operation, space) : createOperationResolver(operation),
    checkArguments: (given) => parseOperationArguments(args, given),
    // The value can depend on who the caller is, so live queries and subscriptions of different users must not share it.
    // The result of a mutation is never shared.
    isPersonal: root !== 'Mutation',
  };
}

/** The number of rows that are assumed to share one call of a computed field: half of a full batch. */
const assumedRowsPerCall = maxRowsPerCall / 2;

/** Returns the cost of resolving an operation once. The declared `cost` is the limit for the reads of one call. */
function estimateWork({ root, cost = requestBudget.freeCost }: CustomOperation): number {
  // A computed field is resolved for each row, and many rows share the reads of one call.
  if (root === 'Field') return Math.ceil(cost / assumedRowsPerCall);
  // A mutation makes one more database call, for its writes.
  if (root === 'Mutation') return cost + callCost;
  return cost;
}

const buildFieldCost = (shape: TypeShape, work: number): FieldCost => ({
  work,
  items: createFixedListSize(countMaxItems(shape)),
});

/** Returns the largest number of items in a value: the product of the limits of nested lists, or 1 without a list. */
function countMaxItems(shape: TypeShape): number {
  if (shape.kind === 'list') return shape.max * countMaxItems(shape.of);
  if (shape.kind === 'nullable') return countMaxItems(shape.of);
  return 1;
}
