import { randomInt, randomUUID } from 'node:crypto';
import { GraphQLError } from 'graphql';
import { BadInputError } from '../../base/errors.js';
import { callCost } from '../../records/api/feature.js';
import { countCost } from '../../records/api/lists.js';
import { parsePageRequest, readPage } from '../../records/api/page.js';
import { isNameOfSpace, listSpaceNames, presentName } from '../../records/model/former-names.js';
import { findSpace, hasSerialIds, orderNameOf, rulePathOf, type Space } from '../../records/model/space.js';
import { filterCostOf } from '../../records/query/filter-cost.js';
import { firstGroups, parseGroupOrder } from '../../records/query/group-order.js';
import { groupKeysOf, parseGroupKeys, totalFieldsOf } from '../../records/query/grouping.js';
import type { Input } from '../../records/query/inputs.js';
import { keyOf, ordersBy, type OrderBy } from '../../records/query/order.js';
import { parseFilter } from '../../records/query/parse-filter.js';
import { leaderMode } from '../../records/query/read-mode.js';
import { rowById } from '../../records/query/read.js';
import { asChild, maxSteps, type InputAt, type Step } from '../../records/query/write.js';
import { utc } from '../../records/values/periods.js';
import type { CallContext } from '../call.js';
import { maxRows, type OwnOperation } from '../declaration.js';
import { InputPaths, type GivenRow } from './input-paths.js';
import { assertKeys, checkFilter, findAll, idOf, withAllArguments } from './inputs.js';
import { withFormerProperties, withPresentProperties } from './plain-rows.js';
import { fromPlainRow, toPlainKey } from '../values.js';
import { writesOf, type Parent } from './writes.js';

interface OrderStep {
  readonly field: string;
  readonly descending?: boolean;
}

interface FindOptions {
  readonly filter?: Input;
  readonly orderBy?: string;
  readonly descending?: boolean;
  readonly thenBy?: readonly OrderStep[];
  readonly first?: number;
  readonly after?: Input;
  readonly offset?: number;
}

type GroupsOptions = { readonly filter?: Input } & Partial<Record<'by' | 'sum', readonly string[]>>;

type Source = Pick<CallContext, 'spaces' | 'store' | 'plainRows'>;

/** The reads and writes of one call of a function. */
export class UnitOfWork {
  /** The `Database` of api.ts. */
  readonly db: object;
  readonly #operation: OwnOperation;
  readonly #paths: InputPaths;
  readonly #writes: Step[] = [];
  /** For each of the writes. */
  readonly #given: GivenRow[] = [];
  #spent = 0;
  #readsInFlight = 0;

