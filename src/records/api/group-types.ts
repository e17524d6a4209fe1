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
import { privatePermissionsOf, readOf } from '../model/permissions.js';
import { outputOf, Row } from '../model/row.js';
import { findSpace, orderNameOf, relationNameOf, type Space, type SpaceField } from '../model/space.js';
import {
  nameKey,
  totalFieldsOf,
  totalKinds,
  type Group,
  type Grouping,
  type NamedKey,
  type TotalKind,
} from '../query/grouping.js';
import { rowById } from '../query/read.js';
import { isFloat, fieldTypeOf } from '../values/field-types.js';
import { formatPeriod, type Period } from '../values/periods.js';
import { bigIntScalar, decimalScalar } from '../values/scalars.js';
import { historyOf, membersOf, type Addition, type Api, type Member } from './feature.js';
import { rootModeOf } from './read-options.js';
import { lines, text } from './sdl.js';

/* The types of groups. A group reveals the values of all its rows, so each use of a field needs the permissions of a filter. */

export interface ShownGroup {
  readonly group: Group;
  readonly grouping: Grouping;
}

interface ShownTotals extends ShownGroup {
  readonly kind: TotalKind;
}

/** A field or an enum value. `type` is a scalar, or the name of a type. */
interface Item extends Member {
  readonly name: string;
  readonly type?: GraphQLLeafType | string;
  readonly about?: string;
}

/** Returns the additions, and the names that the field `groups` needs. `key` is null if no field can be one. */
export function defineGroupTypes(space: Space, keys: readonly NamedKey[], api: Api) {
  const additions: Addition[] = [];
  /** Returns null for a type without members. */
  const define = (keyword: string, suffix: string, about: string, items: readonly Item[]): string | null => {
    if (items.length === 0) return null;
    const name = api.names.allocate(space.names.type + suffix);
    additions.push(additionOf({ keyword, name, about, items }, api));
    return name;
  };
  const [numbers, ordered] = [totalFieldsOf(space, 'sum'), totalFieldsOf(space, 'min')];
  const key = define(
    'enum',
    'GroupField',
    'A value that the rows of a group have in common.',
    keys.map(keyValueOf),
  );
  const numberField = define('enum', 'NumberField', 'A field that has a sum.', numbers.map(fieldValueOf));
  const orderedField = define(
    'enum',
    'OrderedField',
    'A field that has a minimum.',
    ordered.map(fieldValueOf),
  );
  const ofNulls = 'Rows without a value are left out. Null if no row has one.';
  const extremes = define(
    'type',
    'Extremes',
    ofNulls,
    totalsOf(ordered, (field) => fieldTypeOf(field).scalar),
  );
  const types = {
    by: define(
      'type',
      'GroupKey',
      'Select only the fields that the argument `by` has.',
      keys.flatMap((each) => keyFieldsOf(each, api)),
    ),
    sum: define('type', 'Sums', `Exact, except for floats. ${ofNulls}`, totalsOf(numbers, sumScalarOf)),
    average: define('type', 'Averages', ofNulls, totalsOf(numbers, averageScalarOf)),
    min: extremes,
    max: extremes,
  };
  const group = define('type', 'Group', `The ${space.names.many} that have values in common.`, [
    {
      name: 'count',
      type: 'Int!',
      about: 'Number of rows.',
      resolve: (shown: ShownGroup) => shown.group.count,
    },
    ...(['by', ...totalKinds] as const).flatMap((kind) =>
      types[kind] === null
        ? []
        : { name: kind, type: `${types[kind]}!`, resolve: (shown: ShownGroup) => ({ ...shown, kind }) },
    ),
  ]);
  const order = api.names.allocate(`${space.names.type}GroupOrder`);
  const inputs = { by: key, sum: numberField, average: numberField, min: orderedField, max: orderedField };
  const items: Item[] = [
    { name: 'count', type: 'Boolean', about: 'True to order by the number of rows.' },
    ...Object.entries(inputs).flatMap(([name, type]) => (type === null ? [] : { name, type })),
    { name: 'direction', type: 'OrderDirection! = ASC' },
    { name: 'thenBy', type: order, about: 'Orders the groups that have equal values.' },
  ];
  const about = 'Needs exactly one value to order by. Null is the smallest value.';
  additions.push(additionOf({ keyword: 'input', name: order, about, items }, api));
  return { additions, group, key, order };
}

function additionOf(
  { keyword, name, about, items }: { keyword: string; name: string; about: string; items: readonly Item[] },
  { names }: Api,
): Addition {
  const typeOf = ({ type }: Item) => (type === undefined ? '' : `: ${String(type)}`);
  return {
    // A project can have its own scalar of such a name.
    types: items.flatMap(({ type }) => (typeof type === 'object' && !names.has(type.name) ? type : [])),
    typeDefs: `${text(about)} ${keyword} ${name} { ${lines(items, (item) => `${text(item.about ?? null)} ${item.name}${typeOf(item)}`)} }`,
    members: membersOf(items, ({ name: own, type: _type, about: _about, ...member }) => [
      `${name}.${own}`,
      member,
    ]),
  };
}

