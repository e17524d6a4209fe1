import {
  assertObjectType,
  getNamedType,
  Kind,
  type FieldNode,
  type GraphQLField,
  type GraphQLResolveInfo,
  type SelectionSetNode,
} from 'graphql';
import { listOperands } from '../model/derived.js';
import type { Space, SpaceField } from '../model/space.js';
import { chooseProjection, type Projection } from '../query/projection.js';
import { hasOwnResolver } from './own-resolvers.js';

/* Looks ahead in an operation, so that a resolver reads only what the fields below it will use. */

type Fragments = GraphQLResolveInfo['fragments'];

/**
 * Returns the fields that are selected directly inside `nodes`, including through fragments. `@skip` and `@include`
 * are ignored.
 */
export const collectSubfieldNodes = (
  nodes: readonly FieldNode[],
  fragments: Fragments,
): readonly FieldNode[] => nodes.flatMap(({ selectionSet }) => flattenSelectionSet(selectionSet, fragments));

function flattenSelectionSet(set: SelectionSetNode | undefined, fragments: Fragments): readonly FieldNode[] {
  return (set?.selections ?? []).flatMap((selection) => {
    if (selection.kind === Kind.FIELD) return selection;
    const fragment = selection.kind === Kind.INLINE_FRAGMENT ? selection : fragments[selection.name.value];
    return flattenSelectionSet(fragment?.selectionSet, fragments);
  });
}

/** A selected field, and its definition in the schema. */
interface Subfield {
  readonly node: FieldNode;
  readonly field: GraphQLField<unknown, unknown>;
}

/** Returns the fields that are selected inside `parents`, without `__typename` and fields that only other types have. */
function listSubfields(parents: readonly Subfield[], fragments: Fragments): readonly Subfield[] {
  return parents.flatMap((parent) => {
    const definitions = assertObjectType(getNamedType(parent.field.type)).getFields();
    return collectSubfieldNodes([parent.node], fragments).flatMap((node) => {
      const field = definitions[node.name.value];
      return field === undefined ? [] : { node, field };
    });
  });
}

/** Returns the field that is being resolved, once for each time that the operation selects it under its response key. */
function listResolvedFields({ parentType, fieldName, fieldNodes }: GraphQLResolveInfo): readonly Subfield[] {
  const field = parentType.getFields()[fieldName];
  if (field === undefined) throw new Error(`${parentType.name} has no field ${fieldName}`);
  return fieldNodes.map((node) => ({ node, field }));
}

const pickByName = (subfields: readonly Subfield[], name: string): readonly Subfield[] =>
  subfields.filter(({ field }) => field.name === name);

/** True if a plugin has wrapped the resolver of a field. The plugin can read values that the operation does not select. */
const isWrapped = ({ field }: Subfield): boolean => !hasOwnResolver(field);

/**
 * Returns the stored fields that the selections inside `parents` read from their rows. Null means that whole rows are needed:
 * a computed field or a plugin gets the rows, and might read any field.
 */
function listUsedFields(parents: readonly Subfield[], fragments: Fragments): readonly SpaceField[] | null {
  if (parents.some(isWrapped)) return null;

  const usedFields = new Set<SpaceField>();
  for (const subfield of listSubfields(parents, fragments)) {
    const { usesFields } = subfield.field.extensions;
    if (usesFields === undefined || isWrapped(subfield)) return null;
    for (const field of usesFields) usedFields.add(field);
  }
  return [...usedFields];
}

/** What an operation needs of one row. */
interface RowSelection {
  /** The stored fields to read. Undefined for the whole row. */
  readonly projection: Projection;
  /** True if a list below the row is selected. */
  readonly hasLists: boolean;
}

/** Finds out what is selected of the row that is being resolved. */
export function parseRowSelection(space: Space, info: GraphQLResolveInfo): RowSelection {
  const resolvedFields = listResolvedFields(info);
  const usedFields = listUsedFields(resolvedFields, info.fragments);
  const subfields = listSubfields(resolvedFields, info.fragments);
  return {
    projection: usedFields === null ? undefined : chooseProjection(space, usedFields),
    hasLists: subfields.some(({ field }) => field.extensions.needsOnlyId === true),
  };
}

/** Returns the fields that are selected of the rows in some subfields of the resolved field, and those from which they are derived. */
export function listFieldsSelectedOfRows(
  info: GraphQLResolveInfo,
  rowNames: readonly string[],
): readonly SpaceField[] {
  const subfields = listSubfields(listResolvedFields(info), info.fragments);
  const rows = rowNames.flatMap((name) => pickByName(subfields, name));
  const selected = listSubfields(rows, info.fragments).flatMap(
    ({ field }) => field.extensions.usesFields ?? [],
  );
  return selected.flatMap(withOperands);
}

const withOperands = (field: SpaceField): readonly SpaceField[] =>
  field.derivation === undefined ? [field] : listOperands(field.derivation).flatMap(withOperands);

/** What an operation needs of a connection. */
export interface ConnectionSelection {
  /** False if only counts and aggregates are selected. Finding the first rows can take longer than counting. */
  readonly needsRows: boolean;
  /** True if the connection must know whether another page follows. */
  readonly needsPageInfo: boolean;
  /** True if a field is selected that tells where the page was read. A live query then does not keep the page for its next run. */
  readonly needsPosition: boolean;
  /** True if the connection makes cursors, which need the fields of the order. */
  readonly needsCursors: boolean;
  /** The stored fields that are selected of each row. Undefined for whole rows. */
  readonly projection: Projection;
}

/** The selection of code that can use every part of a connection. */
export const wholeConnection: ConnectionSelection = {
  needsRows: true,
  needsPageInfo: true,
  needsPosition: true,
  needsCursors: true,
  projection: undefined,
};

/** The fields of a connection that can be resolved without reading a page of rows. */
const fieldsWithoutPage = new Set(['totalCount', 'groups']);

/** The fields of a connection that can change while its rows stay: the end of the change log, and the node. */
const positionFields = new Set(['changesCursor', 'answeredBy']);

/** Finds out what is selected of the connection that is being resolved. */
export function parseConnectionSelection(space: Space, info: GraphQLResolveInfo): ConnectionSelection {
  const { fragments } = info;
  const resolvedFields = listResolvedFields(info);
  const connectionFields = listSubfields(resolvedFields, fragments);
  const edgeFields = listSubfields(pickByName(connectionFields, 'edges'), fragments);

  const needsRows = connectionFields.some(({ field }) => !fieldsWithoutPage.has(field.name));
  const isSeenByPlugin = [...resolvedFields, ...connectionFields, ...edgeFields].some(isWrapped);
  if (isSeenByPlugin) return { ...wholeConnection, needsRows };

  const needsPageInfo = pickByName(connectionFields, 'pageInfo').length > 0;
  const needsPosition = connectionFields.some(({ field }) => positionFields.has(field.name));
  const rowParents = [...pickByName(connectionFields, 'nodes'), ...pickByName(edgeFields, 'node')];
  const usedFields = listUsedFields(rowParents, fragments);
  const projection = usedFields === null ? undefined : chooseProjection(space, usedFields);
  const needsCursors = needsPageInfo || pickByName(connectionFields, 'edges').length > 0;
  return { needsRows, needsPageInfo, needsPosition, needsCursors, projection };
}
