import { GraphQLEnumType } from 'graphql';
import type { FieldType } from './field-type.js';
import { textTypeOf, type TextField } from './text-type.js';

/* A text field with `values`. Only clients see the names of the enum: the gateway and the nodes work with the stored texts. */

export interface EnumField extends TextField {
  readonly values: readonly string[] | null;
  readonly enumName: string | null;
}

/** A value is its own name, if GraphQL allows that: `in-progress` -> `in_progress`, `2xl` -> `_2xl`, `true` -> `_true`. */
export const nameOfValue = (value: string): string =>
  value.replace(/\W/g, '_').replace(/^(\d|(true|false|null)$)/, '_$1');

/** Returns why a field with these values cannot have this one, or null. */
export const problemWithChoice = (value: unknown, values: readonly unknown[]): string | null =>
  values.includes(value) ? null : `must be one of ${values.join(', ')}`;

const enumTypes = new WeakMap<EnumField, FieldType>();

/** Null if the field is no enum. */
export function enumTypeOf(field: EnumField): FieldType | null {
  const { enumName, values } = field;
  if (enumName === null || values === null) return null;
  if (!enumTypes.has(field)) enumTypes.set(field, createEnumType(enumName, values, textTypeOf(field)));
  return enumTypes.get(field) ?? null;
}

function createEnumType(name: string, values: readonly string[], text: FieldType): FieldType {
  const known = new Set<unknown>(values);
  const check = (value: unknown) => problemWithChoice(value, values);
  const members = Object.fromEntries(values.map((value) => [nameOfValue(value), { value }]));
  return {
    scalar: new GraphQLEnumType({ name, values: members, extensions: { keepsOrder: true } }),
    operators: ['equality', 'list'],
    compare: text.compare,
    ...(text.forms && { forms: text.forms }),
    input: 'code',
    example: nameOfValue(values[0] ?? ''),
    accepts: (value) => known.has(value),
    check,
    checkOperand: check,
  };
}
