import { memoize } from '../../base/memoize.js';
import { BadInputError } from '../../base/errors.js';
import { getFormerNameMap, toFormerField } from '../model/former-names.js';
import { avoidTakenNames, capitalize, NameRegistry } from '../model/names.js';
import {
  isId,
  getOrderName,
  getRelationName,
  isNumeric,
  type Space,
  type SpaceField,
  listReadableFields,
} from '../model/space.js';
import { getFieldType, fieldTypes } from '../values/field-types.js';
import type { TimeZoneOffsets, Period } from '../values/periods.js';

/*
 * Describes an aggregation, like GROUP BY in SQL. The rows of a space are grouped by keys. Each group has a count and "totals": the sums,
 * averages, minimums and maximums of fields.
 */

/** What the rows of a group have in common: the value of a field, or its period. */
export interface RowGroupKey {
  readonly field: SpaceField;
  /** The period by which a date or time is grouped. Null to group by the value itself. */
  readonly period: Period | null;
}

export const totalKinds = ['sum', 'average', 'min', 'max'] as const;
export type TotalKind = (typeof totalKinds)[number];

/** What is computed for each group, besides its count. A sum also gives the average. */
export interface RowGrouping {
  readonly by: readonly RowGroupKey[];
  readonly sum: readonly SpaceField[];
  readonly min: readonly SpaceField[];
  readonly max: readonly SpaceField[];
  /** The time zone of the periods. */
  readonly offsets: TimeZoneOffsets;
  /** True if the caller does not use the counts, which can then be too low. */
  readonly ignoresCounts?: boolean;
}

/**
 * The result for one group. Each list parallels the list of the same name in the `RowGrouping`, and `average` parallels
 * `sum`. Values have the same form as in a `Row`. A total is null if no row has a value.
 */
export interface RowGroup {
  readonly by: readonly unknown[];
  readonly count: number;
  /** The sums as exact decimal strings, or as numbers for a float field. */
  readonly sum: readonly (string | number | null)[];
  readonly average: readonly (string | number | null)[];
  readonly min: readonly unknown[];
  readonly max: readonly unknown[];
}

export const maxGroupKeys = 3;

export const listGroupingFields = ({ by, sum, min, max }: RowGrouping): readonly SpaceField[] => [
  ...by.map(({ field }) => field),
  ...sum,
  ...min,
  ...max,
];

/** A group key with its names in GraphQL. */
export interface NamedGroupKey extends RowGroupKey {
  /** The enum value in the argument `by`, such as `HIRED_AT_MONTH`. */
  readonly name: string;
  /** The field in the result, such as `hiredAtMonth`. */
  readonly graphqlName: string;
}

/** False for the id, multiline strings, bytes and JSON, which can be neither keys nor totals. */
function canAggregate(field: SpaceField): boolean {
  if (isId(field) || field.isMultiline) return false;
  const { isBinary, operators } = fieldTypes[field.type];
  const isJson = operators.length === 0;
  return !isBinary && !isJson;
}

export const nameGroupKey = ({ field, period }: RowGroupKey): NamedGroupKey => ({
  field,
  period,
  name: getOrderName(field) + (period === null ? '' : `_${period.toUpperCase()}`),
  graphqlName: field.graphqlName + capitalize(period ?? ''),
});

/** The names of these periods also give way to the former names of fields. */
const laterPeriods: ReadonlySet<Period> = new Set(['hour', 'week', 'quarter']);

/** Returns all keys by which a space can be grouped: its fields, and then the periods of its dates and times. */
export const listGroupKeys = memoize((space: Space): readonly NamedGroupKey[] => {
  const fields = listAggregatableFields(space);
  const keys = fields.map((field) => nameGroupKey({ field, period: null }));

  // If a field or relation already has the name of a period's key, that key gets a suffix.
  const fieldNames = keys.flatMap(({ name, graphqlName }) => [name, graphqlName]);
  const relationNames = fields.filter(({ references }) => references !== null).map(getRelationName);
  const names = new NameRegistry(new Set([...fieldNames, ...relationNames]));
  const formerNames = [...getFormerNameMap(space).keys(), ...fields.map(toFormerField).map(getOrderName)];

  for (const field of fields) {
    for (const period of fieldTypes[field.type].periods ?? []) {
      const { name, graphqlName } = nameGroupKey({ field, period });
      const avoided = laterPeriods.has(period) ? formerNames : [];
      const allocate = (wanted: string) => names.allocate(avoidTakenNames(wanted, avoided));
      keys.push({ field, period, name: allocate(name), graphqlName: allocate(graphqlName) });
    }
  }
  return keys;
});

export const listAggregatableFields = memoize((space: Space): readonly SpaceField[] =>
  listReadableFields(space).filter(canAggregate),
);

/** True if the GraphQL type of a field has an order. False for ids and foreign keys. */
const isOrdered = (field: SpaceField): boolean => getFieldType(field).operators.includes('range');

/** Returns the fields for which this kind of total can be computed. */
export function listFieldsForTotal(space: Space, kind: TotalKind): readonly SpaceField[] {
  const orderedFields = listAggregatableFields(space).filter(isOrdered);
  if (kind === 'min' || kind === 'max') return orderedFields;
  return orderedFields.filter(isNumeric);
}

/**
 * Looks up the names of the argument `by` among the available `keys`.
 * @throws BadInputError if there are too many names, or a name is repeated
 */
export function parseGroupKeys(
  names: readonly string[],
  keys: readonly NamedGroupKey[],
): readonly NamedGroupKey[] {
  if (names.length > maxGroupKeys) throw new BadInputError('by', `must have ${maxGroupKeys} fields at most`);
  const repeated = names.find((name, index) => names.indexOf(name) < index);
  if (repeated !== undefined) throw new BadInputError('by', `must not repeat ${repeated}`);
  return names.flatMap((name) => keys.filter((key) => key.name === name));
}
