import type { GraphQLFieldResolver } from 'graphql';
import { waitForMicrotasks } from '../base/microtasks.js';
import type { Space } from '../records/model/space.js';
import type { Input } from '../records/query/inputs.js';
import type { MaskedRow } from '../records/store/masks.js';
import {
  createPublicCaller,
  callWithDeadline,
  createCallContext,
  type CustomOperationContext,
} from './call.js';
import { UnitOfWork } from './database/database.js';
import type { PlainRows } from './database/plain-rows.js';
import { maxRowsPerCall, type CustomOperation } from './declaration.js';
import { checkFilterArguments } from './filter-arguments.js';
import { parseOperationArguments, parseOperationResult } from './values.js';

/*
 * A computed field is a GraphQL field that a project adds to the rows of a space. GraphQL resolves it row by row. Like DataLoader, this
 * module collects these rows in batches, and calls the project's function once for each batch.
 */

interface Batch {
  /** The rows of the batch, each with the index of its value in the result. */
  readonly indexByRow: Map<MaskedRow, number>;
  readonly result: Promise<BatchResult>;
}

interface BatchResult {
  /** One value for each row of the batch. */
  readonly values: readonly unknown[];
  /** Converts plain objects in `values` back to rows. */
  readonly plainRows: PlainRows;
}

interface FieldCall {
  readonly operation: CustomOperation;
  readonly space: Space;
  readonly args: Input;
  readonly requestContext: CustomOperationContext;
}

/** Creates the GraphQL resolver of a computed field. */
export function createComputedFieldResolver(
  operation: CustomOperation,
  space: Space,
): GraphQLFieldResolver<MaskedRow, CustomOperationContext, Input> {
  const path = describeResult(operation);
  // The batches that have not started, by store and then by their arguments as JSON. A store is the access to rows of one
  // request or one subscription event, so a batch never mixes the rows of different requests or events.
  const openBatches = new WeakMap<object, Map<string, Batch>>();

  function findOrOpenBatch(args: Input, requestContext: CustomOperationContext): Batch {
    const argsKey = JSON.stringify(args);
    const batches = openBatches.get(requestContext.store) ?? new Map<string, Batch>();
    const openBatch = batches.get(argsKey);
    if (openBatch !== undefined && openBatch.indexByRow.size < maxRowsPerCall) return openBatch;

    const indexByRow = new Map<MaskedRow, number>();
    // Meanwhile, GraphQL calls the resolver for the other rows of a page.
    const result = waitForMicrotasks().then(() => {
      // If this batch became full, a newer batch has replaced it, and must stay open.
      if (batches.get(argsKey) === batch) batches.delete(argsKey);
      return computeValues([...indexByRow.keys()], { operation, space, args, requestContext });
    });
    const batch: Batch = { indexByRow, result };
    batches.set(argsKey, batch);
    openBatches.set(requestContext.store, batches);
    return batch;
  }

  return async (row, givenArgs, requestContext, info) => {
    const args = parseOperationArguments(operation.args, givenArgs);
    checkFilterArguments(operation, args, info);
    const { indexByRow, result } = findOrOpenBatch(args, requestContext);
    const index = indexByRow.getOrInsertComputed(row, () => indexByRow.size);

    const { values, plainRows } = await result;
    return parseOperationResult(operation.returns, values[index], { path, plainRows });
  };
}

/** Calls the project's function for a batch of rows. */
async function computeValues(
  rows: readonly MaskedRow[],
  { operation, space, args, requestContext }: FieldCall,
): Promise<BatchResult> {
  const context = createCallContext(operation, requestContext);
  const { plainRows, store, identity } = context;
  const { db } = new UnitOfWork(operation, args, context);
  const rowObjects = await plainRows.toPlain(space, rows, { store });

  const run = async () => {
    const result = await operation.run(rowObjects, structuredClone(args), db, createPublicCaller(identity));
    // The function can return a promise for each row.
    return Array.isArray(result) ? Promise.all(result) : result;
  };
  const values = await callWithDeadline(run, operation, context);

  if (Array.isArray(values) && values.length === rows.length) return { values, plainRows };
  throw new TypeError(`${describeResult(operation)} must be a list with one value for each row`);
}

/** Returns how error messages name the result of an operation. */
const describeResult = ({ place, name }: CustomOperation): string => `${place}: the result of ${name}`;
