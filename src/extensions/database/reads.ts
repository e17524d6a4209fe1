import { BadInputError } from '../../base/errors.js';
import { resolveConnection } from '../../records/api/connection.js';
import { createPageRequest, parseListArguments } from '../../records/api/page.js';
import { wholeConnection } from '../../records/api/selections.js';
import { findRank, getRankedField } from '../../records/model/derived.js';
import { toPresentName } from '../../records/model/former-names.js';
import { isDerived, listReadableFields, type Space } from '../../records/model/space.js';
import { computeFilterArgumentCost } from '../../records/query/filter-cost.js';
import type { Input } from '../../records/query/inputs.js';
import {
  readSortKey,
  findSortName,
  type Order,
  type OrderBy,
  type RowSortKey,
} from '../../records/query/order.js';
import { leaderMode } from '../../records/query/read-mode.js';
import { createRowRead, readCosts } from '../../records/query/read.js';
import { maxSequenceSteps } from '../../records/query/write.js';
import type { CustomCallContext } from '../call.js';
import type { DatabaseUser } from '../declaration.js';
import { fromPlainRow } from '../values.js';
import { parseDerivedOption, projectWithDerived } from './derived-values.js';
import { readGroups, type GroupsOptions } from './groups.js';
import type { InputPaths } from './input-paths.js';
import { assertKnownKeys, parsePassedFilter, parsePassedId } from './inputs.js';
import { warnOfPartialCount } from './partial-counts.js';
import { withPresentProperties } from './plain-rows.js';
import { createReadLimitError, type ReadCall } from './read-budget.js';

/*
 * The methods with which a project's custom operation reads a space, such as `db.users.find`. All of them read from the leader, and
 * return rows as plain objects. A renamed field can be used under its former or its present name.
 */

export type DatabaseContext = Pick<CustomCallContext, 'spaces' | 'store' | 'plainRows'>;

interface ReadScope {
  readonly operation: DatabaseUser;
  /** Charges a read, and starts it. Throws and rejects like `ReadBudget.run`. */
  readonly runRead: <T>(call: ReadCall, start: () => Promise<T>) => Promise<T>;
  readonly inputPaths: InputPaths;
}

interface SortField {
  readonly field: string;
  readonly descending?: boolean;
}

interface ReadOptions {
  readonly isolation?: unknown;
}

interface GetOptions extends ReadOptions {
  readonly derived?: unknown;
}

interface FindOptions extends GetOptions {
  readonly filter?: Input;
  readonly orderBy?: string;
  readonly descending?: boolean;
  readonly thenBy?: readonly SortField[];
  readonly first?: number;
  /** The last row of the previous page. */
  readonly after?: Input;
  readonly offset?: number;
}

/** One `find` can return all rows that a transaction can write. */
const maxFoundRows = maxSequenceSteps;

/** Creates `get`, `find`, `count` and `groups` for one space. */
export function createReadMethods(
  space: Space,
  context: DatabaseContext,
  { operation, runRead, inputPaths }: ReadScope,
) {
  const { spaces, plainRows } = context;
  return {
    get: (givenId: unknown, options: GetOptions = {}) => {
      assertKnownKeys(options, ['derived', 'isolation'], 'option of get');
      const store = chooseStore(context, options);
      const derived = parseDerivedOption(space, options.derived);
      return runRead({ space, kind: 'row', cost: readCosts.row }, async () => {
        const passedRow = { space, values: { id: givenId } };
        const id = inputPaths.rewriteErrorPaths(passedRow, () => parsePassedId(space, givenId));
        const row = await store.read(
          createRowRead(space, id, leaderMode, projectWithDerived(space, derived)),
        );
        if (row === null) return null;
        const [plainRow] = await plainRows.toPlain(space, [row], { store, derived });
        return plainRow;
      });
    },

    find: (options: FindOptions = {}) => {
      const cost = readCosts.page + computeFilterArgumentCost(options.filter, space, spaces);
      return runRead({ space, kind: 'page', cost }, () => findRows(space, options, context));
    },

    count: (givenFilter: Input = {}, options: ReadOptions = {}) => {
      assertKnownKeys(options, ['isolation'], 'option of count');
      const store = chooseStore(context, options);
      const cost = readCosts.count + computeFilterArgumentCost(givenFilter, space, spaces);
      return runRead({ space, kind: 'count', cost }, () => {
        const filter = parsePassedFilter(space, givenFilter, spaces);
        warnOfPartialCount(operation, { space, store: context.store, getFilter: () => filter });
        return store.read({ kind: 'count', space, filter, mode: leaderMode });
      });
    },

    groups: (options: GroupsOptions & ReadOptions = {}) => {
      const cost = readCosts.groups + computeFilterArgumentCost(options.filter, space, spaces);
      return runRead({ space, kind: 'groups', cost }, () => {
        const getFilter = () => parsePassedFilter(space, options.filter ?? {}, spaces);
        warnOfPartialCount(operation, { space, store: context.store, getFilter });
        return readGroups(space, options, { spaces, store: chooseStore(context, options) });
      });
    },
  };
}

