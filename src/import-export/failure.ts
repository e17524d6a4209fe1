import { GraphQLError, type GraphQLFormattedError } from 'graphql';
import { asError } from '../base/errors.js';
import { formatError } from '../graphql/errors/format-error.js';

/** An error of a transfer as a client of the API would get it. Unknown errors are masked. */
export const formatFailure = (error: unknown): GraphQLFormattedError =>
  formatError({ message: asError(error).message }, error instanceof GraphQLError ? error : asError(error));
