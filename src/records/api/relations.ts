import type { RecordContext } from '../context.js';
import { getFormerRelationName } from '../model/former-names.js';
import type { Id } from '../model/ids.js';
import { listRelationPermissions, toReadPermission, listPermissionsToSelect } from '../model/permissions.js';
import { Row } from '../model/row.js';
import { alwaysHasTarget, findSpace, type Space } from '../model/space.js';
import { listRelationKeys, type RelationKey } from '../query/filter-keys.js';
import {
  createCompoundFilter,
  createIdFilter,
  everyRow,
  intersectFilters,
  noRow,
  toRelationFilter,
} from '../query/filter.js';
import { createFirstRowsRead } from '../query/read.js';
import type { MaskedRow } from '../store/masks.js';
import { resolveConnection } from './connection.js';
import { isCustomRow, isReturnedAsStored } from './custom-rows.js';
import {
  buildFieldDeprecation,
  buildSpaceDeprecation,
  buildSchemaMembers,
  type SpaceFeature,
  type SchemaMember,
} from './feature.js';
import { cacheBySelection } from './field-cache.js';
import { buildListCost, createListFieldParser, printPageArguments } from './lists.js';
import { createPageRequest, type PageArgs, createListParent, type ListArguments } from './page.js';
import { getRootReadMode } from './read-options.js';
import { createRowByIdReader } from './row-by-id.js';
import { guardWithReadRule } from './rows.js';
import { printLines } from './sdl.js';
import { parseRowSelection } from './selections.js';

/**
 * Adds the fields that follow a reference between spaces in both directions: to the target row, as in `Employee.department`, and back to
 * the list of referring rows, as in `Department.employees`. The store batches the reads.
 */
export const relationsFeature: SpaceFeature = (space, { spaces }) => {
  const relations = listRelationKeys(space);
  const generate = () => ({
    definitions: printLines(relations, (relation) => printRelation(space, relation, spaces)),
    members: buildSchemaMembers(relations, (relation) => {
      const member = buildMember(space, relation, spaces);
      return [relation.name, { ...member, ...buildRelationDeprecation(relation, spaces) }];
    }),
  });
  return [{ typeName: space.names.type, names: relations.map(({ name }) => name), generate }];
};

function buildMember(space: Space, relation: RelationKey, spaces: readonly Space[]): SchemaMember {
  if (relation.hasMany) return buildListMember(space, relation, spaces);
  return relation.isList
    ? buildInverseRowMember(space, relation, spaces)
    : buildTargetMember(space, relation, spaces);
}

function describeList({ names }: Space, { isList, isRecursive }: RelationKey): string {
  if (!isRecursive) return `The rows that refer to this ${names.one}.`;
  return `The rows on all levels ${isList ? 'below' : 'above'} this ${names.one}.`;
}

function printRelation(space: Space, relation: RelationKey, spaces: readonly Space[]): string {
  const relatedSpace = findSpace(relation.space, spaces);
  if (relation.hasMany) {
    const { connection } = relatedSpace.names.supportTypes;
    const description = `"${describeList(space, relation)} Uses the read options of the root field."`;
    return `${description} ${relation.name}(${printPageArguments(relatedSpace)}): ${connection} @semanticNonNull`;
  }

  const directive =
    !relation.isList && alwaysHasTarget(space, relation.field, relatedSpace) ? ' @semanticNonNull' : '';
  return `${relation.name}: ${relatedSpace.names.type}${directive}`;
}

/**
 * Returns the former name and the deprecation that a relation inherits from its reference field. A list is also deprecated if it
 * lists a renamed space under the former name.
 */
export function buildRelationDeprecation(relation: RelationKey, spaces: readonly Space[]): SchemaMember {
  const fromField = buildFieldDeprecation(relation.field, () =>
    relation.isRecursive ? relation.name : getFormerRelationName(relation),
  );
  if (!relation.isList) return fromField;
  const fromSpace = buildSpaceDeprecation(findSpace(relation.space, spaces));
  return { ...fromField, ...fromSpace };
}