  constructor(operation: OwnOperation, args: Input, context: Source) {
    this.#operation = operation;
    this.#paths = new InputPaths(operation.args, args);
    const drawId = context.store.createIdDrawer({ spaces: operation.writes, steps: this.#writes });
    const reading = { operation, read: this.#read.bind(this), paths: this.#paths };
    const queue = { spaces: context.spaces, add: this.#queue.bind(this) };
    const methodsOf = (space: Space) =>
      withAllArguments(
        space,
        Object.assign(readsOf(space, context, reading), writesOf(space, queue), {
          newId: () => drawId(space, () => newIdOf(space)),
        }),
      );
    // Under either name of a renamed space, a mutation writes to the one that it has declared.
    const findDeclared = (name: string) => operation.writes.find((space) => isNameOfSpace(name, space));
    const names = new Set(context.spaces.flatMap(listSpaceNames));
    this.db = Object.fromEntries(
      [...names].map((name) => [name, methodsOf(findDeclared(name) ?? findSpace(name, context.spaces))]),
    );
  }

  /** Names an input in a rejection. A retry gets that of the first attempt, which can have had more writes. */
  readonly inputAt: InputAt = (place, field) => {
    const {
      name,
      writes: [space],
    } = this.#operation;
    const row = this.#given[place] ?? (space && { space, values: {} });
    return field === null || row === undefined ? name : this.#paths.of(row, field);
  };

  /** The writes. @throws TypeError if more can follow, as after `forEach(async …)`: only a part would be applied */
  finish(): readonly Step[] {
    const { place, name } = this.#operation;
    if (this.#readsInFlight > 0) throw new TypeError(`${place}: ${name} must await all of its reads`);
    return this.#writes;
  }

  #read<T>(amount: number, start: () => Promise<T>): Promise<T> {
    const { name, cost } = this.#operation;
    this.#spent += amount;
    if (this.#spent > cost) {
      const fix = `read less, or declare a higher cost; get costs 1, find ${callCost}, count and groups ${countCost}`;
      throw limitExceeded(`The reads of ${name} cost more than ${cost}: ${fix}`, 'readCost', cost);
    }
    const result = start();
    const end = () => (this.#readsInFlight -= 1);
    this.#readsInFlight += 1;
    result.then(end, end);
    return result;
  }

  #queue(row: GivenRow, parse: () => Step, parent: Parent | undefined): number {
    const write = this.#paths.parse(row, parse);
    const { name, writes: spaces } = this.#operation;
    if (!spaces.some((space) => space.name === write.space.name))
      throw new TypeError(
        `${name} must be a mutation that has ${write.space.name} in writes, and write in its first function`,
      );
    if (this.#writes.length === maxSteps)
      throw new BadInputError(name, `would change more than ${maxSteps} rows`);
    this.#writes.push(parent ? asChild(write, parent, this.#writes) : write);
    return this.#given.push(row) - 1;
  }
}

interface Reading {
  readonly operation: OwnOperation;
  readonly read: <T>(cost: number, start: () => Promise<T>) => Promise<T>;
  readonly paths: InputPaths;
}

const warned = new WeakSet<OwnOperation>();

/** A limit that counts only the rows of its caller never holds, and requests without a token do not show it. */
function warnOfPartialCount(operation: OwnOperation, space: Space): void {
  if (operation.rows !== undefined || rulePathOf(space, 'read') === null || warned.has(operation)) return;
  warned.add(operation);
  process.emitWarning(
    `${operation.place}: ${operation.name} counts only the ${space.name} that its caller may read. Declare rows: 'all' to count all of them, or rows: 'visible' to keep that`,
  );
}

function readsOf(space: Space, context: Source, { operation, read, paths }: Reading) {
  const { spaces, store, plainRows } = context;
  return {
    get: (id: unknown) =>
      read(1, async () => {
        const key = paths.parse({ space, values: { id } }, () => idOf(space, id));
        const row = await store.read(rowById(space, key, leaderMode));
        return row && (await plainRows.toPlain(space, [row], store))[0];
      }),
    find: (options: FindOptions = {}) =>
      read(callCost + filterCostOf(options.filter, space, spaces), () => find(space, options, context)),
    count: (filter: Input = {}) =>
      read(countCost + filterCostOf(filter, space, spaces), () => {
        warnOfPartialCount(operation, space);
        const parsed = parseFilter(space, checkFilter(space, filter, spaces), spaces);
        return store.read({ kind: 'count', space, filter: parsed, mode: leaderMode });
      }),
    groups: (options: GroupsOptions = {}) =>
      read(countCost + filterCostOf(options.filter, space, spaces), () => {
        warnOfPartialCount(operation, space);
        return readGroups(space, options, context);
      }),
  };
}

async function find(space: Space, options: FindOptions, context: Source): Promise<Input[]> {
  const known = ['filter', 'orderBy', 'descending', 'thenBy', 'first', 'after', 'offset'];
  assertKeys(options, known, 'option of find');
  const { filter = {}, orderBy = 'id', descending = false, thenBy = [], first, after, offset = 0 } = options;
  if (!Number.isInteger(offset) || (offset > 0 && after != null))
    throw new TypeError('offset must be an integer, and cannot be combined with after');
  const { spaces } = context;
  const args = {
    filter: checkFilter(space, filter, spaces),
    first: first ?? maxRows,
    offset,
    orderBy: toOrderBy(space, [{ field: orderBy, descending }, ...thenBy]),
  };
  const request = parsePageRequest(space, args, context);
  const key =
    after == null
      ? null
      : keyOf(fromPlainRow(space, withPresentProperties(space, after)), request.scope.order);
  const page = await readPage({ ...request, after: key }, context.store, leaderMode);
  // A part of the rows would look like all of them.
  if (first == null && (await page.pageInfo.hasNextPage()))
    throw limitExceeded(`More than ${maxRows} ${space.names.many} match`, 'foundRows', maxRows);
  return context.plainRows.toPlain(space, page.nodes, context.store);
}

const toOrderBy = (space: Space, steps: readonly OrderStep[]): OrderBy | null =>
  steps.reduceRight<OrderBy | null>((thenBy, step) => {
    assertKeys(step, ['field', 'descending'], 'option of thenBy');
    return { field: findOrderName(space, step.field), direction: step.descending ? 'DESC' : 'ASC', thenBy };
  }, null);

function findOrderName(space: Space, name: string): string {
  if (name === 'id') return 'ID';
  const field = space.fields.find(({ graphqlName }) => graphqlName === presentName(space, name));
  if (field !== undefined && ordersBy(space, field).length > 0) return orderNameOf(field);
  throw new TypeError(`${space.name} has no index on ${name}`);
}

async function readGroups(space: Space, options: GroupsOptions, { spaces, store }: Source): Promise<Input[]> {
  assertKeys(options, ['filter', 'by', 'sum'], 'option of groups');
  const filter = parseFilter(space, checkFilter(space, options.filter ?? {}, spaces), spaces);
  const keys = groupKeysOf(space).filter(({ period }) => period === null);
  const toPresent = (given: readonly string[] = []) => given.map((name) => presentName(space, name));
  const names = findAll(toPresent(options.by), keys, 'field to group by').map(({ name }) => name);
  const [by, sum] = [
    parseGroupKeys(names, keys),
    findAll(toPresent(options.sum), totalFieldsOf(space, 'sum'), 'number'),
  ];
  const grouping = { by, sum, min: [], max: [], offsets: utc };
  const all = await store.read({ kind: 'groups', space, filter, mode: leaderMode, grouping });
  const order = parseGroupOrder(space, null, by);
  return firstGroups(all, { order, grouping, limit: all.length }).map((group) => ({
    by: withFormerProperties(
      space,
      Object.fromEntries(by.map(({ field }, at) => [field.graphqlName, toPlainKey(field, group.by[at])])),
    ),
    count: group.count,
    sum: withFormerProperties(
      space,
      Object.fromEntries(sum.map(({ graphqlName }, at) => [graphqlName, group.sum[at]])),
    ),
  }));
}

function newIdOf(space: Space): number | string {
  // From 2^52 on: the nodes never generate these ids (write/ids.lua).
  if (hasSerialIds(space)) return randomInt(2 ** 26, 2 ** 27) * 2 ** 26 + randomInt(2 ** 26);
  if (space.key.length === 1 && space.key[0].type === 'uuid') return randomUUID();
  // A large number would move the sequence of an existing space.
  throw new TypeError(`${space.name} has no random ids`);
}

const limitExceeded = (message: string, limit: string, max: number): Error =>
  new GraphQLError(message, { extensions: { code: 'LIMIT_EXCEEDED', limit, max } });
