import {
  GraphQLError,
  GraphQLFloat,
  GraphQLInt,
  GraphQLString,
  type GraphQLLeafType,
  type GraphQLResolveInfo,
} from 'graphql';
import { BadInputError } from '../../base/errors.js';
import type { RecordContext } from '../context.js';
import { InvalidStoredValueError } from '../model/errors.js';
import { listPermissionsToSelect, toReadPermission } from '../model/permissions.js';
import { Row } from '../model/row.js';
import {
  findSpace,
  getOrderName,
  getRelationName,
  type Space,
  type SpaceField,
  isDerived,
} from '../model/space.js';
import {
  listAggregatableFields,
  listGroupKeys,
  nameGroupKey,
  listFieldsForTotal,
  totalKinds,
  type RowGroup,
  type RowGrouping,
  type NamedGroupKey,
  type TotalKind,
} from '../query/grouping.js';
import { isFloat, getFieldType } from '../values/field-types.js';
import { formatPeriod, type Period } from '../values/periods.js';
import { bigIntScalar, decimalScalar } from '../values/scalars.js';
import {
  buildFieldDeprecation,
  buildSchemaMembers,
  type GeneratedType,
  type SchemaAddition,
  type FeatureContext,
  type SchemaMember,
} from './feature.js';
import { getRootReadMode } from './read-options.js';
import { printLines, printDescription } from './sdl.js';
import { createRowByIdReader } from './row-by-id.js';
import { readSentValue } from './sent-values.js';

/*
 * The GraphQL types for aggregating the rows of a space, as in `groups(by: [CITY]) { by { city } count sum { salary } }`. A key is a
 * value to group by: a field, or a period of a time, such as its month. A total is a sum, average, minimum or maximum.
 */

/** The source object for the resolvers of one group. */
export interface GroupSource {
  /** The computed keys and totals, as lists in the order of `grouping`. */
  readonly group: RowGroup;
  /** The keys and totals that were requested. */
  readonly grouping: RowGrouping;
}

/** The source object for the resolvers inside `sum`, `average`, `min` or `max`. */
interface TotalsSource extends GroupSource {
  readonly kind: TotalKind;
}

/** A field or an enum value, with its resolver and permissions. */
interface MemberSpec extends SchemaMember {
  readonly name: string;
  /** A scalar, or the name of a type. Absent for an enum value. */
  readonly type?: GraphQLLeafType | string;
  readonly description?: string;
}

interface TypeSpec {
  readonly keyword: 'type' | 'input' | 'enum';
  /** The end of the type's name: `Sums` for `EmployeeSums`. */
  readonly suffix: string;
  readonly description: string;
  /** The fields of the space from which the members are made. Without any, the type does not exist. */
  readonly fields: readonly SpaceField[];
  readonly listMembers: () => readonly MemberSpec[];
}

/** Adds a type to the schema and returns its name. Returns null instead if the type would have no members. */
type DefineType = (spec: TypeSpec) => string | null;

/** The name of a type for `by` and for each kind of total. Null if the space has no suitable field. */
type TypeNamesByKind = Readonly<Record<'by' | TotalKind, string | null>>;

