import type { GraphQLFieldResolver } from 'graphql';
import type { Space } from '../records/model/space.js';
import type { Input } from '../records/query/inputs.js';
import type { MaskedRow } from '../records/store/masks.js';
import { beforeDeadline, callerOf, contextFor, type OwnOperationContext } from './call.js';
import { UnitOfWork } from './database/database.js';
import { maxRows, type OwnOperation } from './declaration.js';
import type { PlainRows } from './database/plain-rows.js';
import { parseArguments, parseResult } from './values.js';

interface Batch {
  /** The place of each row. */
  readonly rows: Map<MaskedRow, number>;
  readonly result: Promise<Computed>;
}

interface Computed {
  /** One for each row. */
  readonly values: readonly unknown[];
  readonly plainRows: PlainRows;
}

/** Resolves after the promise callbacks that are due, in which the other rows of a page ask for their fields. */
const afterOtherRows = (): Promise<void> =>
  new Promise((resolve) => queueMicrotask(() => process.nextTick(resolve)));

/** Calls the function of a field once for up to a page of rows. */
export function fieldResolverOf(
  operation: OwnOperation,
  space: Space,
): GraphQLFieldResolver<MaskedRow, OwnOperationContext, Input> {
  const { name, place, returns } = operation;
  const path = `${place}: the result of ${name}`;
  /** By store, which each operation and each event has of its own; then by arguments. */
  const open = new WeakMap<object, Map<string, Batch>>();

  async function compute(
    rows: readonly MaskedRow[],
    args: Input,
    given: OwnOperationContext,
  ): Promise<Computed> {
    const context = contextFor(operation, given);
    const { db } = new UnitOfWork(operation, args, context);
    const plain = await context.plainRows.toPlain(space, rows, context.store);
    const values = await beforeDeadline(
      async () => {
        const result = await operation.run(plain, structuredClone(args), db, callerOf(context.identity));
        return Array.isArray(result) ? Promise.all(result) : result;
      },
      operation,
      context,
    );
    if (Array.isArray(values) && values.length === rows.length)
      return { values, plainRows: context.plainRows };
    throw new TypeError(`${path} must be a list with one value for each row`);
  }

  function batchFor(args: Input, context: OwnOperationContext): Batch {
    const [key, batches] = [JSON.stringify(args), open.get(context.store) ?? new Map<string, Batch>()];
    const known = batches.get(key);
    if (known !== undefined && known.rows.size < maxRows) return known;
    const rows = new Map<MaskedRow, number>();
    const result = afterOtherRows().then(() => {
      if (batches.get(key)?.rows === rows) batches.delete(key);
      return compute([...rows.keys()], args, context);
    });
    open.set(context.store, batches.set(key, { rows, result }));
    return { rows, result };
  }

  return async (row, given, context) => {
    const { rows, result } = batchFor(parseArguments(operation.args, given), context);
    const at = rows.get(row) ?? rows.size;
    rows.set(row, at);
    const { values, plainRows } = await result;
    return parseResult(returns, values[at], { path, rows: plainRows });
  };
}
