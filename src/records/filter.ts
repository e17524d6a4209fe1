import { BadInputError } from '../errors.js';
import { fieldTypeOf } from './field-types.js';
import { camelCase } from './names.js';
import { maxListLength, operators, type Operator } from './operators.js';
import { fits, Row } from './row.js';
import { isId, type Space, type SpaceField } from './space.js';
import type { StoredValue } from './stored-value.js';
import { parseOperand } from './values.js';

type Operand = StoredValue | readonly StoredValue[];
/** Operands by the name of their operator. */
type Conditions = Readonly<Record<string, Operand>>;

/** A filter as it is sent to the nodes: conditions by field name. */
export type RowFilter = Readonly<Record<string, Conditions>>;

const everyRow: RowFilter = {};
const named = operators.map((operator) => ({ ...operator, graphqlName: camelCase(operator.name) }));

/** The operators that the filter of a field has in GraphQL. */
export const operatorsOf = (field: SpaceField): typeof named =>
  named.filter(({ group }) =>
    group === 'null' ? field.isNullable : fieldTypeOf(field).operators.includes(group),
  );

/** The fields of a filter in GraphQL. A generated id is among them only if there is no other: an input cannot be empty. */
export function filterFieldsOf({ fields, key }: Space): readonly SpaceField[] {
  const found = fields.filter(
    (field) => fieldTypeOf(field).operators.length > 0 && !(isId(field) && field.isSerial),
  );
  return found.length > 0 ? found : key;
}

/** @throws BadInputError for an operand that is too long, or that the type of its field cannot have. */
export function parseFilter(space: Space, given: object | null | undefined): RowFilter {
  if (given == null) return everyRow;
  const filter: Record<string, Conditions> = {};
  for (const field of space.fields) {
    const conditions: unknown = Reflect.get(given, field.graphqlName);
    if (conditions != null) filter[field.name] = parseConditions(Object(conditions), field);
  }
  return filter;
}

/** True if the filter has an empty `in`: no node needs to be asked. */
export function matchesNothing(filter: RowFilter): boolean {
  return Object.values(filter).some(({ in: list }) => Array.isArray(list) && list.length === 0);
}

/** Makes a function that tells whether a row matches, as records/filter.lua does. */
export function matcherOf({ fields }: Space, filter: RowFilter): (row: Row) => boolean {
  const conditions = fields.flatMap((field) =>
    operators.flatMap(({ name, group, test, isNegation = false }) => {
      const operand = filter[field.name]?.[name];
      return operand === undefined
        ? []
        : { field, group, isNegation, holds: test(operand, fieldTypeOf(field)) };
    }),
  );
  return (row) =>
    conditions.every(({ field, group, isNegation, holds }) => {
      const value = Row.readOrDefault(row, field);
      return group === 'null' || (field.isExisting ? fits(value, field) : value !== null)
        ? holds(value)
        : isNegation;
    });
}

/** Adds the condition that a field equals a value. All other conditions stay. */
export function withEqual(filter: RowFilter, { name }: SpaceField, value: StoredValue): RowFilter {
  const conditions = filter[name] ?? {};
  const contradicts = (conditions['eq'] ?? value) !== value;
  return { ...filter, [name]: { ...conditions, ...(contradicts ? { in: [] } : { eq: value }) } };
}

function parseConditions(given: Readonly<Record<string, unknown>>, field: SpaceField): Conditions {
  const conditions: Record<string, Operand> = {};
  for (const { name, graphqlName, operand } of named) {
    const value = given[graphqlName];
    if (value == null) continue;
    conditions[name] = parsers[operand](value, field, `filter.${field.graphqlName}.${graphqlName}`);
  }
  return conditions;
}

const parsers: Record<Operator['operand'], (given: unknown, field: SpaceField, path: string) => Operand> = {
  flag: Boolean,
  value: parseOperand,
  list: (given, field, path) => {
    const values = [given].flat();
    if (values.length > maxListLength) {
      throw new BadInputError(path, `must hold ${maxListLength} values at most, not ${values.length}`);
    }
    return values.map((value, index) => parseOperand(value, field, `${path}[${index}]`));
  },
};
