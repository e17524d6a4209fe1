import { getNamedType, isInputObjectType, isRequiredInputField, type GraphQLSchema } from 'graphql';
import { labelOf } from '../model/label.js';
import type { SpaceNames } from '../model/names.js';
import type { Permissions } from '../model/permissions.js';
import {
  changeableFieldsOf,
  declaredOf,
  findSpace,
  orderNameOf,
  relationNameOf,
  type Space,
  type SpaceField,
} from '../model/space.js';
import { filterKeysOf } from '../query/filter-keys.js';
import { operatorsOf } from '../query/filter.js';
import { conditionOf, ordersBy } from '../query/order.js';
import { upsertKeysOf } from '../query/upserts.js';
import { nameOfValue } from '../values/enum-type.js';
import type { FieldType } from '../values/field-type.js';
import { fieldTypeOf } from '../values/field-types.js';
import { findMember } from './feature.js';
import { describeGroups, type GroupsDescription } from './group-description.js';

/* The response of /spaces.json: the spaces that a client may read, with their GraphQL names. The web UIs build their forms from it. */

export interface SpaceDescription extends Omit<SpaceNames, 'code'>, Label {
  /** `removeEmployees`, `RemoveEmployeesInput`; empty if there is no such mutation. */
  readonly removeMany: { readonly name: string; readonly input: string };
  readonly updateMany: { readonly name: string; readonly input: string };
  /** The fields of each key by which an upsert can find a row, if the client may read them. The primary key is first. */
  readonly upsertKeys: readonly (readonly string[])[];
  /** The `many` of a renamed space before the rename, which old links have. */
  readonly formerMany?: string | undefined;
  readonly groups: GroupsDescription;
  /** `employeeHistory`, if the client may use it. */
  readonly history?: string | undefined;
  /** These keys of a filter give way to fields of the same name. */
  readonly filterKeys: { readonly and: string; readonly or: string };
  /** The key of a filter that searches by words, and its fields. Absent if there is none, or the client may not use it. */
  readonly search?: {
    readonly key: string;
    readonly fields: readonly string[];
    readonly isDeclared: boolean;
  };
  /** The mutations that exist, and that the client may use. A rule can still refuse a single row. */
  readonly can: Readonly<Record<'add' | 'update' | 'remove' | 'removeMany', boolean>>;
  /** True if the client can use none of them. */
  readonly isReadOnly: boolean;
  /** As declared. Every row has an `id`, which is among them only if it is a field. */
  readonly fields: readonly FieldDescription[];
  readonly referrers: readonly ReferrerDescription[];
  /** The lists whose rows a removal can take along, at any level, or whose reference it can clear. */
  readonly dependents: Readonly<Record<'removed' | 'cleared', readonly string[]>>;
}

interface Label {
  /** The fields that the UIs show as the name of a row. Empty if the client can read none. */
  readonly labelFields: readonly string[];
  /** The first of them that is a text, and that the client can filter by. */
  readonly label: string | null;
}

type AsDeclared = 'isKey' | 'isNullable' | 'isMultiline' | 'collation' | 'min' | 'max' | 'description';

export interface FieldDescription extends Pick<SpaceField, AsDeclared> {
  readonly name: string;
  /** The name of the scalar or enum. */
  readonly type: string;
  readonly input: FieldType['input'];
  readonly example: string | null;
  /** Only in a sharded space: a part of the sharding `key` cannot be updated, and no input has the `bucket`. */
  readonly sharding?: 'key' | 'bucket';
  /** Those of its filter, such as `startsWith`. Empty if it has none, or the client may not use it. */
  readonly operators: readonly string[];
  /** True if the input of a new row must have a value. */
  readonly isRequired: boolean;
  /** The inputs in which the client may give it: of a new row, of an update, and `expected`. */
  readonly can: Readonly<Record<'add' | 'update' | 'expect', boolean>>;
  /** The values of an enum, by their names in GraphQL. */
  readonly values: readonly string[] | null;
  /** The same values as they are declared and stored: `in-progress` for `in_progress`. */
  readonly valueTexts: readonly string[] | null;
  /** False if the client lacks the permission of the field. */
  readonly isReadable: boolean;
  /** True if a rule can hide the value of a row, which then is null. */
  readonly hasReadRule: boolean;
  /** As declared, such as `now`. Null if there is none, or the client may not read the field. */
  readonly default: SpaceField['default'];
  /** The value of `orderBy.field`; null if the client cannot order every list by it. */
  readonly order: string | null;
  /** Null if the field is no reference, or the client may not read its target. */
  readonly relation: RelationDescription | null;
}

