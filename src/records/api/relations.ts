import type { RecordContext } from '../context.js';
import { formerRelationName } from '../model/former-names.js';
import { privatePermissionsOf, readOf, selectPermissionsOf } from '../model/permissions.js';
import { Row } from '../model/row.js';
import { alwaysHasTarget, findSpace, type Space } from '../model/space.js';
import { filterKeysOf, type RelationKey } from '../query/filter-keys.js';
import { rowById } from '../query/read.js';
import { historyOf, historyOfSpace, membersOf, type Feature, type Member } from './feature.js';
import { listCostOf, pageArguments } from './lists.js';
import { parsePageRequest, readPage, type PageArgs } from './page.js';
import { rootModeOf } from './read-options.js';
import { whereShown } from './rows.js';
import { lines } from './sdl.js';

/** References in both directions: `Employee.department` and `Department.employees`. The store combines their reads. */
export const relations: Feature = (space, { spaces }) => {
  const { one, type } = space.names;
  const keys = filterKeysOf(space).filter((key) => key.kind === 'relation');
  const define = ({ name, space: otherName, field, isList }: RelationKey): string => {
    const other = findSpace(otherName, spaces);
    return isList
      ? `"The rows that refer to this ${one}. Uses the read options of the root field." ${name}(${pageArguments(other.names.type)}): ${other.names.type}Connection @semanticNonNull`
      : `${name}: ${other.names.type}${alwaysHasTarget(space, field, other) ? ' @semanticNonNull' : ''}`;
  };
  return {
    typeDefs: keys.length === 0 ? '' : `extend type ${type} { ${lines(keys, define)} }`,
    members: membersOf(keys, (key) => [
      `${type}.${key.name}`,
      { ...(key.isList ? listOf : targetOf)(space, key, spaces), ...historyOfRelation(key, spaces) },
    ]),
  };
};

export function historyOfRelation(key: RelationKey, spaces: readonly Space[]): Member {
  return {
    ...historyOf(key.field, () => formerRelationName(key)),
    ...(key.isList && historyOfSpace(findSpace(key.space, spaces))),
  };
}

export const relationPermissionsOf = ({ space, field }: RelationKey): readonly string[] => [
  readOf(space),
  ...privatePermissionsOf([field]),
];

function targetOf(space: Space, { space: name, field }: RelationKey, spaces: readonly Space[]): Member {
  const target = findSpace(name, spaces);
  return {
    requires: [readOf(name), ...selectPermissionsOf(field)],
    ...whereShown(space, field, (row: Row, _args, context: RecordContext, info) => {
      const id = Row.idPart(row, field);
      return id === null ? null : context.store.read(rowById(target, id, rootModeOf(context, info)));
    }),
  };
}

function listOf({ key }: Space, relation: RelationKey, spaces: readonly Space[]): Member {
  const [source, { field }] = [findSpace(relation.space, spaces), relation];
  return {
    requires: relationPermissionsOf(relation),
    cost: listCostOf(source, spaces),
    resolve(row: Row, args: PageArgs, context: RecordContext, info) {
      const request = parsePageRequest(source, args, {
        spaces,
        store: context.store,
        refersTo: { field, id: Row.idPart(row, key[0]) },
      });
      return readPage(request, context.store, rootModeOf(context, info), info);
    },
  };
}