/** Returns the schema additions, and the type names that the field `groups` needs. `keyEnum` is null without any key. */
export function defineGroupTypes(space: Space, api: FeatureContext) {
  const { names } = api;
  const fields: FieldsByUse = {
    keys: listAggregatableFields(space),
    numbers: listFieldsForTotal(space, 'sum'),
    ordered: listFieldsForTotal(space, 'min'),
  };
  const totalScalars = fields.numbers.flatMap((field) => [
    chooseSumScalar(field),
    chooseAverageScalar(field),
  ]);
  // A scalar is not added if the schema already has a type with its name, such as a project's custom scalar.
  const additions: SchemaAddition[] = [{ types: totalScalars.filter((scalar) => !names.has(scalar.name)) }];
  const defineType: DefineType = (spec) => {
    if (spec.fields.length === 0) return null;
    const name = names.allocate(space.names.type + spec.suffix);
    additions.push(toGeneratedType(name, spec));
    return name;
  };

  const enums = defineArgumentEnums(space, fields, defineType);
  const listKeyFields = () => listGroupKeys(space).flatMap((key, _, keys) => buildKeyFields(key, keys, api));
  const resultTypes = defineResultTypes(fields, listKeyFields, defineType);
  const groupType = defineType({
    keyword: 'type',
    suffix: 'Group',
    description: `A group of ${space.names.many} with equal values in the fields of \`by\`, and its aggregates.`,
    fields: space.fields,
    listMembers: () => buildGroupFields(resultTypes),
  });
  const orderInput: string | null = defineType({
    keyword: 'input',
    suffix: 'GroupOrder',
    description: 'Set exactly one value to order by. Null is the smallest value.',
    fields: space.fields,
    listMembers: () => buildOrderFields(String(orderInput), enums),
  });
  return { additions, groupType, keyEnum: enums.by, orderInput };
}

/** The fields by which rows can be grouped, those with a sum, and those with a minimum. */
type FieldsByUse = Readonly<Record<'keys' | 'numbers' | 'ordered', readonly SpaceField[]>>;

/** Defines the enums with which the arguments `by` and `orderBy` name keys and fields. */
function defineArgumentEnums(
  space: Space,
  { keys, numbers, ordered }: FieldsByUse,
  defineType: DefineType,
): TypeNamesByKind {
  const keyEnum = defineType({
    keyword: 'enum',
    suffix: 'GroupField',
    description: 'A value to group by.',
    fields: keys,
    listMembers: () => listGroupKeys(space).map(buildKeyEnumValue),
  });
  const numberEnum = defineType({
    keyword: 'enum',
    suffix: 'NumberField',
    description: 'A numeric field, which has a sum and an average.',
    fields: numbers,
    listMembers: () => numbers.map(buildFieldEnumValue),
  });
  const orderedEnum = defineType({
    keyword: 'enum',
    suffix: 'OrderedField',
    description: 'A field that has a minimum and a maximum.',
    fields: ordered,
    listMembers: () => ordered.map(buildFieldEnumValue),
  });
  return { by: keyEnum, sum: numberEnum, average: numberEnum, min: orderedEnum, max: orderedEnum };
}

/** Defines the object types that hold the keys and the totals of a group. */
function defineResultTypes(
  { keys, numbers, ordered }: FieldsByUse,
  listKeyFields: () => readonly MemberSpec[],
  defineType: DefineType,
): TypeNamesByKind {
  const nullNote = 'Null values are ignored. An aggregate is null if all of its values are null.';

  const extremes = defineType({
    keyword: 'type',
    suffix: 'Extremes',
    description: nullNote,
    fields: ordered,
    listMembers: () => ordered.map((field) => buildTotalField(field, getFieldType(field).scalar)),
  });
  const by = defineType({
    keyword: 'type',
    suffix: 'GroupKey',
    description:
      'The values that the rows of the group share. Only fields that are listed in the argument `by` can be selected.',
    fields: keys,
    listMembers: listKeyFields,
  });
  const sum = defineType({
    keyword: 'type',
    suffix: 'Sums',
    description: `Exact, except for floats. ${nullNote}`,
    fields: numbers,
    listMembers: () => numbers.map((field) => buildTotalField(field, chooseSumScalar(field))),
  });
  const average = defineType({
    keyword: 'type',
    suffix: 'Averages',
    description: nullNote,
    fields: numbers,
    listMembers: () => numbers.map((field) => buildTotalField(field, chooseAverageScalar(field))),
  });
  return { by, sum, average, min: extremes, max: extremes };
}

