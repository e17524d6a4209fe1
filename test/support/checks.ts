import * as fc from 'fast-check';

/* Random `checks` on a sample space, and an evaluation of them that is independent of the product. */

export const sampleFields = [
  { name: 'id', type: 'unsigned' },
  { name: 'a', type: 'integer', is_nullable: true },
  { name: 'b', type: 'integer', is_nullable: true },
  { name: 'c', type: 'unsigned', is_nullable: true },
];

type Operand = number | boolean | readonly number[] | { readonly field: string };
export type SampleCheck =
  | { readonly and: readonly SampleCheck[] }
  | { readonly or: readonly SampleCheck[] }
  | { readonly not: SampleCheck }
  | Readonly<Record<string, Readonly<Record<string, Operand>>>>;
type SampleRow = Readonly<Record<string, number | null>>;

const comparisons: Readonly<Record<string, (a: number, b: number) => boolean>> = {
  eq: (a, b) => a === b,
  ne: (a, b) => a !== b,
  gt: (a, b) => a > b,
  gte: (a, b) => a >= b,
  lt: (a, b) => a < b,
  lte: (a, b) => a <= b,
};

const fieldName = fc.constantFrom('a', 'b', 'c');
const number = fc.nat(3);
const comparison = fc
  .tuple(
    fc.constantFrom(...Object.keys(comparisons)),
    fc.oneof(number, fc.record({ field: fieldName }, { noNullPrototype: true })),
  )
  .map(([operator, operand]) => ({ [operator]: operand }));
const condition = fc.oneof(
  { arbitrary: comparison, weight: 3 },
  fc.boolean().map((isNull) => ({ is_null: isNull })),
  fc.array(number, { minLength: 1, maxLength: 3 }).map((values) => ({ in: values })),
);

export const checkArbitrary = fc.letrec<{ check: SampleCheck }>((tie) => {
  const list = fc.array(tie('check'), { minLength: 1, maxLength: 3 });
  return {
    check: fc.oneof(
      { maxDepth: 3 },
      fc.dictionary(fieldName, condition, { minKeys: 1, noNullPrototype: true }),
      list.map((checks) => ({ and: checks })),
      list.map((checks) => ({ or: checks })),
      tie('check').map((check) => ({ not: check })),
    ),
  };
}).check;

export const rowArbitrary: fc.Arbitrary<SampleRow> = fc.record({
  id: fc.constant(1),
  a: fc.option(number, { freq: 3 }),
  b: fc.option(number, { freq: 3 }),
  c: fc.option(number, { freq: 3 }),
});

/** The truth values of SQL as numbers, so that AND is the minimum, OR the maximum, and NOT the negative. */
const truth = { false: -1, unknown: 0, true: 1 };
const toTruth = (isTrue: boolean): number => (isTrue ? truth.true : truth.false);

function compare(value: number | null, [operator, operand]: [string, unknown], row: SampleRow): number {
  if (operator === 'is_null') return toTruth((value === null) === operand);
  if (value === null) return truth.unknown;
  if (Array.isArray(operand)) return toTruth(operand.includes(value));

  const other = typeof operand === 'number' ? operand : (row[Object(operand).field] ?? null);
  return other === null ? truth.unknown : toTruth(comparisons[operator]?.(value, other) === true);
}

function evaluate(check: object, row: SampleRow): number {
  const results = Object.entries(check).flatMap(([key, value]) => {
    if (key === 'not') return -evaluate(value, row);
    if (key === 'and') return Math.min(...value.map((part: object) => evaluate(part, row)));
    if (key === 'or') return Math.max(...value.map((part: object) => evaluate(part, row)));
    return Object.entries(value).map((entry) => compare(row[key] ?? null, entry, row));
  });
  return Math.min(...results);
}

/** Returns null for unknown. */
export function evaluateCheck(check: SampleCheck, row: SampleRow): boolean | null {
  const result = evaluate(check, row);
  return result === truth.unknown ? null : result === truth.true;
}
