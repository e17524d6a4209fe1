/* The filter operators. A new one is an entry here, and one in records/filter.lua for the nodes. */

/** A field type names the groups that it supports. Nullable fields also have `null`. */
export type OperatorGroup = 'equality' | 'list' | 'null' | 'range' | 'text';

export interface Operator {
  /** The name for the nodes. GraphQL has it in camel case. */
  readonly name: string;
  readonly group: OperatorGroup;
  /** One value of the field, a list of them, or a boolean. */
  readonly operand: 'flag' | 'list' | 'value';
  readonly description: string;
}

/** Each value can cost a node one index lookup. */
export const maxListLength = 100;

/** Append new ones: the fingerprints in cursors depend on the order. */
export const operators: readonly Operator[] = [
  { name: 'eq', group: 'equality', operand: 'value', description: 'Equal to this value.' },
  {
    name: 'in',
    group: 'list',
    operand: 'list',
    description: `Equal to one of up to ${maxListLength} values.`,
  },
  { name: 'gt', group: 'range', operand: 'value', description: 'Greater than this value.' },
  { name: 'gte', group: 'range', operand: 'value', description: 'Greater than or equal to this value.' },
  { name: 'lt', group: 'range', operand: 'value', description: 'Less than this value.' },
  { name: 'lte', group: 'range', operand: 'value', description: 'Less than or equal to this value.' },
  { name: 'starts_with', group: 'text', operand: 'value', description: 'Starts with this text.' },
  { name: 'contains', group: 'text', operand: 'value', description: 'Contains this text. Uses no index.' },
  { name: 'is_null', group: 'null', operand: 'flag', description: 'True: has no value. False: has a value.' },
];
