import { collatedSearch, exactSearch, removePortableLetters } from './collation.js';
import type { Comparison, TextSearch } from './stored-value.js';
import { formsOfPart } from './texts.js';

/* The filter operators. A new one is an entry here, and one in read/conditions.lua for the nodes. */

/** A field type names the groups that it supports. Nullable fields also have `null`. */
export type OperatorGroup = 'equality' | 'list' | 'null' | 'range' | 'text';

export interface Operator {
  /** The name for the nodes. GraphQL has it in camel case. */
  readonly name: string;
  readonly group: OperatorGroup;
  /** One value of the field, a list of them, or a boolean. */
  readonly operand: 'flag' | 'list' | 'value';
  readonly description: string;
  /** True if the operator looks inside strings, where no index helps. */
  readonly scansText?: true;
  /** True if every matching string contains the operand. Live queries use this to skip unrelated changes. */
  readonly matchesSubstring?: true;
  /** True if it matches rows without a value, and those with a value of another type. */
  readonly isNegation?: true;
  /** Makes the test of a value, which is null only for the group `null`. Lists are filtered by the nodes, changes by this. */
  readonly test: (operand: unknown, type: Comparison) => (value: unknown) => boolean;
}

const isOneOf: Operator['test'] = (operand, { compare, forms = (value) => [value], isEqual }) => {
  const wanted = [operand].flat().flatMap(forms);
  // The ids of a relation are long lists.
  const integers = wanted.every(Number.isSafeInteger) ? new Set<unknown>(wanted) : null;
  return (value) =>
    integers !== null && Number.isSafeInteger(value)
      ? integers.has(value)
      : wanted.some((each) => isEqual?.(value, each) ?? compare(value, each) === 0);
};

const byOrder =
  (holds: (difference: number) => boolean): Operator['test'] =>
  (operand, { compare }) =>
  (value) =>
    holds(compare(value, operand));

const byPart =
  (searches: Record<'exact' | 'collated', TextSearch['contains']>): Operator['test'] =>
  (operand, { forms, isCollated }) => {
    const search = isCollated ? searches.collated : searches.exact;
    const tests = (forms ? formsOfPart(String(operand)) : [String(operand)]).map(search);
    return (value) => tests.some((holds) => holds(String(value)));
  };

/** Each value can cost a node one index lookup. */
export const maxListLength = 100;

/** Append new ones: the fingerprints in cursors depend on the order. */
export const operators: readonly Operator[] = [
  { name: 'eq', group: 'equality', operand: 'value', description: 'Equal to this value.', test: isOneOf },
  {
    name: 'in',
    group: 'list',
    operand: 'list',
    description: `Equal to one of up to ${maxListLength} values.`,
    test: isOneOf,
  },
  {
    name: 'gt',
    group: 'range',
    operand: 'value',
    description: 'Greater than this value.',
    test: byOrder((difference) => difference > 0),
  },
  {
    name: 'gte',
    group: 'range',
    operand: 'value',
    description: 'Greater than or equal to this value.',
    test: byOrder((difference) => difference >= 0),
  },
  {
    name: 'lt',
    group: 'range',
    operand: 'value',
    description: 'Less than this value.',
    test: byOrder((difference) => difference < 0),
  },
  {
    name: 'lte',
    group: 'range',
    operand: 'value',
    description: 'Less than or equal to this value.',
    test: byOrder((difference) => difference <= 0),
  },
  {
    name: 'starts_with',
    group: 'text',
    operand: 'value',
    description: 'Starts with this text.',
    matchesSubstring: true,
    test: byPart({ exact: exactSearch.startsWith, collated: collatedSearch.startsWith }),
  },
  {
    name: 'contains',
    group: 'text',
    operand: 'value',
    description: 'Contains this text. Uses no index.',
    matchesSubstring: true,
    scansText: true,
    test: byPart({ exact: exactSearch.contains, collated: collatedSearch.contains }),
  },
  {
    name: 'is_null',
    group: 'null',
    operand: 'flag',
    description: 'True: has no value. False: has a value.',
    test: (isNull) => (value) => (value === null) === isNull,
  },
  {
    name: 'ne',
    group: 'equality',
    operand: 'value',
    description: 'Not equal to this value, or without a value.',
    isNegation: true,
    test: (operand, type) => {
      const isEqual = isOneOf(operand, type);
      return (value) => !isEqual(value);
    },
  },
];

/** Returns the operators that occur in the conditions on one field, which have the form `{ operatorName: operand }`. */
export const findUsedOperators = (conditions: Readonly<Record<string, unknown>> = {}): readonly Operator[] =>
  operators.filter(({ name }) => conditions[name] !== undefined);

/**
 * Not for clients or nodes. Without the role, no node can confirm that a text equals a claim, and the ICU of the gateway can take more
 * texts for equal than that of the nodes. So the characters on which versions of ICU can differ must be the same.
 */
export const sameSymbols: Operator = {
  name: 'same_symbols',
  group: 'equality',
  operand: 'value',
  description: 'Differs from this text only in Latin, Greek and Cyrillic letters.',
  test: (operand) => {
    const symbols = removePortableLetters(String(operand));
    return (value) => removePortableLetters(String(value)) === symbols;
  },
};
