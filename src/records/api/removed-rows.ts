import { notInRows } from '../model/derived.js';
import { InvalidStoredValueError } from '../model/errors.js';
import { fitsDeclaredType, readOutputValue, Row } from '../model/row.js';
import {
  findSpace,
  isDerived,
  isNumeric,
  type Derivation,
  type Space,
  type SpaceField,
} from '../model/space.js';
import { chooseProjection } from '../query/projection.js';
import type { ReadMode } from '../query/read-mode.js';
import { createRowRead } from '../query/read.js';
import type { MaskedRow } from '../store/masks.js';
import type { Store } from '../store/store.js';
import { isUnsafeNumber, toCanonicalNumber } from '../values/exact-number.js';
import {
  addExact,
  divideExact,
  type ExactDecimal,
  formatExact,
  multiplyExact,
  parseExact,
  roundToDigits,
  roundToScale,
  subtractExact,
} from '../values/exact-sum.js';
import { getFieldType, isFloat } from '../values/field-types.js';
import { isAcceptedBy } from '../values/scalars.js';

/*
 * A node computes derived fields only for stored rows (read/derivations.lua). For a removed row, the gateway computes them from the
 * last values of that row. A total over a list is null, because the list has ended with the row.
 */

/** A field to read, and the caller's access to rows. */
export interface FieldRead {
  readonly space: Space;
  readonly field: SpaceField;
  readonly spaces: readonly Space[];
  readonly store: Store;
  readonly mode: ReadMode;
}

/** Resolves to the value of a field, in which hidden values count as null. Rejects like `Store.read`, or with InvalidStoredValueError. */
export async function computeFromValues(row: MaskedRow, read: FieldRead): Promise<unknown> {
  const { field } = read;
  const { derivation } = field;
  if (derivation === undefined) return readOutputValue(await revealField(row, read), field);
  if (derivation.kind === 'related') return lookUp(row, derivation, read);

  if ('terms' in derivation) {
    const reading = derivation.terms.map(async (term) =>
      typeof term === 'string' ? term : computeFromValues(row, { ...read, field: term }),
    );
    const terms = await Promise.all(reading);
    return derivation.kind === 'divide'
      ? divide(field, terms)
      : calculate(field, operators[derivation.kind], terms);
  }
  const operand = await computeFromValues(row, { ...read, field: derivation.operand });
  if (derivation.kind === 'round' && operand !== null)
    return formatExact(roundToScale(toExact(field, operand), derivation.scale));
  return derivation.kind === 'json' ? pickJsonPart(field, operand, derivation.keys) : operand;
}

const revealField = (
  row: MaskedRow,
  { space, field, store, mode }: FieldRead,
): MaskedRow | Promise<MaskedRow> => store.reveal(space, row, { fields: [field], mode });

async function lookUp(
  row: MaskedRow,
  { take, relation, operand }: Extract<Derivation, { kind: 'related' }>,
  read: FieldRead,
): Promise<unknown> {
  if (take !== 'value' || relation.isList || operand === null) return null;
  const revealed = await revealField(row, { ...read, field: relation.field });
  const id = Row.idPart(revealed, relation.field);
  if (id === null) return null;

  const space = findSpace(relation.space, read.spaces);
  const isComputedByNode = isDerived(operand) && operand.index !== notInRows;
  const projection = isComputedByNode ? chooseProjection(space, [operand]) : undefined;
  const target = await read.store.read(createRowRead(space, id, read.mode, projection));
  if (target === null) return null;
  return isComputedByNode
    ? readOutputValue(target, operand)
    : computeFromValues(target, { ...read, space, field: operand });
}

/** MAX_DIGITS of values/arithmetic.lua. */
export const maxDigits = 37;

const operators = {
  add: { exact: addExact, float: (a: number, b: number) => a + b },
  subtract: { exact: subtractExact, float: (a: number, b: number) => a - b },
  multiply: { exact: multiplyExact, float: (a: number, b: number) => a * b },
};

type Operator = (typeof operators)[keyof typeof operators];

function calculate(field: SpaceField, operator: Operator, terms: readonly unknown[]): number | string | null {
  if (terms.includes(null)) return null;
  if (field.type === 'double') return terms.map(Number).reduce(operator.float);

  const numbers = terms.map((term) => toExact(field, term));
  const exact = numbers.reduce(operator.exact);
  // A step is rounded to the scale of its field afterwards.
  if (field.index === notInRows) return formatExact(exact);

  const shortened = roundToDigits(exact, maxDigits);
  if (subtractExact(exact, shortened).amount !== 0n) throw new InvalidStoredValueError(field);
  return formatExact(shortened);
}

function divide(field: SpaceField, [dividend, divisor]: readonly unknown[]): number | string | null {
  if (dividend === null || divisor === null) return null;
  if (field.type === 'double') return Number(divisor) === 0 ? null : Number(dividend) / Number(divisor);
  const quotient = divideExact(toExact(field, dividend), toExact(field, divisor));
  return quotient && formatExact(roundToDigits(quotient, maxDigits));
}

function toExact(field: SpaceField, value: unknown): ExactDecimal {
  const number = parseExact(String(value));
  if (number === null) throw new InvalidStoredValueError(field);
  return number;
}

/** Returns the value under the keys, or null if it has another type. Throws for a number that does not fit the field. */
function pickJsonPart(field: SpaceField, json: unknown, keys: readonly string[]): unknown {
  let value = json;
  for (const key of keys) {
    if (typeof value !== 'object' || value === null || Array.isArray(value)) return null;
    value = Object.getOwnPropertyDescriptor(value, key)?.value;
  }
  if (isNumeric(field)) return convertJsonNumber(value, field);
  const { scalar } = getFieldType(field);
  const hasFieldType = fitsDeclaredType(value, field) && isAcceptedBy(scalar, value);
  return hasFieldType ? scalar.parseValue(value) : null;
}

/** Like values/json_numbers.lua. */
function convertJsonNumber(value: unknown, field: SpaceField): unknown {
  if (typeof value !== 'number' && typeof value !== 'string') return null;
  if (field.type === 'decimal') return toCanonicalNumber(String(value));

  const isLongInteger = /^-?\d+$/.test(String(value)) && isUnsafeNumber(Number(value));
  if (typeof value === 'string' && !isLongInteger) return null;
  if (isFloat(field.type)) return Number(value);
  if (!fitsDeclaredType(value, field)) throw new InvalidStoredValueError(field);
  return value;
}
