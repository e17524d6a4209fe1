import { isObject, type JsonObject } from './json.js';

/** An entry of `errors` in a response. docs/errors.md lists the codes, and their further extensions. */
export interface GatewayError {
  readonly message: string;
  /** The field that has failed. Absent if the whole request has failed. */
  readonly path?: readonly (string | number)[];
  readonly extensions?: {
    readonly code?: string;
    /** The argument to correct, such as `input.name`. */
    readonly field?: string;
    /** True if the same request can succeed later. */
    readonly retryable?: boolean;
    /** True if the mutation was applied despite the error. */
    readonly applied?: boolean;
    readonly [name: string]: unknown;
  };
}

/** The body of a GraphQL response. */
export interface Result {
  readonly data?: JsonObject | null;
  readonly errors?: readonly GatewayError[];
}

export function isErrorList(value: unknown): value is readonly GatewayError[] {
  return (
    Array.isArray(value) && value.every((error) => isObject(error) && typeof error['message'] === 'string')
  );
}

export function isResult(value: unknown): value is Result {
  if (!isObject(value)) return false;
  return value['errors'] === undefined ? isObject(value['data']) : isErrorList(value['errors']);
}

export function hasCode({ errors = [] }: Result, code: string): boolean {
  return errors.some(({ extensions }) => extensions?.code === code);
}

/** One retryable error is enough: with the same key, no mutation of the request is applied twice. */
export function isRetryable({ errors = [] }: Result): boolean {
  return errors.some(({ extensions }) => extensions?.retryable === true);
}

/** Returns the pause that a rate limit demands, or 0. */
export function getRetryAfterMs({ errors = [] }: Result): number {
  const pausesMs = errors.map(({ extensions }) => extensions?.['retryAfterMs']);
  return pausesMs.find((pauseMs) => typeof pauseMs === 'number') ?? 0;
}
