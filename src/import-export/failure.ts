import { GraphQLError, type GraphQLFormattedError } from 'graphql';
import { asError } from '../base/errors.js';
import { findOperatorAdvice, formatError } from '../graphql/errors/format-error.js';

/** Formats an error of an import or export as a client of the GraphQL API would get it. Unknown errors are masked. */
export function formatFailure(error: unknown): GraphQLFormattedError {
  const { message } = asError(error);
  const cause = error instanceof GraphQLError ? error : asError(error);
  return formatError({ message }, cause);
}

/** Returns the message that a command prints for an error. Its user is the operator. */
export const describeForOperator = (error: unknown): string =>
  findOperatorAdvice(error) ?? formatFailure(error).message;