/** `department`, `departments`, `title` */
export interface RelationDescription extends Label {
  readonly name: string;
  readonly many: string;
  /** True if the client may filter by the related row. */
  readonly canFilter: boolean;
}

/** The field `departmentId` of `employees` refers to this space. */
export interface ReferrerDescription {
  readonly name: string;
  readonly many: string;
  readonly field: string;
  /** The mutations of this space that take new rows of the list, if the client may add them. */
  readonly canAddIn: Readonly<Record<'add' | 'update', boolean>>;
}

const filterKeyOf = (space: Space, kind: 'and' | 'or' | 'search'): string =>
  filterKeysOf(space).find((key) => key.kind === kind)?.name ?? kind;

interface Described {
  readonly spaces: readonly Space[];
  readonly schema: GraphQLSchema;
  /** True if the cluster refuses all mutations. */
  readonly isReadOnly?: boolean;
}

/** The schema as one client may use it. */
interface View extends Described {
  /** False also if the schema lacks this coordinate. */
  readonly allows: (coordinate: string) => boolean;
}

/** Describes the spaces that a client with these permissions may read. */
export function describeSpaces(described: Described, permissions: Permissions): readonly SpaceDescription[] {
  const allows = (coordinate: string): boolean => {
    const member = findMember(described.schema, coordinate);
    return member !== undefined && (member.extensions.requires ?? []).every((each) => permissions.has(each));
  };
  return declaredOf(described.spaces)
    .filter(({ names }) => allows(`Query.${names.many}`))
    .map((space) => describeSpace(space, { ...described, allows }));
}

/** A generated mutation. Its name can give way to one of the project, which can also reuse that of an absent one. */
function findMutation(wantedName: string, { schema, isReadOnly, allows }: View) {
  const mutation = Object.values(schema.getMutationType()?.getFields() ?? {}).find(
    ({ extensions }) => extensions.wantedName === wantedName,
  );
  const type = getNamedType(mutation?.args[0]?.type);
  const [name, input] = [mutation?.name ?? '', type?.name ?? ''];
  const inputFields = isInputObjectType(type) ? Object.values(type.getFields()) : [];
  const required = inputFields
    .filter((field) => isRequiredInputField(field) || field.extensions['isRequired'] === true)
    .map((field) => field.name);
  const isAllowed =
    !isReadOnly && allows(`Mutation.${name}`) && required.every((each) => allows(`${input}.${each}`));
  return {
    name,
    input,
    required,
    isAllowed,
    typeOf: (field: string) => getNamedType(inputFields.find((each) => each.name === field)?.type)?.name,
    takes: (field: string) => isAllowed && allows(`${input}.${field}`),
  };
}

function describeSpace(space: Space, view: View): SpaceDescription {
  const { code: _, ...names } = space.names;
  const add = findMutation(`add${names.type}`, view);
  const update = findMutation(`update${names.type}`, view);
  const removeMany = findMutation(`remove${names.types}`, view);
  const updateMany = findMutation(`update${names.types}`, view);
  const fields = space.fields.map((field) => {
    const { graphqlName: name } = field;
    const can = {
      add: add.takes(name),
      update: changeableFieldsOf(space).includes(field) && update.takes(name),
      expect: view.allows(`Expected${names.type}Input.${name}`),
    };
    return { ...describeField(space, field, view), isRequired: add.required.includes(name), can };
  });
  const can = {
    add: add.isAllowed,
    update: fields.some((field) => field.can.update),
    remove: findMutation(`remove${names.type}`, view).isAllowed,
    removeMany: removeMany.isAllowed,
  };
  const search = {
    key: filterKeyOf(space, 'search'),
    fields: space.search.map(({ graphqlName }) => graphqlName),
    isDeclared: space.isSearchDeclared,
  };
  return {
    ...names,
    removeMany: { name: removeMany.name, input: removeMany.input },
    updateMany: { name: updateMany.name, input: updateMany.input },
    upsertKeys: upsertKeysOf(space)
      .map((key) => key.map(({ graphqlName }) => graphqlName))
      .filter((key) => key.every((name) => view.allows(`${names.type}.${name}`))),
    formerMany: view.spaces.find(({ renamedTo }) => renamedTo === space.name)?.names.many,
    groups: describeGroups(space, view.allows),
    history: Object.values(view.schema.getQueryType()?.getFields() ?? {}).find(
      ({ name, extensions }) =>
        extensions.wantedName === `${names.one}History` && view.allows(`Query.${name}`),
    )?.name,
    filterKeys: { and: filterKeyOf(space, 'and'), or: filterKeyOf(space, 'or') },
    ...(space.search.length > 0 && view.allows(`${names.type}Filter.${search.key}`) && { search }),
    can,
    isReadOnly: !Object.values(can).includes(true),
    fields,
    ...describeLabel(space, view),
    referrers: describeReferrers(space, { add, update }, view),
    dependents: describeDependents(space, view),
  };
}

