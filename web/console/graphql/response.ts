/** An error of the gateway, or a missing response. */
export class ApiError extends Error {
  override readonly name = 'ApiError';
  /** An error code from docs/errors.md, `NO_RESPONSE` if the gateway is unreachable, or `STOPPED` if the user has stopped waiting. */
  readonly code: string;
  /** The path of the invalid argument, such as `input.title`; null if the error is not about an argument. */
  readonly field: string | null;
  /** What is wrong with the argument that `field` names, such as `must not be blank`. */
  readonly reason: string | null;
  /** The name of the violated constraint, such as `room_id.same`; null for other errors. */
  readonly constraint: string | null;
  /** For a write that row-level rules have refused: the paths of the inputs that have rules of their own. */
  readonly guardedFields: readonly string[];
  /** True if the same request can be sent again. */
  readonly retryable: boolean;
  /** One error for each invalid argument, if the gateway lists them. Otherwise the list contains only this error. */
  readonly errors: readonly ApiError[];

  constructor(
    message: string,
    facts: Pick<ApiError, 'code' | 'field' | 'reason' | 'retryable'> &
      Partial<Pick<ApiError, 'constraint' | 'errors' | 'guardedFields'>>,
  ) {
    super(message);
    this.code = facts.code;
    this.field = facts.field;
    this.reason = facts.reason;
    this.constraint = facts.constraint ?? null;
    this.guardedFields = facts.guardedFields ?? [];
    this.retryable = facts.retryable;
    this.errors = facts.errors ?? [this];
  }
}

export interface ApiResponse<Result> {
  readonly data?: Result | null | undefined;
  readonly errors?: readonly ResponseError[] | undefined;
}

interface ResponseError {
  readonly message: string;
  readonly path?: readonly (string | number)[] | undefined;
  readonly extensions?: Readonly<Record<string, unknown>>;
}

/** Returns the key that marks a row whose stored value does not fit this field. The key contains blanks, so no field can have that name. */
export const toInvalidMarkKey = (fieldName: string): string => `${fieldName} is invalid`;

/**
 * Returns the data of a response. An invalid stored value does not fail the whole response: its row in `data` gets a mark instead.
 * @throws ApiError for the first error of any other kind, or if there is no data
 */
export function readResponse<Result>({ data, errors = [] }: ApiResponse<Result>): Result {
  // The mutations of a failed transaction only point to the error of the mutation that was refused.
  const causes = errors.filter(({ extensions }) => extensions?.['code'] !== 'TRANSACTION_ABORTED');
  for (const error of causes) {
    const { path = [], extensions } = error;
    const row = findAtPath(data, path.slice(0, -1));
    const canMarkRow = extensions?.['code'] === 'INVALID_STORED_VALUE' && row != null;
    if (!canMarkRow) throw toApiError(error);

    const fieldName = String(path.at(-1));
    Object.assign(row, { [toInvalidMarkKey(fieldName)]: true });
  }

  if (data == null) throw createNoResponseError('The response has no data');
  return data;
}

/** Follows the keys through nested objects and arrays. Undefined if the path does not exist. */
function findAtPath(root: unknown, path: readonly (string | number)[]): unknown {
  let value = root;
  for (const key of path) {
    if (typeof value !== 'object' || value === null) return undefined;
    value = Reflect.get(value, key);
  }
  return value;
}

const asString = (value: unknown): string | null => (typeof value === 'string' ? value : null);

function toApiError({ message, extensions = {} }: ResponseError): ApiError {
  const { code, field, reason, constraint, guardedFields, retryable, errors } = extensions;
  const facts = {
    code: asString(code) ?? 'INTERNAL_SERVER_ERROR',
    field: asString(field),
    reason: asString(reason),
    constraint: asString(constraint),
    guardedFields: Array.isArray(guardedFields) ? guardedFields.map(String) : [],
    retryable: retryable === true,
  };
  if (!Array.isArray(errors)) return new ApiError(message, facts);

  // Each entry describes one invalid argument, and inherits the message and the code.
  const argumentErrors = errors.map((entry) => {
    // The rules that the message names are those of one row.
    const isOtherRefusedRow = facts.code.endsWith('_FORBIDDEN') && entry.field !== field;
    if (isOtherRefusedRow) return toApiError({ message: '', extensions: { ...entry, code } });
    return toApiError({ message, extensions: { ...entry, code, guardedFields } });
  });
  return new ApiError(message, { ...facts, errors: argumentErrors });
}

/** Creates an error of the console itself, after which the request can be sent again. */
export const createRetryableError = (code: string, message: string): ApiError =>
  new ApiError(message, { code, field: null, reason: null, retryable: true });

/** Creates the retryable error for a request that got no usable response. */
export function createNoResponseError(message: string, cause?: unknown): ApiError {
  const error = createRetryableError('NO_RESPONSE', message);
  error.cause = cause;
  return error;
}
