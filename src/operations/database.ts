import { randomInt } from 'node:crypto';
import { GraphQLError } from 'graphql';
import { BadInputError } from '../errors.js';
import type { RecordContext } from '../records/context.js';
import { fieldTypeOf } from '../records/field-types.js';
import { operatorsOf, parseFilter } from '../records/filter.js';
import { parseExpected, parseNewRow, valuesIn, type Input } from '../records/inputs.js';
import { parsePageRequest, readPage } from '../records/page.js';
import { parseReadMode } from '../records/read-mode.js';
import { keyOf } from '../records/row.js';
import { isAcceptedBy } from '../records/scalars.js';
import { orderNameOf, type Space } from '../records/space.js';
import { parseId, parseValue, toStored } from '../records/values.js';
import { maxUpdates, type RowWrite } from '../records/writer.js';
import { maxRows, type OwnOperation } from './declaration.js';
import { fromPlainRow, toPlainRow } from './values.js';

interface FindOptions {
  readonly filter?: Input;
  readonly orderBy?: string;
  readonly descending?: boolean;
  readonly first?: number;
  readonly after?: Input;
}

const leader = parseReadMode(null);

/** The `Database` of api.ts for one call of a function, and the writes that the function has made so far. */
export function openDatabase(
  operation: OwnOperation,
  context: RecordContext,
): { db: object; writes: readonly RowWrite[] } {
  const { name, cost } = operation;
  const writes: RowWrite[] = [];
  let spent = 0;
  const spend = (amount: number): void => {
    spent += amount;
    if (spent > cost) throw limitExceeded(`The reads of ${name} cost more than ${cost}`, 'readCost', cost);
  };
  const queue = (write: RowWrite): void => {
    if (!operation.writes.some((space) => space.name === write.space.name))
      throw new TypeError(`${name} must be a mutation that has ${write.space.name} in writes`);
    if (writes.length === maxUpdates)
      throw new BadInputError(name, `would change more than ${maxUpdates} rows`);
    writes.push(write);
  };
  const spaces = context.spaces.map((space) => [
    space.name,
    { ...readsOf(space, context, spend), ...writesOf(space, queue) },
  ]);
  return { db: Object.fromEntries(spaces), writes };
}

function readsOf(space: Space, context: RecordContext, spend: (amount: number) => void) {
  const read = <T>(cost: number, start: () => Promise<T>): Promise<T> => {
    spend(cost);
    const result = start();
    // A read that the function never awaits must not end the process.
    result.catch(() => {});
    return result;
  };
  return {
    get: (id: number) =>
      read(1, async () => {
        const row = await context.reader.find(space, idOf(space, id), leader, context);
        return row && toPlainRow(space, row);
      }),
    find: (options: FindOptions = {}) => read(10, () => find(space, options, context)),
    count: (filter: Input = {}) =>
      read(100, () =>
        context.reader.count(space, parseFilter(space, checkFilter(space, filter)), leader, context),
      ),
  };
}

async function find(space: Space, options: FindOptions, context: RecordContext): Promise<Input[]> {
  assertKeys(options, ['filter', 'orderBy', 'descending', 'first', 'after'], 'option of find');
  const { filter = {}, orderBy = 'id', descending, first, after } = options;
  const order = space.fields.find(({ graphqlName, isIndexed }) => isIndexed && graphqlName === orderBy);
  if (order === undefined) throw new TypeError(`${space.name} has no index on ${orderBy}`);
  const request = parsePageRequest(space, {
    filter: checkFilter(space, filter),
    first: first ?? maxRows,
    orderBy: { field: orderNameOf(order), direction: descending ? 'DESC' : 'ASC' },
  });
  const key = after == null ? null : keyOf(fromPlainRow(space, after), order);
  const page = await readPage({ ...request, after: key }, context.reader, leader, context);
  // A part of the rows would look like all of them.
  if (first == null && (await page.pageInfo.hasNextPage()))
    throw limitExceeded(`More than ${maxRows} ${space.names.many} match`, 'foundRows', maxRows);
  return page.nodes.map((row) => toPlainRow(space, row));
}

function writesOf(space: Space, queue: (write: RowWrite) => void) {
  const { one } = space.names;
  return {
    add: (row: Input) =>
      queue({ space, operation: 'add', row: parseNewRow(space, checkRow(space, row), one) }),
    update: (id: number, given: Input, options: { expected?: Input } = {}) => {
      assertKeys(options, ['expected'], 'option of update');
      const changes = valuesIn(space, checkRow(space, given), (value, field) =>
        parseValue(value, field, `${one}.${field.graphqlName}`),
      );
      const expected = parseExpected(space, checkRow(space, options.expected ?? {}));
      queue({ space, operation: 'update', update: { id: idOf(space, id), changes, expected } });
    },
    remove: (id: number) => queue({ space, operation: 'remove', id: idOf(space, id) }),
    // One of 2^52 ids, far above those that the nodes generate.
    newId: () => randomInt(2 ** 26, 2 ** 27) * 2 ** 26 + randomInt(2 ** 26),
  };
}

const idOf = ({ names }: Space, id: number): number => parseId(String(id), `${names.one}.id`);

const limitExceeded = (message: string, limit: string, max: number): Error =>
  new GraphQLError(message, { extensions: { code: 'LIMIT_EXCEEDED', limit, max } });

/* GraphQL validates the inputs of clients, but not those of a function. An ignored typo in a filter would match every row. */

function assertKeys(given: unknown, known: readonly string[], noun: string): void {
  if (typeof given !== 'object' || given === null)
    throw new TypeError(`Expected an object with any of ${known.join(', ')}`);
  const unknown = Object.keys(given).find((key) => !known.includes(key));
  if (unknown !== undefined) throw new TypeError(`${unknown} is no ${noun}: use ${known.join(', ')}`);
}

const namesOf = (all: readonly { readonly graphqlName: string }[]): string[] =>
  all.map(({ graphqlName }) => graphqlName);

function checkRow({ name, names, fields }: Space, row: Input): Input {
  assertKeys(row, namesOf(fields), `field of ${name}`);
  for (const field of fields) {
    const [value, { scalar }] = [row[field.graphqlName], fieldTypeOf(field)];
    if (value != null && !isAcceptedBy(scalar, toStored(value)))
      throw new BadInputError(`${names.one}.${field.graphqlName}`, `must be of type ${scalar.name}`);
  }
  return row;
}

function checkFilter({ name, fields }: Space, filter: Input): Input {
  assertKeys(filter, namesOf(fields), `field of ${name}`);
  for (const field of fields.filter(({ graphqlName }) => graphqlName in filter)) {
    const conditions = filter[field.graphqlName];
    assertKeys(conditions, namesOf(operatorsOf(field)), `operator of ${field.graphqlName}`);
    if (Object.values(Object(conditions)).some((operand) => operand == null))
      throw new TypeError(`A condition on ${field.graphqlName} has no value`);
  }
  return filter;
}