function chooseStore({ store }: DatabaseContext, { isolation }: ReadOptions): DatabaseContext['store'] {
  if (isolation === undefined) return store;
  if (isolation === 'none') return store.withoutIsolation();
  throw new TypeError(
    "The isolation of a read can only be 'none': leave it out for the isolation of the code",
  );
}

const findOptionNames = [
  'filter',
  'orderBy',
  'descending',
  'thenBy',
  'first',
  'after',
  'offset',
  'derived',
  'isolation',
];

async function findRows(space: Space, options: FindOptions, context: DatabaseContext): Promise<Input[]> {
  const { spaces, plainRows } = context;
  assertKnownKeys(options, findOptionNames, 'option of find');
  const store = chooseStore(context, options);
  const { filter = {}, orderBy = 'id', descending = false, thenBy = [], first, after, offset = 0 } = options;
  if (!Number.isInteger(offset) || (offset > 0 && after != null))
    throw new TypeError('offset must be an integer, and cannot be combined with after');
  const size = first ?? maxFoundRows;
  if (size < 1 || size > maxFoundRows) throw new BadInputError('first', `must be from 1 to ${maxFoundRows}`);

  const graphqlArgs = {
    offset,
    orderBy: toOrderBy(space, [{ field: orderBy, descending }, ...thenBy]),
  };
  const list = {
    ...parseListArguments(space, graphqlArgs),
    filter: parsePassedFilter(space, filter, spaces),
  };
  const withheld = store.privateFields?.listWithheld(space) ?? [];
  const permissions = { has: (name: string) => withheld.every(({ permission }) => permission !== name) };
  const request = createPageRequest(list, { store, permissions });
  const { order } = request.scope;
  const afterKey = after == null ? null : parseAfterOption(space, after, order);
  const requested = parseDerivedOption(space, options.derived);
  // A row needs the values of its order to serve as `after`.
  const sortedFields = order.parts.map((part) => getRankedField(part) ?? part);
  const derived = space.derived.filter((field) => requested.includes(field) || sortedFields.includes(field));
  const selection = {
    ...wholeConnection,
    needsPosition: false,
    projection: projectWithDerived(space, derived),
  };
  const page = await resolveConnection(
    { ...request, size, after: afterKey },
    { store, mode: leaderMode, selection },
  );

  // Without `first`, the operation expects all matching rows, and would take a truncated list for complete.
  const expectsAllRows = first == null;
  if (expectsAllRows && page.hasMore) {
    const problem = `More than ${maxFoundRows} ${space.names.many} match`;
    const advice = 'narrow the filter, or read pages with first and after';
    throw createReadLimitError({ problem, advice, limit: 'foundRows', max: maxFoundRows });
  }
  return plainRows.toPlain(space, page.nodes, { store, derived });
}

function parseAfterOption(space: Space, after: Input, order: Order): RowSortKey {
  const plain = withPresentProperties(space, after);
  // A masked field has the GraphQL name of its stored field, whose hidden values are null in a plain row too.
  const derived = order.parts.filter(isDerived);
  const missing = derived.find(({ graphqlName }) => plain[graphqlName] === undefined);
  if (missing !== undefined)
    throw new TypeError(`after lacks ${missing.graphqlName}: pass the last row of the previous page`);

  const key = readSortKey(fromPlainRow(space, plain, derived), order);
  return order.parts.map((part, index) => {
    const ranked = getRankedField(part);
    return ranked === undefined ? (key[index] ?? null) : findRank(ranked, plain[part.graphqlName]);
  });
}

/** Converts a list of sort fields to GraphQL's `orderBy`, in which each field has the next field nested as `thenBy`. */
function toOrderBy(space: Space, sortFields: readonly SortField[]): OrderBy | null {
  let orderBy: OrderBy | null = null;
  for (const sortField of sortFields.toReversed()) {
    assertKnownKeys(sortField, ['field', 'descending'], 'option of thenBy');
    orderBy = {
      field: findOrderName(space, sortField.field),
      direction: sortField.descending ? 'DESC' : 'ASC',
      thenBy: orderBy,
    };
  }
  return orderBy;
}

/** Returns the GraphQL enum value that sorts by a field. Throws if rows cannot be sorted by that field. */
function findOrderName(space: Space, fieldName: string): string {
  if (fieldName === 'id') return 'ID';
  const field = listReadableFields(space).find(
    ({ graphqlName }) => graphqlName === toPresentName(space, fieldName),
  );
  if (field === undefined) throw new TypeError(`${space.name} has no field ${fieldName} to order by`);

  const name = findSortName(space, field);
  if (name === null)
    throw new TypeError(`${space.name} cannot be ordered by ${fieldName}, whose type is ${field.type}`);
  return name;
}
