import { mapInSlices, runAtOnce, type SlicedWork } from '../../base/slices.js';
import { findOwnConstraint } from '../model/constraints.js';
import { isFormerSpace } from '../model/former-names.js';
import { getConstantDefault, startsAtNow } from '../model/initial-values.js';
import { chooseLabelFields } from '../model/label.js';
import type { SpaceNames } from '../model/names.js';
import type { Permissions } from '../model/permissions.js';
import {
  listChangeableFields,
  listDeclaredSpaces,
  findSpace,
  getRelationName,
  isDerived,
  type Space,
  type SpaceField,
} from '../model/space.js';
import { listFilterKeys } from '../query/filter-keys.js';
import { listFieldOperators } from '../query/filter.js';
import { findSortName, getOrdersByName, leadsIndex } from '../query/order.js';
import { listUpsertKeys } from '../query/upserts.js';
import { toEnumMemberName } from '../values/enum-type.js';
import type { FieldType } from '../values/field-type.js';
import { getFieldType } from '../values/field-types.js';
import {
  createClientView,
  findRootField,
  inspectMutation,
  type ClientView,
  type DescribedApi,
  type MutationAccess,
} from './client-view.js';
import { describeConstraints, type ConstraintDescription } from './constraint-description.js';
import { describeDependents, type DependentsDescription } from './dependents-description.js';
import { describeFormerNames, type FormerNamesDescription } from './former-name-description.js';
import { describeGroups, type GroupsDescription } from './group-description.js';
import {
  canHideRelatedRows,
  canHideRows,
  describeHiding,
  type HidingDescription,
} from './hiding-description.js';
import { collectActionRules } from './row-denials.js';
import { describeUpdateRequirement, isTestedByRowRule } from './write-requirements.js';

/*
 * Builds the response of /spaces.json: the spaces that one client may read, their GraphQL names, and what the client may do with them.
 * The web UIs build their tables and forms from this response.
 */

export interface SpaceDescription extends Omit<SpaceNames, 'code'>, RowLabelDescription {
  /**
   * The names of the bulk mutation and its input, such as `removeEmployees` and `RemoveEmployeesInput`. Empty if there
   * is no such mutation.
   */
  readonly removeMany: { readonly name: string; readonly input: string };
  readonly updateMany: { readonly name: string; readonly input: string };
  /** The fields of each key by which an upsert can find a row, if the client may read them. The primary key is first. */
  readonly upsertKeys: readonly (readonly string[])[];
  /** The name in config.yaml, which commands take. */
  readonly declaredName: string;
  /** The name of the list query before the space was renamed, which old links still use. */
  readonly formerMany?: string | undefined;
  readonly groups: GroupsDescription;
  /** The name of the history query, such as `employeeHistory`. Absent if the client may not use the query. */
  readonly history?: string | undefined;
  /** The names of the filter keys `and` and `or`, which get a trailing underscore if a field has the same name. */
  readonly filterKeys: { readonly and: string; readonly or: string };
  /** The filter key for full-text search, and the searched fields. Absent if the client cannot search. */
  readonly search?: {
    readonly key: string;
    readonly fields: readonly string[];
    /** False if config.yaml has no `search`, so that `fields` are the default. */
    readonly isDeclared: boolean;
  };
  /** The mutations that exist, and that the client may use. A rule can still refuse a single row. */
  readonly can: Readonly<Record<'add' | 'update' | 'remove' | 'removeMany', boolean>>;
  /** True if the client can use no mutation of the space. */
  readonly isReadOnly: boolean;
  /** Present if rules deny the client something in only some rows. /denials.json then tells in which. */
  readonly hasDenials?: true;
  /** Present if a rule can hide rows from the client, whether or not such rows exist. */
  readonly omitsHidden?: true;
  /** The stored fields. Every row also has an `id`, which is listed only if it is a declared field. */
  readonly fields: readonly FieldDescription[];
  /** The derived fields that the client may read. */
  readonly derived: readonly FieldDescription[];
  /** The field that refers to the parent of a row. Absent if the space is no tree, or the client may not follow that tree. */
  readonly treeField?: string | undefined;
  readonly referrers: readonly ReferrerDescription[];
  readonly dependents: DependentsDescription;
}

interface RowLabelDescription {
  /** The fields that the UIs show as the name of a row. Empty if the client can read no such field. */
  readonly labelFields: readonly string[];
  /** The first label field that is a string and that the client can filter by, or null. */
  readonly label: string | null;
}

type CopiedProperty = 'isKey' | 'isNullable' | 'isMultiline' | 'collation' | 'min' | 'max' | 'description';

