import { z } from 'zod';
import { fits, Row } from '../model/row.js';
import { findField, type Space, type SpaceField } from '../model/space.js';
import { toStored } from '../model/values.js';
import type { Grouping } from '../query/grouping.js';
import { isFloat } from '../values/field-types.js';
import { periodOf, type Offsets, type Period } from '../values/periods.js';

/* The key `groups` of a count, and of its reply: read/groups.lua. */

export interface GroupsRequest {
  readonly by: readonly { readonly field: string; readonly period?: Period }[];
  readonly sum: readonly string[];
  readonly min: readonly string[];
  readonly max: readonly string[];
  readonly offsets: Offsets;
}

/** A number of values, then each power of ten with its amount. Only the gateway makes amounts that are texts. */
export type PartialSum = readonly [count: number, ...terms: (number | string)[]];

/** Some rows of a group. */
export type PartialGroup = readonly [
  by: readonly unknown[],
  count: number,
  sum: readonly PartialSum[],
  min: readonly unknown[],
  max: readonly unknown[],
];

export const partialGroups = z.custom<readonly PartialGroup[]>(
  (groups) => Array.isArray(groups) && groups.every((group) => Array.isArray(group) && group.length === 5),
);

const namesOf = (fields: readonly SpaceField[]) => fields.map(({ name }) => name);

export const groupsRequestOf = ({ by, sum, min, max, offsets }: Grouping): GroupsRequest => ({
  by: by.map(({ field, period }) => ({ field: field.name, ...(period && { period }) })),
  sum: namesOf(sum),
  min: namesOf(min),
  max: namesOf(max),
  offsets,
});

/** Stands for NaN, and a value of another type. */
const misfit = {};

/** Makes the function that tells what a node would reply for one row. */
export function partialGroupMakerOf(space: Space, request: GroupsRequest): (row: Row) => PartialGroup {
  const fieldsOf = (names: readonly string[]) => names.map((name) => findField(name, space));
  const by = request.by.map(({ field, period }) => ({ field: findField(field, space), period }));
  const [sum, min, max] = [fieldsOf(request.sum), fieldsOf(request.min), fieldsOf(request.max)];
  return (row) => {
    const keyOf = (field: SpaceField): unknown => {
      const value = Row.readOrDefault(row, field);
      const isInfinite =
        isFloat(field.type) && Math.abs(Number(value)) === Infinity && typeof value === 'number';
      return value === null || isInfinite || fits(value, field) ? value : misfit;
    };
    const valueOf = (field: SpaceField): unknown => (keyOf(field) === misfit ? null : keyOf(field));
    const sumOf = (field: SpaceField): PartialSum => {
      const value = valueOf(field);
      return value === null ? [0] : [1, 0, isFloat(field.type) ? Number(value) : String(toStored(value))];
    };
    const keys = by.map(({ field, period }) => {
      const value = keyOf(field);
      return period && typeof value === 'string' ? periodOf(value, period, request.offsets) : value;
    });
    return [keys, 1, sum.map(sumOf), min.map(valueOf), max.map(valueOf)];
  };
}