function buildGroupFields(resultTypes: TypeNamesByKind): readonly MemberSpec[] {
  const fields: MemberSpec[] = [
    {
      name: 'count',
      type: 'Int!',
      description: 'Number of rows.',
      resolve: ({ group }: GroupSource) => group.count,
    },
  ];
  for (const kind of ['by', ...totalKinds] as const) {
    const type = resultTypes[kind];
    if (type === null) continue;
    fields.push({
      name: kind,
      type: `${type}!`,
      resolve: ({ group, grouping }: GroupSource) => ({ group, grouping, kind }),
    });
  }
  return fields;
}

function buildOrderFields(orderInput: string, enums: TypeNamesByKind): readonly MemberSpec[] {
  const enumFields = Object.entries(enums).flatMap(([name, type]) => (type === null ? [] : { name, type }));
  return [
    { name: 'count', type: 'Boolean', description: 'True to order by the number of rows.' },
    ...enumFields,
    { name: 'direction', type: 'OrderDirection! = ASC' },
    { name: 'thenBy', type: orderInput, description: 'Breaks ties between groups with equal values.' },
  ];
}

function toGeneratedType(typeName: string, { keyword, description, listMembers }: TypeSpec): GeneratedType {
  function generate() {
    const specs = listMembers();
    return {
      definitions: printLines(specs, printMember),
      members: buildSchemaMembers(specs, ({ name, type: _type, description: _description, ...member }) => [
        name,
        member,
      ]),
    };
  }
  return { keyword, name: typeName, description, generate };
}

function printMember({ name, type, description }: MemberSpec): string {
  const annotation = type === undefined ? '' : `: ${String(type)}`;
  return `${printDescription(description ?? null)} ${name}${annotation}`;
}

const buildFieldEnumValue = (field: SpaceField): MemberSpec => ({
  name: getOrderName(field),
  requires: listPermissionsToSelect(field),
  ...buildFieldDeprecation(field, getOrderName),
});

const buildKeyEnumValue = ({ name, field, period }: NamedGroupKey): MemberSpec => ({
  name,
  requires: listPermissionsToSelect(field),
  ...buildFieldDeprecation(field, (former) => nameGroupKey({ field: former, period }).name),
});

/** Wraps a value in a row that has only this field, so that the conversions for rows can be reused. */
function wrapInRow(field: SpaceField, value: unknown): Row {
  const values: unknown[] = [];
  values[field.index] = value;
  return new Row(values);
}

const toOutputValue = (field: SpaceField, value: unknown): unknown =>
  value == null ? null : readSentValue(wrapInRow(field, value), field);

const periodTypes: Readonly<Record<Period, Pick<MemberSpec, 'type' | 'description'>>> = {
  // An hour that the clocks repeat forms two groups, which differ in their offsets.
  hour: { type: GraphQLString, description: 'The start of the hour, such as "2026-01-31T14:00:00+01:00".' },
  day: { type: GraphQLString, description: 'Such as "2026-01-31".' },
  week: { type: GraphQLString, description: 'The ISO week, which begins on Monday, such as "2026-W05".' },
  month: { type: GraphQLString, description: 'Such as "2026-01".' },
  quarter: { type: GraphQLString, description: 'Such as "2026-Q1".' },
  year: { type: GraphQLInt },
};

/** Returns the value that the rows of a group share for a key, or null for the group of the rows without a value. */
function readKeyValue(key: NamedGroupKey, { group, grouping }: GroupSource): unknown {
  const position = grouping.by.indexOf(key);
  // The operation selects a key that is missing from `by`. Null is no answer: it stands for the group of the rows without a value.
  if (position === -1)
    throw new BadInputError('by', `must have ${key.name}, because the operation selects it`);

  const value = group.by[position] ?? null;
  // The database sends `{}` for a stored value that does not fit its field.
  const isInvalidValue = value !== null && typeof value === 'object';
  if (isInvalidValue) throw new InvalidStoredValueError(key.field);
  return value;
}

