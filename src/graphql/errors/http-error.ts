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

/** Returns the status and headers of the response to an operation that was refused before its execution. */
export function decideRefusalHead(errors: readonly GraphQLError[]): ResponseHead {
  const httpError = findHttpError(errors);
  if (httpError !== null) return httpError.head;

  const firstStatus = errors.map(readStatusExtension).find((status) => status !== null);
  return { status: firstStatus ?? 400, headers: {} };
}

/** Returns `extensions.http.status`, a convention of Apollo Server, or null if the error has no such status. */
function readStatusExtension(error: GraphQLError): number | null {
  const { http } = error.extensions;
  return isObject(http) && typeof http['status'] === 'number' ? http['status'] : null;
}
