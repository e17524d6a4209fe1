/** An error of the gateway, or a missing response. */
export class ApiError extends Error {
  override readonly name = 'ApiError';
  /** As in docs/errors.md; `NO_RESPONSE` if the gateway is unreachable. */
  readonly code: string;
  /** Path of the invalid argument, such as `input.title`. */
  readonly field: string | null;
  /** The problem with that argument. */
  readonly reason: string | null;
  /** True if the same request can be sent again. */
  readonly retryable: boolean;
  /** One for each invalid argument; otherwise only this one. */
  readonly errors: readonly ApiError[];

  constructor(
    message: string,
    facts: Pick<ApiError, 'code' | 'field' | 'reason' | 'retryable'> & Partial<Pick<ApiError, 'errors'>>,
  ) {
    super(message);
    this.code = facts.code;
    this.field = facts.field;
    this.reason = facts.reason;
    this.retryable = facts.retryable;
    this.errors = facts.errors ?? [this];
  }
}

export interface GraphQLResponse<Result> {
  readonly data?: Result | null | undefined;
  readonly errors?: readonly ResponseError[] | undefined;
}

interface ResponseError {
  readonly message: string;
  readonly path?: readonly (string | number)[] | undefined;
  readonly extensions?: Readonly<Record<string, unknown>>;
}

/** The property that a row gets if the stored value of this field does not fit. No field has such a name. */
export const invalidMarkOf = (field: string): string => `${field} is invalid`;

/** @throws ApiError for the first error, except those of stored values: these are marked in their rows */
export function readResponse<Result>({ data, errors = [] }: GraphQLResponse<Result>): Result {
  for (const error of errors) {
    const { path = [], extensions } = error;
    const row = path
      .slice(0, -1)
      .reduce<unknown>(
        (parent, key) =>
          typeof parent === 'object' && parent !== null ? Reflect.get(parent, key) : undefined,
        data,
      );
    if (extensions?.['code'] !== 'INVALID_STORED_VALUE' || row == null) throw toApiError(error);
    Object.assign(row, { [invalidMarkOf(String(path.at(-1)))]: true });
  }
  if (data == null) throw noResponse('The response has no data');
  return data;
}

const asString = (value: unknown): string | null => (typeof value === 'string' ? value : null);

function toApiError({ message, extensions = {} }: ResponseError): ApiError {
  const { errors } = extensions;
  return new ApiError(message, {
    code: asString(extensions['code']) ?? 'INTERNAL_SERVER_ERROR',
    field: asString(extensions['field']),
    reason: asString(extensions['reason']),
    retryable: extensions['retryable'] === true,
    ...(Array.isArray(errors) && {
      errors: errors.map((each) =>
        toApiError({ message, extensions: { ...each, code: extensions['code'] } }),
      ),
    }),
  });
}

export function noResponse(message: string, cause?: unknown): ApiError {
  const error = new ApiError(message, { code: 'NO_RESPONSE', field: null, reason: null, retryable: true });
  error.cause = cause;
  return error;
}