const fieldValueOf = (field: SpaceField): Item => ({
  name: orderNameOf(field),
  requires: privatePermissionsOf([field]),
  ...historyOf(field, orderNameOf),
});

const keyValueOf = ({ name, field, period }: NamedKey): Item => ({
  name,
  requires: privatePermissionsOf([field]),
  ...historyOf(field, (each) => nameKey({ field: each, period }).name),
});

/** A row that has only this value, which is then shown like that of any row. */
const rowWith = ({ index }: SpaceField, value: unknown): Row =>
  new Row(Object.assign([], { [index]: value }));

const show = (field: SpaceField, value: unknown): unknown =>
  value == null ? null : outputOf(rowWith(field, value), field);

const periodTypes: Readonly<Record<Period, Pick<Item, 'type' | 'about'>>> = {
  day: { type: GraphQLString, about: 'Such as "2026-01-31".' },
  month: { type: GraphQLString, about: 'Such as "2026-01".' },
  year: { type: GraphQLInt },
};

/** A reference also has its row. */
function keyFieldsOf(key: NamedKey, { spaces }: Api): readonly Item[] {
  const { field, period, graphqlName: name } = key;
  const valueIn = ({ group, grouping }: ShownGroup): unknown => {
    // Null would look like the group of the rows without a value.
    if (!grouping.by.includes(key))
      throw new BadInputError('by', `must have ${key.name}, because the operation selects it`);
    const value = group.by[grouping.by.indexOf(key)] ?? null;
    if (value !== null && typeof value === 'object') throw new InvalidStoredValueError(field);
    return value;
  };
  const requires = privatePermissionsOf([field]);
  const common = { requires, ...historyOf(field, (each) => nameKey({ field: each, period }).graphqlName) };
  if (period !== null) {
    const resolve = (shown: ShownGroup) =>
      valueIn(shown) === null ? null : formatPeriod(Number(valueIn(shown)), period);
    return [{ name, ...periodTypes[period], ...common, resolve }];
  }
  const own: Item = {
    name,
    type: fieldTypeOf(field).scalar,
    ...common,
    resolve: (shown: ShownGroup) => show(field, valueIn(shown)),
  };
  if (field.references === null) return [own];
  const target = findSpace(field.references, spaces);
  const resolve = (shown: ShownGroup, _args: unknown, context: RecordContext, info: GraphQLResolveInfo) =>
    valueIn(shown) === null
      ? null
      : context.store.read(
          rowById(target, Row.idPart(rowWith(field, valueIn(shown)), field), rootModeOf(context, info)),
        );
  const related = historyOf(field, (each) => relationNameOf(each.graphqlName.endsWith('Id') ? each : field));
  return [
    own,
    {
      name: relationNameOf(field),
      type: target.names.type,
      requires: [readOf(target.name), ...requires],
      ...related,
      resolve,
    },
  ];
}

const isInt = (field: SpaceField): boolean => fieldTypeOf(field).scalar === GraphQLInt;

/** A sum can exceed the type of its field. */
const sumScalarOf = (field: SpaceField): GraphQLLeafType =>
  isFloat(field.type) ? GraphQLFloat : isInt(field) ? bigIntScalar : decimalScalar;

const averageScalarOf = (field: SpaceField): GraphQLLeafType =>
  isFloat(field.type) || isInt(field) ? GraphQLFloat : decimalScalar;

function sumOutOfRange({ graphqlName }: SpaceField): GraphQLError {
  const message = `The sum of ${graphqlName} exceeds the range of a Float, so it has neither a total nor an average: filter out the largest values`;
  return new GraphQLError(message, {
    extensions: { code: 'LIMIT_EXCEEDED', limit: 'floatSum', max: Number.MAX_VALUE },
  });
}

const totalsOf = (
  fields: readonly SpaceField[],
  scalarOf: (field: SpaceField) => GraphQLLeafType,
): readonly Item[] =>
  fields.map((field) => ({
    name: field.graphqlName,
    type: scalarOf(field),
    requires: privatePermissionsOf([field]),
    ...historyOf(field),
    resolve({ group, grouping, kind }: ShownTotals) {
      const value = group[kind][grouping[kind === 'average' ? 'sum' : kind].indexOf(field)];
      if (kind === 'min' || kind === 'max') return show(field, value);
      if (typeof value === 'number' && !Number.isFinite(value)) throw sumOutOfRange(field);
      return value;
    },
  }));
