import { BadInputError } from '../../base/errors.js';
import { capitalize, Names } from '../model/names.js';
import { isId, orderNameOf, relationNameOf, type Space, type SpaceField } from '../model/space.js';
import { fieldTypeOf, fieldTypes } from '../values/field-types.js';
import type { Offsets, Period } from '../values/periods.js';

/** What the rows of a group have in common: the value of a field, or its period. */
export interface GroupKey {
  readonly field: SpaceField;
  readonly period: Period | null;
}

export const totalKinds = ['sum', 'average', 'min', 'max'] as const;
export type TotalKind = (typeof totalKinds)[number];

/** What is computed for each group, besides its count. A sum also gives the average. */
export interface Grouping {
  readonly by: readonly GroupKey[];
  readonly sum: readonly SpaceField[];
  readonly min: readonly SpaceField[];
  readonly max: readonly SpaceField[];
  /** The time zone of the periods. */
  readonly offsets: Offsets;
}

/** Values are as a `Row` has them, in the order of the `Grouping`. A total is null if no row has a value. */
export interface Group {
  readonly by: readonly unknown[];
  readonly count: number;
  /** Texts, unless the field is a float. */
  readonly sum: readonly (string | number | null)[];
  readonly average: readonly (string | number | null)[];
  readonly min: readonly unknown[];
  readonly max: readonly unknown[];
}

export const maxGroupKeys = 3;

export const fieldsOfGrouping = ({ by, sum, min, max }: Grouping): readonly SpaceField[] => [
  ...by.map(({ field }) => field),
  ...sum,
  ...min,
  ...max,
];

/** A key with its names in GraphQL: the value of the argument `by`, and the field of the result. */
export interface NamedKey extends GroupKey {
  readonly name: string;
  readonly graphqlName: string;
}

/** Long texts, bytes and JSON are neither keys nor totals. */
const isShort = (field: SpaceField): boolean =>
  !isId(field) &&
  !field.isMultiline &&
  !fieldTypes[field.type].isBinary &&
  fieldTypes[field.type].operators.length > 0;

export const nameKey = ({ field, period }: GroupKey): NamedKey => ({
  field,
  period,
  name: orderNameOf(field) + (period === null ? '' : `_${period.toUpperCase()}`),
  graphqlName: field.graphqlName + capitalize(period ?? ''),
});

/** The names of periods give way to those of fields and relations. */
export function groupKeysOf(space: Space): readonly NamedKey[] {
  const fields = space.fields.filter(isShort);
  const plain = fields.map((field) => nameKey({ field, period: null }));
  const relations = fields.flatMap((field) => (field.references === null ? [] : relationNameOf(field)));
  const names = new Names([...plain.flatMap(({ name, graphqlName }) => [name, graphqlName]), ...relations]);
  const periods = fields.flatMap((field) =>
    (fieldTypes[field.type].periods ?? []).map((period) => {
      const { name, graphqlName } = nameKey({ field, period });
      return { field, period, name: names.allocate(name), graphqlName: names.allocate(graphqlName) };
    }),
  );
  return [...plain, ...periods];
}

/** The fields that have a kind of total. Ids and references have none. */
export function totalFieldsOf({ fields }: Space, kind: TotalKind): readonly SpaceField[] {
  const ordered = fields.filter((field) => isShort(field) && fieldTypeOf(field).operators.includes('range'));
  return kind === 'min' || kind === 'max'
    ? ordered
    : ordered.filter(({ type }) => fieldTypes[type].limits?.of === 'value');
}

/** @throws BadInputError for too many keys, or one that is repeated */
export function parseGroupKeys(names: readonly string[], keys: readonly NamedKey[]): readonly NamedKey[] {
  if (names.length > maxGroupKeys) throw new BadInputError('by', `must have ${maxGroupKeys} fields at most`);
  const repeated = names.find((name, at) => names.indexOf(name) < at);
  if (repeated !== undefined) throw new BadInputError('by', `must not repeat ${repeated}`);
  return names.flatMap((name) => keys.filter((key) => key.name === name));
}
