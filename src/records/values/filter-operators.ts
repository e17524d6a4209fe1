import { collatedSearch, exactSearch } from './collation.js';
import type { ValueComparison, TextSearch } from './stored-value.js';
import { listSubstringForms } from './texts.js';

/*
 * The operators of filters, such as `gt` in `{ salary: { gt: 100 } }`, where 100 is the operand. A new operator needs
 * an entry here, and one in read/conditions.lua for the Tarantool nodes.
 */

/** A field type names the groups that it supports. Nullable fields also have `null`. */
export type OperatorGroup = 'equality' | 'list' | 'null' | 'range' | 'text';

export interface FilterOperator {
  /** The name for the nodes. GraphQL has it in camel case. */
  readonly name: string;
  readonly group: OperatorGroup;
  /** The shape of the operand: a boolean, a list of values of the field, or one such value. */
  readonly operand: 'flag' | 'list' | 'value';
  readonly description: string;
  /** True if the operator looks inside strings, where no index helps. */
  readonly scansText?: true;
  /** True if every matching string contains the operand. Live queries use this to skip unrelated changes. */
  readonly matchesSubstring?: true;
  /** True if the operator matches rows whose value is null, or has another type than the declared one. */
  readonly isNegation?: true;
  /**
   * Creates the predicate by which the gateway evaluates the operator itself, as it does for changed rows. Only
   * operators of the group `null` are called with a null value.
   */
  readonly test: (operand: unknown, type: ValueComparison) => ValuePredicate;
}

type ValuePredicate = (value: unknown) => boolean;

/** Creates a predicate that is true for values that equal the operand, or an item of a list operand. */
function createEqualityTest(operand: unknown, { compare, forms, isEqual }: ValueComparison): ValuePredicate {
  const operands = [operand].flat();
  const candidates = forms ? operands.flatMap(forms) : operands;
  // Filters by related rows produce long lists of ids, for which a set is faster.
  const integers = candidates.every(Number.isSafeInteger) ? new Set<unknown>(candidates) : null;

  return (value) => {
    if (integers !== null && Number.isSafeInteger(value)) return integers.has(value);
    if (isEqual) return candidates.some((candidate) => isEqual(value, candidate));
    return candidates.some((candidate) => compare(value, candidate) === 0);
  };
}

/**
 * Builds the `test` of a range operator. `accepts` gets a difference that is negative if the value is less than the
 * operand.
 */
function defineRangeTest(accepts: (difference: number) => boolean): FilterOperator['test'] {
  return (operand, { compare }) => {
    return (value) => accepts(compare(value, operand));
  };
}

/** Builds the `test` of an operator that searches strings for the operand. */
function defineSubstringTest(method: keyof TextSearch): FilterOperator['test'] {
  return (operand, { forms, isCollated }) => {
    const search = isCollated ? collatedSearch : exactSearch;
    // A type with `forms` treats the different Unicode encodings of a string as equal.
    const substrings = forms ? listSubstringForms(String(operand)) : [String(operand)];
    const tests = substrings.map(search[method]);
    return (value) => tests.some((matches) => matches(String(value)));
  };
}

/** The maximum number of values of `in`. Each value can cost a node one index lookup. */
export const maxListLength = 100;

/**
 * The operators that clients can use. Add new operators at the end: cursors contain a hash of their filter, which
 * depends on this order.
 */
export const filterOperators: readonly FilterOperator[] = [
  {
    name: 'eq',
    group: 'equality',
    operand: 'value',
    description: 'Equal to this value.',
    test: createEqualityTest,
  },
  {
    name: 'in',
    group: 'list',
    operand: 'list',
    description: `Equal to one of up to ${maxListLength} values.`,
    test: createEqualityTest,
  },
  {
    name: 'gt',
    group: 'range',
    operand: 'value',
    description: 'Greater than this value.',
    test: defineRangeTest((difference) => difference > 0),
  },
  {
    name: 'gte',
    group: 'range',
    operand: 'value',
    description: 'Greater than or equal to this value.',
    test: defineRangeTest((difference) => difference >= 0),
  },
  {
    name: 'lt',
    group: 'range',
    operand: 'value',
    description: 'Less than this value.',
    test: defineRangeTest((difference) => difference < 0),
  },
  {
    name: 'lte',
    group: 'range',
    operand: 'value',
    description: 'Less than or equal to this value.',
    test: defineRangeTest((difference) => difference <= 0),
  },
  {
    name: 'starts_with',
    group: 'text',
    operand: 'value',
    description: 'Starts with this string.',
    matchesSubstring: true,
    test: defineSubstringTest('startsWith'),
  },
  {
    name: 'contains',
    group: 'text',
    operand: 'value',
    description: 'Contains this string. Uses no index.',
    matchesSubstring: true,
    scansText: true,
    test: defineSubstringTest('contains'),
  },
  {
    name: 'is_null',
    group: 'null',
    operand: 'flag',
    description: 'True matches null. False matches any other value.',
    test: (isNull) => (value) => (value === null) === isNull,
  },
  {
    name: 'ne',
    group: 'equality',
    operand: 'value',
    description: 'Not equal to this value. Also matches null.',
    isNegation: true,
    test: (operand, type) => {
      const isEqual = createEqualityTest(operand, type);
      return (value) => !isEqual(value);
    },
  },
];

/** Returns the operators that occur in the conditions on one field, which have the form `{ operatorName: operand }`. */
export const findUsedOperators = (
  conditions: Readonly<Record<string, unknown>> = {},
): readonly FilterOperator[] => filterOperators.filter(({ name }) => conditions[name] !== undefined);
