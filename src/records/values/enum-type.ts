import { GraphQLEnumType } from 'graphql';
import type { FieldType } from './field-type.js';
import { getStringFieldType, type TextField } from './text-type.js';

/*
 * A string field that declares its allowed `values` becomes a GraphQL enum. Only clients see the names of the enum
 * members: the gateway and the Tarantool nodes work with the stored strings.
 */

export interface EnumField extends TextField {
  /** The allowed strings. Null if the field is not an enum. */
  readonly values: readonly string[] | null;
  /** The name of the GraphQL type. Null if the field is not an enum. */
  readonly enumName: string | null;
}

/** Turns a stored value into a valid GraphQL name: `in-progress` -> `in_progress`, `2xl` -> `_2xl`, `true` -> `_true`. */
export const toEnumMemberName = (value: string): string =>
  value.replace(/\W/g, '_').replace(/^(\d|(true|false|null)$)/, '_$1');

/** Returns an error message if `value` is not among the allowed `values`, otherwise null. */
export const findEnumValueProblem = (value: unknown, values: readonly unknown[]): string | null =>
  values.includes(value) ? null : `must be one of ${values.join(', ')}`;

/** By the `values` of a stored field. The derived fields that show that field have the same array, and so the same GraphQL type. */
const enumTypes = new WeakMap<readonly string[], FieldType>();

/** Returns the type of an enum field. Null if the field is not an enum. */
export function getEnumFieldType(field: EnumField): FieldType | null {
  const { enumName, values } = field;
  if (enumName === null || values === null) return null;
  if (!enumTypes.has(values))
    enumTypes.set(values, createEnumType(enumName, values, getStringFieldType(field)));
  return enumTypes.get(values) ?? null;
}

/** Builds the field type of an enum. Its values are compared like those of the underlying `stringType`. */
function createEnumType(name: string, values: readonly string[], stringType: FieldType): FieldType {
  const allowedValues = new Set<unknown>(values);
  const check = (value: unknown) => findEnumValueProblem(value, values);
  const members = Object.fromEntries(values.map((value) => [toEnumMemberName(value), { value }]));
  return {
    // `keepsOrder` exempts the members from sorting when the schema is printed, because user interfaces list them as options.
    scalar: new GraphQLEnumType({ name, values: members, extensions: { keepsOrder: true } }),
    operators: ['equality', 'list'],
    compare: stringType.compare,
    // `forms` lists the Unicode encodings of a string that count as equal.
    ...(stringType.forms && { forms: stringType.forms }),
    input: 'code',
    example: toEnumMemberName(values[0] ?? ''),
    accepts: (value) => allowedValues.has(value),
    check,
    checkOperand: check,
  };
}
