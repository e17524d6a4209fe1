import { coerceInputLiteral, coerceInputValue, type GraphQLInputField } from 'graphql';

/*
 * graphql-js has two forms of a default value: `default`, as a client would send it, and `defaultValue`, which is coerced already.
 * A schema can have both forms, so only this file reads either.
 */

/** An argument, or a field of an input object. */
export type InputWithDefault = Pick<GraphQLInputField, 'type' | 'default' | 'defaultValue'>;

export const hasDefault = (input: InputWithDefault): boolean =>
  input.default !== undefined || input.defaultValue !== undefined;

/** Returns the value that a resolver gets for an omitted input. Undefined if the input has no default. */
export function coerceDefault({ type, default: sent, defaultValue }: InputWithDefault): unknown {
  if (sent === undefined) return defaultValue;
  return sent.literal ? coerceInputLiteral(sent.literal, type) : coerceInputValue(sent.value, type);
}
