import { GraphQLError, type GraphQLResolveInfo } from 'graphql';
import { BadInputError } from '../../base/errors.js';
import { formerOf } from '../model/former-names.js';
import type { Space, SpaceField } from '../model/space.js';
import {
  firstGroups,
  parseGroupOrder,
  type GroupOrderBy,
  type GroupOrderStep,
} from '../query/group-order.js';
import {
  groupKeysOf,
  maxGroupKeys,
  parseGroupKeys,
  totalFieldsOf,
  type Grouping,
  type NamedKey,
  type TotalKind,
} from '../query/grouping.js';
import { offsetsOf, utc } from '../values/periods.js';
import type { Feature } from './feature.js';
import { defineGroupTypes, type ShownGroup } from './group-types.js';
import { countCost } from './lists.js';
import type { Page } from './page.js';
import { fieldsInside } from './selections.js';

interface GroupsArgs {
  readonly by?: readonly string[] | null;
  readonly timeZone?: string | null;
  readonly orderBy?: GroupOrderBy | null;
  readonly first?: number | null;
  readonly offset?: number | null;
}

/** Five years by day. */
const maxShownGroups = 2_000;

/** `EmployeeConnection.groups`. */
export const groups: Feature = (space, api) => {
  const connection = `${space.names.type}Connection`;
  const field = api.names.allocate('groups', { needs: (name) => [`${connection}.${name}`] });
  const keys = groupKeysOf(space);
  const { additions, group, key, order } = defineGroupTypes(space, keys, api);
  const hasTimes = keys.some(({ period }) => period === 'day');
  const typeDefs = `
extend type ${connection} {
  "Counts and totals of the items that match the filter, on all pages. Computed after the page is read."
  ${field}(
    ${key === null ? '' : `"Up to ${maxGroupKeys} values that the rows of a group have in common. Without any, there is one group of all rows." by: [${key}!]`}
    ${hasTimes ? '"For the days, months and years of times: a name such as Europe/Berlin, or an offset such as +05:30. The default is UTC." timeZone: String' : ''}
    "The default, also for equal values, is by the values of \`by\`, ascending."
    orderBy: ${order}
    "Number of groups: 1 to ${maxShownGroups}. The default is all, which fails if they are more."
    first: Int
    "Number of groups to skip."
    offset: Int
  ): [${group}!]!
}`;
  const cost = { work: countCost, items: { by: ['first'], max: maxShownGroups, otherwise: maxShownGroups } };
  const resolve = (page: Page, args: GroupsArgs, _context: unknown, info: GraphQLResolveInfo) =>
    readGroups(page, args, { space, keys, info });
  return [...additions, { typeDefs, members: { [`${connection}.${field}`]: { cost, resolve } } }];
};

interface Scope {
  readonly space: Space;
  readonly keys: readonly NamedKey[];
  readonly info: GraphQLResolveInfo;
}

async function readGroups(page: Page, args: GroupsArgs, scope: Scope): Promise<readonly ShownGroup[]> {
  const limit = args.first ?? maxShownGroups;
  if (limit < 1 || limit > maxShownGroups)
    throw new BadInputError('first', `must be from 1 to ${maxShownGroups}`);
  const offset = args.offset ?? 0;
  if (offset < 0) throw new BadInputError('offset', 'must be 0 or more');
  const by = parseGroupKeys(args.by ?? [], scope.keys);
  const order = parseGroupOrder(scope.space, args.orderBy, by);
  const offsets = await offsetsOf(args.timeZone?.trim() ?? 'UTC');
  if (offsets === null)
    throw new BadInputError(
      'timeZone',
      'must be a name such as "Europe/Berlin", or an offset such as "+05:30"',
    );
  const grouping: Grouping = {
    by,
    sum: neededFields(['sum', 'average'], order, scope),
    min: neededFields(['min'], order, scope),
    max: neededFields(['max'], order, scope),
    offsets: by.some(({ period }) => period !== null) ? offsets : utc,
  };
  const all = await page.readGroups(grouping);
  // A part of the groups would look like all of them.
  if (args.first == null && all.length > offset + limit) {
    const extensions = { code: 'LIMIT_EXCEEDED', limit: 'groups', max: limit, actual: all.length };
    const message = `A list may have ${limit} groups at most; this one has ${all.length}: give first and offset, or narrow the filter`;
    throw new GraphQLError(message, { extensions });
  }
  const shown = firstGroups(all, { order, grouping, limit: offset + limit }).slice(offset);
  return shown.map((group) => ({ group, grouping }));
}

/** Those that the operation selects or orders by: one scan computes all of them. */
function neededFields(
  kinds: readonly [TotalKind, ...TotalKind[]],
  order: readonly GroupOrderStep[],
  { space, info }: Scope,
): readonly SpaceField[] {
  const isKind = (name: string) => kinds.some((kind) => kind === name);
  const totals = fieldsInside(info.fieldNodes, info.fragments).filter(({ name }) => isKind(name.value));
  const names = new Set(fieldsInside(totals, info.fragments).map(({ name }) => name.value));
  return totalFieldsOf(space, kinds[0]).filter(
    (field) =>
      names.has(field.graphqlName) ||
      names.has(formerOf(field).graphqlName) ||
      order.some((step) => isKind(step.kind) && 'field' in step && step.field === field),
  );
}
