/** An error of the gateway: see docs/errors.md. */
export interface GatewayError {
  readonly message: string;
  readonly path?: readonly (string | number)[];
  readonly extensions: { readonly code: string; readonly field?: string; readonly retryable?: true };
}

export class GatewayFailure extends Error {
  override readonly name = 'GatewayFailure';

  /** `data` has the results of the mutations that succeeded, if the operation has several. */
  constructor(
    readonly errors: readonly GatewayError[],
    readonly data: unknown,
  ) {
    super(errors.map(({ message }) => message).join('; '));
  }
}

export interface RequestOptions {
  /** One for each action of the user. Requests with the same key are applied once. */
  readonly idempotencyKey?: string;
  /** Less than 10 minutes: the cluster stores a key for that long. */
  readonly giveUpAfterMs?: number;
}

// The gateway responds within 10 s, its REQUEST_TIMEOUT_MS: longer silence is a broken connection.
const attemptTimeoutMs = 15_000;

/** Repeats an operation while that is safe and can help. Rejects with the last error when the time is over. */
export async function request<Data>(
  url: string,
  operation: { readonly query: string; readonly variables?: object },
  { idempotencyKey = crypto.randomUUID(), giveUpAfterMs = 60_000 }: RequestOptions = {},
): Promise<Data> {
  const giveUpAt = performance.now() + giveUpAfterMs;
  for (let backoffMs = 100; ; backoffMs = Math.min(2 * backoffMs, 2_000)) {
    try {
      return await send(url, operation, idempotencyKey);
    } catch (error) {
      if (!isRetryable(error) || performance.now() + backoffMs > giveUpAt) throw error;
    }
    // Jitter: clients must not retry all at once.
    await new Promise((resolve) => setTimeout(resolve, backoffMs * (0.5 + Math.random() / 2)));
  }
}

async function send<Data>(url: string, operation: object, idempotencyKey: string): Promise<Data> {
  const response = await fetch(url, {
    method: 'POST',
    headers: { 'content-type': 'application/json', 'idempotency-key': idempotencyKey },
    body: JSON.stringify(operation),
    signal: AbortSignal.timeout(attemptTimeoutMs),
  });
  const { data, errors } = JSON.parse(await response.text());
  if (errors === undefined || (data != null && errors.every(isPrivateField))) return data;
  throw new GatewayFailure(errors, data);
}

/** A field of a row that the token cannot read is null, and the rest is valid. */
const isPrivateField = ({ extensions, path = [] }: GatewayError): boolean =>
  extensions.code === 'FORBIDDEN' && path.length > 1;

/**
 * Anything but a `GatewayFailure` is a broken connection or a response of a proxy. One retryable error is enough: with the same
 * key, no mutation is applied twice.
 */
const isRetryable = (error: unknown): boolean =>
  !(error instanceof GatewayFailure) || error.errors.some(({ extensions }) => extensions.retryable === true);
