/* Compares rows by fields that no index has in this sequence. */
import type { SpaceField } from '../records/model/space.js';
import type { Scan } from '../records/protocol/reads.js';
import { nil, type Tuple } from '../tarantool/msgpack.js';
import { comparatorOf, compareFields, unicodeCi, type Part } from './order.js';
import type { Table } from './table.js';
import { toKeyPart } from './wire.js';

/** An index has one direction, and no defaults. */
export const canUseIndex = ({ space }: Table, { then_by: thenBy = [], descending }: Scan): boolean =>
  thenBy.every(
    (step) =>
      step.descending === descending &&
      space.fields.some((field) => field.name === step.field && field.default === null),
  );

/** A field is compared as in its index. */
export const partOf = ({ indexes }: Table, { index, type, collation }: SpaceField): Part =>
  indexes.flatMap(({ parts }) => parts).find(({ field }) => field === index) ?? {
    field: index,
    type,
    collation: collation === null ? 0 : unicodeCi,
    isNullable: true,
  };

/** `fields` are those of `order`, and of `then` or `then_by`. */
export function thenByComparatorOf(
  table: Table,
  scan: Scan,
  fields: readonly SpaceField[],
): (a: Tuple, b: Tuple) => number {
  const steps = fields.map((field, at) => {
    const { descending } = scan.then_by?.[at - 1] ?? scan;
    const [part, otherwise] = [
      partOf(table, field),
      at === 0 || !scan.then_by ? nil : toKeyPart(field.default, field),
    ];
    const valueOf = ({ [field.index]: value = nil }: Tuple) => (value.equals(nil) ? otherwise : value);
    return (a: Tuple, b: Tuple) => (descending ? -1 : 1) * compareFields(valueOf(a), valueOf(b), part);
  });
  steps.push(comparatorOf(table.primary.parts, scan));
  return (a, b) => steps.reduce((difference, compare) => difference || compare(a, b), 0);
}