/** Builds the field for the value of a key. A reference gets a second field, for the row that it refers to. */
function buildKeyFields(
  key: NamedGroupKey,
  keys: readonly NamedGroupKey[],
  { spaces }: FeatureContext,
): readonly MemberSpec[] {
  const { field, period } = key;
  const common = {
    name: key.graphqlName,
    requires: listPermissionsToSelect(field),
    ...buildFieldDeprecation(field, (former) => nameGroupKey({ field: former, period }).graphqlName),
  };

  if (period !== null) {
    const resolve = (source: GroupSource) => {
      const value = readKeyValue(key, source);
      return value === null ? null : formatPeriod(Number(value), period, source.grouping.offsets);
    };
    return [{ ...common, ...periodTypes[period], resolve }];
  }

  const valueField: MemberSpec = {
    ...common,
    type: getFieldType(field).scalar,
    resolve: (source: GroupSource) => toOutputValue(field, readKeyValue(key, source)),
  };
  // Only a derived field can lack the suffix, or meet another field with the name of its relation.
  const canNameRelation =
    field.graphqlName.endsWith('Id') &&
    keys.every(({ graphqlName }) => graphqlName !== getRelationName(field));
  if (field.references === null || (isDerived(field) && !canNameRelation)) return [valueField];
  return [valueField, buildRelatedRowField(key, findSpace(field.references, spaces))];
}

/** Builds a field such as `department` for the key `departmentId`. */
function buildRelatedRowField(key: NamedGroupKey, target: Space): MemberSpec {
  const { field } = key;
  // A relation is named after its field, without the `Id`. If the former name of the field lacks that suffix, the relation has
  // no former name, and the present name is returned.
  const nameFormerRelation = (former: SpaceField) =>
    getRelationName(former.graphqlName.endsWith('Id') ? former : field);
  const readRow = createRowByIdReader(target);
  return {
    name: getRelationName(field),
    type: target.names.type,
    requires: [toReadPermission(target.name), ...listPermissionsToSelect(field)],
    ...buildFieldDeprecation(field, nameFormerRelation),
    resolve(source: GroupSource, _args: unknown, context: RecordContext, info: GraphQLResolveInfo) {
      const value = readKeyValue(key, source);
      if (value === null) return null;
      const id = Row.idPart(wrapInRow(field, value), field);
      return readRow(context.store, { id, mode: getRootReadMode(context, info), info });
    },
  };
}

const isInt = (field: SpaceField): boolean => getFieldType(field).scalar === GraphQLInt;

/** Returns a scalar that is wide enough for a sum, which can exceed the type of its field. */
function chooseSumScalar(field: SpaceField): GraphQLLeafType {
  if (isFloat(field.type)) return GraphQLFloat;
  return isInt(field) ? bigIntScalar : decimalScalar;
}

export const chooseAverageScalar = (field: SpaceField): GraphQLLeafType =>
  isFloat(field.type) || isInt(field) ? GraphQLFloat : decimalScalar;

function createSumOverflowError({ graphqlName }: SpaceField): GraphQLError {
  const message = `The sum of ${graphqlName} exceeds the range of a Float, so the sum and the average cannot be returned: filter out the largest values`;
  return new GraphQLError(message, {
    extensions: { code: 'LIMIT_EXCEEDED', limit: 'floatSum', max: Number.MAX_VALUE },
  });
}

/** Builds a field such as `salary` in `sum { salary }`. */
const buildTotalField = (field: SpaceField, scalar: GraphQLLeafType): MemberSpec => ({
  name: field.graphqlName,
  type: scalar,
  requires: listPermissionsToSelect(field),
  ...buildFieldDeprecation(field),
  resolve({ group, grouping, kind }: TotalsSource) {
    // Averages are computed for the same fields as sums.
    const requestedFields = kind === 'average' ? grouping.sum : grouping[kind];
    const value = group[kind][requestedFields.indexOf(field)];
    if (kind === 'min' || kind === 'max') return toOutputValue(field, value);
    if (typeof value === 'number' && !Number.isFinite(value)) throw createSumOverflowError(field);
    return value;
  },
});