export interface FieldDescription extends Pick<SpaceField, CopiedProperty>, HidingDescription {
  readonly name: string;
  /** The name of the scalar or enum. */
  readonly type: string;
  readonly input: FieldType['input'];
  readonly example: string | null;
  /**
   * The role of the field in a sharded space. `key`: a part of the sharding key, which cannot be updated. `bucket`: the
   * field that stores the row's bucket, which no input has.
   */
  readonly sharding?: 'key' | 'bucket';
  /** The filter operators, such as `startsWith`. Empty if the client cannot filter by the field. */
  readonly operators: readonly string[];
  /** True if the input of a new row must have a value. */
  readonly isRequired: boolean;
  /** Whether the client may give the field in a new row, in an update, and in `expected` (optimistic locking). */
  readonly can: Readonly<Record<'add' | 'update' | 'expect', boolean>>;
  /** A sentence that names the missing permission, or the rules that can refuse an update of the field. */
  readonly updateRequirement?: string | undefined;
  /** Present if a rule of the whole row tests this field, so that its value can be the reason of a refused write. */
  readonly isTestedByRule?: true;
  /** The values of an enum, by their names in GraphQL. */
  readonly values: readonly string[] | null;
  /** The values of an enum as they are declared and stored: `in-progress` for `in_progress`. */
  readonly valueTexts: readonly string[] | null;
  /** False if the client lacks the permission of the field. */
  readonly isReadable: boolean;
  /** True if a row-level rule can hide the value in some rows. A hidden value is null. */
  readonly hasReadRule: boolean;
  /** The declared default, such as `now`. Null if there is no default, or the client may not read the field. */
  readonly default: SpaceField['default'];
  /** The value of `orderBy.field` that sorts by this field. Null unless the client can use that order with any filter. */
  readonly order: string | null;
  /** True if an index begins with the field, so that a filter by it is fast. */
  readonly isIndexed: boolean;
  /** Null if the field is no reference, or the client may not read its target. */
  readonly relation: RelationDescription | null;
  /** The constraints that read the field. Absent if there are none. */
  readonly constraints?: readonly ConstraintDescription[];
  /** Absent if the field has no `renamed_from`. */
  readonly former?: FormerNamesDescription;
}

/**
 * The relation of a reference field, such as `department`. `many` is the list query of the target, such as
 * `departments`.
 */
export interface RelationDescription extends RowLabelDescription {
  readonly name: string;
  readonly many: string;
  /** True if the client may filter by the related row. */
  readonly canFilter: boolean;
  /** The value of `orderBy.field` that sorts by the label. Absent if the label is the id, or the client cannot use that order. */
  readonly labelOrder?: string | undefined;
  /** What happens to the referring row when the related row is removed. */
  readonly onRemove: SpaceField['onRemove'];
}

/** A list of the rows that refer to this space, such as `Department.employees`. */
export interface ReferrerDescription {
  readonly name: string;
  /** The name of the single row, if the reference has `inverse_row`. */
  readonly rowName?: string | undefined;
  /** The list query of the referring space. */
  readonly many: string;
  /** The reference field, such as `departmentId`. */
  readonly field: string;
  /** Whether the client may nest new rows of the list in the add and update mutations of this space. */
  readonly canAddIn: Readonly<Record<'add' | 'update', boolean>>;
  /** Whether the client may update, and remove, rows of the list in the update mutation of this space. */
  readonly canUpdate: boolean;
  readonly canRemove: boolean;
  /** Present if a rule can hide rows of the list from the client. */
  readonly omitsHidden?: true;
}

const findFilterKeyName = (space: Space, kind: 'and' | 'or' | 'search'): string =>
  listFilterKeys(space).find((key) => key.kind === kind)?.name ?? kind;

/** Describes the spaces that a client with these permissions may read. */
export const describeSpaces = (api: DescribedApi, permissions: Permissions): readonly SpaceDescription[] =>
  runAtOnce(describeSpacesInSlices(api, permissions));

/** Does the work of `describeSpaces` in slices. */
export function describeSpacesInSlices(
  api: DescribedApi,
  permissions: Permissions,
): SlicedWork<SpaceDescription[]> {
  const view = createClientView(api, permissions);
  const readable = listDeclaredSpaces(api.spaces).filter(({ names }) => view.allows(`Query.${names.many}`));
  return mapInSlices(readable, (space) => describeSpace(space, view));
}

type RowMutations = Readonly<Record<'add' | 'update', MutationAccess>>;

