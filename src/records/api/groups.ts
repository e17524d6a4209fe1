import { GraphQLError, type GraphQLResolveInfo } from 'graphql';
import { toFormerField } from '../model/former-names.js';
import type { Space, SpaceField } from '../model/space.js';
import { listGroupKeys, maxGroupKeys, listFieldsForTotal, type TotalKind } from '../query/grouping.js';
import type { RowConnection } from './connection.js';
import type { FieldCost, SchemaMember, SpaceFeature } from './feature.js';
import { cacheByArguments } from './field-cache.js';
import {
  maxReturnedGroups,
  parseGroupsRequest,
  pickGroups,
  type GroupsArgs,
  type GroupsRequest,
} from './group-requests.js';
import { defineGroupTypes, type GroupSource } from './group-types.js';
import { countCost } from './lists.js';
import { collectSubfieldNodes } from './selections.js';

/**
 * Adds the field `groups` to a connection such as `EmployeeConnection`. The field aggregates rows like GROUP BY in
 * SQL.
 */
export const groupsFeature: SpaceFeature = (space, api) => {
  const { connection } = space.names.supportTypes;
  const field = api.names.allocate('groups', { needs: (name) => [`${connection}.${name}`] });
  const { additions, groupType, keyEnum, orderInput } = defineGroupTypes(space, api);

  function generate() {
    const byArgument = `"Up to ${maxGroupKeys} values to group by. If omitted, all rows form one group." by: [${keyEnum}!]`;
    const timeZoneArgument =
      '"The time zone for grouping by hours, days and longer periods: a name such as Europe/Berlin, or an offset such as +05:30. The default is UTC." timeZone: String';
    const hasTimes = listGroupKeys(space).some(({ period }) => period === 'day');
    const definitions = `
      "Aggregates the items that match the filter, across all pages."
      ${field}(
        ${keyEnum === null ? '' : byArgument}
        ${hasTimes ? timeZoneArgument : ''}
        "By default, and to break ties, groups are ordered by the values of \`by\`, ascending."
        orderBy: ${orderInput}
        "Number of groups: 1 to ${maxReturnedGroups}. If omitted, all groups are returned, and the field fails if there are more than ${maxReturnedGroups}."
        first: Int
        "Number of groups to skip."
        offset: Int
      ): [${groupType}!]!`;
    return { definitions, members: { [field]: buildGroupsMember(space) } };
  }
  return [...additions, { typeName: connection, names: [field], generate }];
};

const cost: FieldCost = {
  work: countCost,
  items: { by: ['first'], max: maxReturnedGroups, otherwise: maxReturnedGroups, singleWithout: 'by' },
};

function buildGroupsMember(space: Space): SchemaMember {
  const getRequest = cacheByArguments((args: GroupsArgs, info) =>
    parseGroupsRequest(args, {
      space,
      keys: listGroupKeys(space),
      listSelectedFields: (kind) => listSelectedFields(space, kind, info),
      omitsCounts: collectSubfieldNodes(info.fieldNodes, info.fragments).every(
        ({ name }) => name.value !== 'count',
      ),
    }),
  );
  const resolve = (page: RowConnection, args: GroupsArgs, _context: unknown, info: GraphQLResolveInfo) =>
    readGroups(page, getRequest(args, info));
  return { cost, resolve };
}

function readGroups(page: RowConnection, request: GroupsRequest): Promise<readonly GroupSource[]> {
  const { grouping, offset, first } = request;
  return page.readGroups(grouping).then((allGroups) => {
    // Without `first`, the client would mistake a truncated list for all groups.
    if (first === null && allGroups.length > offset + maxReturnedGroups)
      throw createTooManyGroupsError(maxReturnedGroups, allGroups.length);
    return pickGroups(allGroups, request).map((group) => ({ group, grouping }));
  });
}

function createTooManyGroupsError(max: number, actual: number): GraphQLError {
  const message = `A list may have ${max} groups at most; this one has ${actual}: give first and offset, or narrow the filter`;
  return new GraphQLError(message, { extensions: { code: 'LIMIT_EXCEEDED', limit: 'groups', max, actual } });
}

/** Returns the fields for which the query selects an aggregate of this kind: `salary` for `sum { salary }`. */
function listSelectedFields(space: Space, kind: TotalKind, info: GraphQLResolveInfo): readonly SpaceField[] {
  const groupSelections = collectSubfieldNodes(info.fieldNodes, info.fragments);
  const aggregateSelections = groupSelections.filter(({ name }) => name.value === kind);
  const fieldSelections = collectSubfieldNodes(aggregateSelections, info.fragments);
  const selectedNames = new Set(fieldSelections.map(({ name }) => name.value));

  // A renamed field can also be selected by its former name.
  const isSelected = (field: SpaceField) =>
    selectedNames.has(field.graphqlName) || selectedNames.has(toFormerField(field).graphqlName);
  return listFieldsForTotal(space, kind).filter(isSelected);
}
