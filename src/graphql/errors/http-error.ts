import { GraphQLError } from 'graphql';
import { isObject } from '../../base/json.js';
import type { ErrorCode } from './error-codes.js';

interface ResponseHead {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
}

/** An error with its own HTTP status and headers: for responses over HTTP and event streams, not over WebSocket. */
export class GraphQLHttpError extends GraphQLError {
  readonly head: ResponseHead;
  readonly code: ErrorCode;

  constructor(message: string, extensions: { code: ErrorCode; [key: string]: unknown }, head: ResponseHead) {
    super(message, { extensions });
    this.head = head;
    this.code = extensions.code;
  }
}

export function findHttpError(errors: readonly GraphQLError[]): GraphQLHttpError | null {
  return errors.find((error) => error instanceof GraphQLHttpError) ?? null;
}

/** The status and headers of the response to an operation that was not executed. */
export function headOf(errors: readonly GraphQLError[]): ResponseHead {
  const status = errors.map(({ extensions: { http } }) => statusIn(http)).find((found) => found !== null);
  return findHttpError(errors)?.head ?? { status: status ?? 400, headers: {} };
}

/** The status in `extensions.http`, a convention of Apollo Server. */
const statusIn = (http: unknown): number | null =>
  isObject(http) && typeof http['status'] === 'number' ? http['status'] : null;