function describeSpace(space: Space, view: ClientView): SpaceDescription {
  const { code: _code, ...names } = space.names;
  const add = inspectMutation(`add${names.type}`, view);
  const update = inspectMutation(`update${names.type}`, view);
  const remove = inspectMutation(`remove${names.type}`, view);
  const removeMany = inspectMutation(`remove${names.types}`, view);
  const updateMany = inspectMutation(`update${names.types}`, view);

  const fields = describeFields(space, { add, update }, view);
  const can = {
    add: add.isAllowed,
    update: fields.some((field) => field.can.update),
    remove: remove.isAllowed,
    removeMany: removeMany.isAllowed,
  };
  const formerSpace = view.spaces.find(({ renamedTo }) => renamedTo === space.name);

  return {
    ...names,
    removeMany: { name: removeMany.name, input: removeMany.input },
    updateMany: { name: updateMany.name, input: updateMany.input },
    upsertKeys: listReadableUpsertKeys(space, view),
    declaredName: space.name,
    formerMany: formerSpace?.names.many,
    groups: describeGroups(space, view),
    history: findHistoryQuery(space, view),
    filterKeys: { and: findFilterKeyName(space, 'and'), or: findFilterKeyName(space, 'or') },
    ...describeSearch(space, view),
    can,
    isReadOnly: !Object.values(can).includes(true),
    ...(collectActionRules(space, view).size > 0 && { hasDenials: true }),
    ...(canHideRows(space, view) && { omitsHidden: true }),
    fields,
    derived: describeDerivedFields(space, view),
    treeField: findTreeField(space, view),
    ...describeLabel(space, view),
    referrers: describeReferrers(space, { add, update }, view),
    dependents: describeDependents(space, view),
  };
}

function listReadableUpsertKeys(space: Space, view: ClientView): SpaceDescription['upsertKeys'] {
  return listUpsertKeys(space)
    .map((key) => key.map(({ graphqlName }) => graphqlName))
    .filter((key) => key.every((name) => view.allows(`${space.names.type}.${name}`)));
}

function findHistoryQuery({ names }: Space, { schema, allows }: ClientView): string | undefined {
  const query = findRootField(schema.getQueryType(), `${names.one}History`);
  return query !== undefined && allows(`Query.${query.name}`) ? query.name : undefined;
}

function describeSearch(space: Space, view: ClientView): Pick<SpaceDescription, 'search'> {
  const key = findFilterKeyName(space, 'search');
  if (space.search.length === 0 || !canFilter(space, key, view)) return {};
  const fields = space.search.map(({ graphqlName }) => graphqlName);
  return { search: { key, fields, isDeclared: space.isSearchDeclared } };
}

function describeFields(
  space: Space,
  { add, update }: RowMutations,
  view: ClientView,
): readonly FieldDescription[] {
  return space.fields.map((field) => {
    const name = field.graphqlName;
    const isImmutable = findOwnConstraint(space, field, 'immutable') !== undefined;
    const isChangeable = listChangeableFields(space).includes(field) && !isImmutable && !view.isReadOnly;
    const can = {
      add: add.accepts(name),
      update: isChangeable && update.accepts(name),
      expect: view.allows(`${space.names.supportTypes.expectedInput}.${name}`),
    };
    return {
      ...describeField(space, field, view),
      isRequired: add.requiredFields.includes(name),
      can,
      updateRequirement: isChangeable ? describeUpdateRequirement(space, field, { update, view }) : undefined,
      ...((can.add || can.update) && isTestedByRowRule(space, field, view) && { isTestedByRule: true }),
    };
  });
}

function describeDerivedFields(space: Space, view: ClientView): readonly FieldDescription[] {
  const can = { add: false, update: false, expect: false };
  return space.derived
    .map((field) => ({ ...describeField(space, field, view), isRequired: false, can }))
    .filter(({ isReadable }) => isReadable);
}

function findTreeField({ fields, names }: Space, view: ClientView): string | undefined {
  const field = fields.find(({ isTree }) => isTree);
  return view.allows(`${names.type}.ancestors`) ? field?.graphqlName : undefined;
}

function allowsOrder(space: Space, name: string, view: ClientView): boolean {
  const variants = getOrdersByName(space).get(name) ?? [];
  return variants.flatMap(({ parts }) => parts).every((part) => view.canCompare(space, part));
}

function findLabelOrder(space: Space, reference: SpaceField, view: ClientView): string | undefined {
  const order = [...getOrdersByName(space).values()].flat().find(({ labelOf }) => labelOf === reference);
  if (order === undefined || view.isReadOnly) return undefined;
  // The index of the reference already has the order of a label that begins with the id.
  const { derivation } = order.field;
  const beginsWithId = derivation?.kind === 'related' && derivation.operand?.isKey === true;
  return !beginsWithId && allowsOrder(space, order.name, view) ? order.name : undefined;
}