function describeField(
  space: Space,
  field: SpaceField,
  view: View,
): Omit<FieldDescription, 'isRequired' | 'can'> {
  const { graphqlName, isKey, isNullable, isMultiline, min, max, description } = field;
  const { scalar, input, example = null } = fieldTypeOf(field);
  const order = field === space.key[0] ? 'ID' : orderNameOf(field);
  const isReadable = view.allows(`${space.names.type}.${graphqlName}`);
  const canOrder =
    conditionOf(ordersBy(space, field)) === null && view.allows(`${space.names.type}OrderField.${order}`);
  return {
    name: graphqlName,
    type: scalar.name,
    input,
    example,
    isKey,
    ...(space.shardingKey?.includes(field) && { sharding: 'key' }),
    ...(space.bucketField === field && { sharding: 'bucket' }),
    operators: canFilter(space, graphqlName, view) ? operatorsOf(field).map((each) => each.graphqlName) : [],
    isNullable,
    isMultiline,
    collation: field.collation,
    values: field.values?.map(nameOfValue) ?? null,
    valueTexts: field.values,
    isReadable,
    hasReadRule: field.readRule !== null,
    default: !isReadable ? null : field.defaultsToNow ? 'now' : field.default,
    order: canOrder ? order : null,
    min,
    max,
    description,
    relation: describeRelation(space, field, view),
  };
}

const canFilter = ({ names }: Space, key: string, { allows }: View): boolean =>
  allows(`${names.type}Filter.${key}`);

function describeLabel(space: Space, view: View): Label {
  const fields = labelOf(space, ({ graphqlName }) => view.allows(`${space.names.type}.${graphqlName}`));
  const text = fields.find(
    (field) => fieldTypeOf(field).input === 'text' && canFilter(space, field.graphqlName, view),
  );
  return { labelFields: fields.map(({ graphqlName }) => graphqlName), label: text?.graphqlName ?? null };
}

function describeRelation(space: Space, field: SpaceField, view: View): RelationDescription | null {
  const target = view.spaces.find(({ name }) => name === field.references);
  const name = relationNameOf(field);
  if (target === undefined || !view.allows(`${space.names.type}.${name}`)) return null;
  return {
    name,
    many: target.names.many,
    ...describeLabel(target, view),
    canFilter: canFilter(space, name, view),
  };
}

/** The UIs list referrers with a filter by their reference. */
function describeReferrers(
  { names, referrers }: Space,
  { add, update }: Readonly<Record<'add' | 'update', ReturnType<typeof findMutation>>>,
  view: View,
): readonly ReferrerDescription[] {
  return referrers.flatMap(({ space, field, graphqlName: name }) => {
    const other = findSpace(space, view.spaces);
    const isListed = view.allows(`${names.type}.${name}`) && canFilter(other, field.graphqlName, view);
    if (other.renamedTo !== null || !isListed) return [];
    const canAddIn = {
      add: add.takes(name),
      update: update.takes(name) && view.allows(`${update.typeOf(name)}.add`),
    };
    return { name, many: other.names.many, field: field.graphqlName, canAddIn };
  });
}

function describeDependents(first: Space, { spaces }: View): SpaceDescription['dependents'] {
  const [visited, removed, cleared] = [new Set([first]), new Set<string>(), new Set<string>()];
  for (const { referrers } of visited) {
    for (const { space, field } of referrers.filter((each) => each.field.onRemove !== 'restrict')) {
      const other = findSpace(space, spaces);
      if (other.renamedTo !== null) continue;
      (field.onRemove === 'cascade' ? removed : cleared).add(other.names.many);
      if (field.onRemove === 'cascade') visited.add(other);
    }
  }
  return { removed: [...removed], cleared: [...cleared] };
}
