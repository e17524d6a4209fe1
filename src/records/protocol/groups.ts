import { z } from 'zod';
import { fitsDeclaredType, Row } from '../model/row.js';
import { findField, type Space, type SpaceField } from '../model/space.js';
import { toStored } from '../model/values.js';
import type { RowGrouping } from '../query/grouping.js';
import { isFloat } from '../values/field-types.js';
import { computePeriodNumber, type TimeZoneOffsets, type Period } from '../values/periods.js';

/*
 * The wire format of an aggregation (GROUP BY): the key `groups` in the request and the answer of a count.
 * Each reply covers only some rows, so its groups are partial, and the gateway merges them. The node side is
 * read/groups.lua.
 */

export interface GroupsRequest {
  /** The fields to group by. With a `period`, such as a month, times are grouped by that period. */
  readonly by: readonly { readonly field: string; readonly period?: Period }[];
  readonly sum: readonly string[];
  readonly min: readonly string[];
  readonly max: readonly string[];
  /** The UTC offsets of the time zone in which periods begin. */
  readonly offsets: TimeZoneOffsets;
}

/**
 * The number of summed values, followed by pairs of exponent and amount: `[count, exponent, amount, exponent, amount, …]`.
 * Each pair adds `amount * 10 ** exponent` to the sum. Nodes send amounts as numbers. An amount is a decimal string only in a
 * partial sum that the gateway has made from a row.
 */
export type PartialSum = readonly [count: number, ...terms: (number | string)[]];

/** The aggregates over some rows of one group. `by`, `sum`, `min` and `max` parallel the lists of the same names in the request. */
export type PartialGroup = readonly [
  by: readonly unknown[],
  count: number,
  sum: readonly PartialSum[],
  min: readonly unknown[],
  max: readonly unknown[],
];

const partialGroupLength: PartialGroup['length'] = 5;

const isPartialGroup = (group: unknown): boolean =>
  Array.isArray(group) && group.length === partialGroupLength;

export const arePartialGroups = (groups: unknown): groups is readonly PartialGroup[] =>
  Array.isArray(groups) && groups.every(isPartialGroup);

export const partialGroupsSchema = z.custom<readonly PartialGroup[]>(arePartialGroups);

const listNames = (fields: readonly SpaceField[]) => fields.map(({ name }) => name);

export const buildGroupsRequest = ({ by, sum, min, max, offsets }: RowGrouping): GroupsRequest => ({
  by: by.map(({ field, period }) => ({ field: field.name, ...(period && { period }) })),
  sum: listNames(sum),
  min: listNames(min),
  max: listNames(max),
  offsets,
});

/** Creates a function that converts a row to the partial group which a node would return for that row alone. */
export function createPartialGroupMapper(space: Space, request: GroupsRequest): (row: Row) => PartialGroup {
  const findFields = (names: readonly string[]) => names.map((name) => findField(name, space));
  const keyFields = request.by.map(({ field, period }) => ({ field: findField(field, space), period }));
  const sumFields = findFields(request.sum);
  const minFields = findFields(request.min);
  const maxFields = findFields(request.max);

  return (row) => {
    const keys = keyFields.map(({ field, period }) => {
      const value = readCheckedValue(row, field);
      return period && typeof value === 'string'
        ? computePeriodNumber(value, period, request.offsets)
        : value;
    });
    const rowCount = 1;
    const sums = sumFields.map((field) => readAsPartialSum(row, field));
    const minimums = minFields.map((field) => readValidValue(row, field));
    const maximums = maxFields.map((field) => readValidValue(row, field));
    return [keys, rowCount, sums, minimums, maximums];
  };
}

/** The placeholder on the wire for NaN, or for a stored value that does not have the type of its field. */
const invalidValue = {};

/** Returns the value of a field, or `invalidValue`. Null and infinite floats are valid. */
function readCheckedValue(row: Row, field: SpaceField): unknown {
  const value = Row.readOrDefault(row, field);
  if (value === null) return null;

  const isInfiniteFloat = isFloat(field.type) && (value === Infinity || value === -Infinity);
  return isInfiniteFloat || fitsDeclaredType(value, field) ? value : invalidValue;
}

/** Returns null for an invalid value, so that aggregates ignore it. */
function readValidValue(row: Row, field: SpaceField): unknown {
  const value = readCheckedValue(row, field);
  return value === invalidValue ? null : value;
}

function readAsPartialSum(row: Row, field: SpaceField): PartialSum {
  const value = readValidValue(row, field);
  const valueCount = value === null ? 0 : 1;
  if (valueCount === 0) return [valueCount];

  const exponent = 0;
  const amount = isFloat(field.type) ? Number(value) : String(toStored(value));
  return [valueCount, exponent, amount];
}