/** Builds the resolver and permissions of a field such as `Employee.department`. */
function buildTargetMember(
  space: Space,
  { space: targetName, field }: RelationKey,
  spaces: readonly Space[],
): SchemaMember {
  const target = findSpace(targetName, spaces);
  const readRow = createRowByIdReader(target);
  const resolver = guardWithReadRule(space, field, (row, _args, context, info) => {
    const id = Row.idPart(row, field);
    if (id === null) return null;
    return readRow(context.store, { id, mode: getRootReadMode(context, info), info });
  });
  return {
    requires: [toReadPermission(targetName), ...listPermissionsToSelect(field)],
    usesFields: [field],
    ...resolver,
  };
}

/** Builds the resolver, permissions and cost of a field such as `Department.employees`. */
function buildListMember(space: Space, relation: RelationKey, spaces: readonly Space[]): SchemaMember {
  const referringSpace = findSpace(relation.space, spaces);
  // Only a space whose primary key is a single field can be referred to.
  const [idField] = space.key;
  const parseListField = createListFieldParser(referringSpace, spaces);
  return {
    requires: listRelationPermissions(relation),
    usesFields: [idField],
    needsOnlyId: true,
    cost: buildListCost(referringSpace, spaces),
    resolve(row: MaskedRow, args: PageArgs, context: RecordContext, info) {
      const refersTo = { field: relation.field, id: Row.idPart(row, idField) };
      const { list, selection } = parseListField(args, info);
      const { store } = context;
      const { permissions } = context.identity;
      const mode = getRootReadMode(context, info);
      const options = { store, mode, selection };
      if (!relation.isRecursive)
        return resolveConnection(createPageRequest(list, { store, permissions, refersTo }), options);

      const readList = (narrowed: ListArguments) =>
        resolveConnection(createPageRequest(narrowed, { store, permissions }), options);
      const relatives = narrowToTree(list, relation, refersTo.id);
      const canWithholdParent = !relation.isList && isCustomRow(row);
      if (!canWithholdParent) return readList(relatives);
      return isReturnedAsStored(row, { space, field: relation.field, spaces, store, mode }).then(
        (hasStoredParent) => readList(hasStoredParent ? relatives : { ...list, filter: noRow }),
      );
    },
  };
}

/** The descendants of a row are the rows that have it as an ancestor, and vice versa. */
function narrowToTree(list: ListArguments, { space, field, isList }: RelationKey, id: Id): ListArguments {
  const opposite = { space, by: field.name, isList: !isList, isRecursive: true };
  const related = toRelationFilter(opposite, createIdFilter(list.space, id));
  return { ...list, filter: intersectFilters([list.filter, createCompoundFilter({ $related: [related] })]) };
}

/** Builds the resolver and permissions of a field such as `Employee.profile`: the first row of a list that has at most one. */
function buildInverseRowMember(space: Space, relation: RelationKey, spaces: readonly Space[]): SchemaMember {
  const referringSpace = findSpace(relation.space, spaces);
  const [idField] = space.key;
  const getSelection = cacheBySelection((info) => parseRowSelection(referringSpace, info));
  return {
    requires: listRelationPermissions(relation),
    usesFields: [idField],
    async resolve(row: Row, _args: unknown, context: RecordContext, info) {
      const parent = createListParent(everyRow, { field: relation.field, id: Row.idPart(row, idField) });
      const selection = {
        space: referringSpace,
        filter: parent.filter,
        mode: getRootReadMode(context, info),
      };
      const fields = getSelection(info).projection;
      const { rows } = await context.store.read({
        ...createFirstRowsRead(selection, 1),
        parent,
        fields,
        omitsPosition: true,
      });
      return rows[0] ?? null;
    },
  };
}