/** Describes the properties of a field that do not depend on mutations. */
function describeField(
  space: Space,
  field: SpaceField,
  view: ClientView,
): Omit<FieldDescription, 'isRequired' | 'can'> {
  const { graphqlName, isKey, isNullable, isMultiline, min, max, description } = field;
  const { scalar, input, example = null } = getFieldType(field);
  const relation = isDerived(field) ? null : describeRelation(space, field, view);
  // The order by the primary key is named `ID`, whatever the name of its first field. An order by a label differs from that order.
  const hasKeyOrder = field === space.key[0] && relation?.labelOrder === undefined;
  const order = hasKeyOrder ? 'ID' : findSortName(space, field);
  const isReadable = view.allows(`${space.names.type}.${graphqlName}`);
  const isIndexed = leadsIndex(space, field);
  // The API is read-only exactly in select-only mode, in which the nodes can only sort by an index.
  const canSortWithoutIndex = !view.isReadOnly;
  const isSortable = order !== null && (isIndexed || canSortWithoutIndex);
  const canOrder = isSortable && allowsOrder(space, order, view);
  const operators = canFilter(space, graphqlName, view) ? listFieldOperators(field) : [];
  const declaredDefault = startsAtNow(field) ? 'now' : getConstantDefault(field);
  const constraints = describeConstraints(space, field);

  return {
    name: graphqlName,
    type: scalar.name,
    input,
    example,
    isKey,
    ...(space.shardingKey?.includes(field) && { sharding: 'key' }),
    ...(space.bucketField === field && { sharding: 'bucket' }),
    operators: operators.map((operator) => operator.graphqlName),
    isNullable,
    isMultiline,
    collation: field.collation,
    values: field.values?.map(toEnumMemberName) ?? null,
    valueTexts: field.values,
    isReadable,
    hasReadRule: field.readRule !== null,
    ...describeHiding(space, field, view),
    default: isReadable ? declaredDefault : null,
    order: canOrder ? order : null,
    isIndexed,
    min,
    max,
    description,
    relation,
    ...(constraints.length > 0 && { constraints }),
    ...(field.renamedFrom !== null && { former: describeFormerNames(field) }),
  };
}

const canFilter = ({ names }: Space, key: string, { allows }: ClientView): boolean =>
  allows(`${names.supportTypes.filter}.${key}`);

function describeLabel(space: Space, view: ClientView): RowLabelDescription {
  const fields = chooseLabelFields(space, ({ graphqlName }) =>
    view.allows(`${space.names.type}.${graphqlName}`),
  );
  const filterableField = fields.find(
    (field) => getFieldType(field).input === 'text' && canFilter(space, field.graphqlName, view),
  );
  return {
    labelFields: fields.map(({ graphqlName }) => graphqlName),
    label: filterableField?.graphqlName ?? null,
  };
}

function describeRelation(space: Space, field: SpaceField, view: ClientView): RelationDescription | null {
  const target = view.spaces.find(({ name }) => name === field.references);
  const name = getRelationName(field);
  if (target === undefined || !view.allows(`${space.names.type}.${name}`)) return null;
  return {
    name,
    many: target.names.many,
    ...describeLabel(target, view),
    canFilter: canFilter(space, name, view),
    labelOrder: findLabelOrder(space, field, view),
    onRemove: field.onRemove,
  };
}

/**
 * Describes the lists of referring rows. The UIs load such a list with a filter on the reference, so the client must
 * be allowed to use that filter.
 */
function describeReferrers(
  parent: Space,
  { add, update }: RowMutations,
  view: ClientView,
): readonly ReferrerDescription[] {
  const { names, referrers } = parent;
  return referrers.flatMap(({ space, field, graphqlName: name, rowName }) => {
    const referringSpace = findSpace(space, view.spaces);
    const canList =
      view.allows(`${names.type}.${name}`) && canFilter(referringSpace, field.graphqlName, view);
    if (isFormerSpace(referringSpace) || !canList) return [];

    const canNest = (kind: 'add' | 'update' | 'remove') =>
      update.accepts(name) && view.allows(`${update.getFieldType(name)}.${kind}`);
    return {
      name,
      rowName,
      many: referringSpace.names.many,
      field: field.graphqlName,
      canAddIn: { add: add.accepts(name), update: canNest('add') },
      canUpdate: canNest('update'),
      canRemove: canNest('remove'),
      ...(canHideRelatedRows(parent, { space, field, isList: true }, view) && { omitsHidden: true }),
    };
  });
}
