import { randomUUID } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';
import type { FastifyRequest } from 'fastify';
import type { OperationSource } from '../graphql/context.js';
import { errorCodes, type ErrorCode } from '../graphql/errors/error-codes.js';
import type { OperationRequest } from '../graphql/prepare-operation.js';
import type { Transport } from '../graphql/transport.js';
import { isObject, parseJson } from '../base/json.js';
import type { CancelSignal } from '../replicaset/replica-set.js';

/** A request that has no operation which could be executed. The response has this status, and a GraphQL error. */
export class HttpRequestError extends Error {
  override readonly name = 'HttpRequestError';
  readonly status: number;
  readonly code: ErrorCode;

  constructor(status: number, code: ErrorCode, message: string) {
    super(message);
    this.status = status;
    this.code = code;
  }
}

/** The body of a response to a request without an operation. */
export function errorBody(code: ErrorCode, message: string, details: object = {}): object {
  const extensions = { code, ...(errorCodes[code].retryable && { retryable: true }), ...details };
  return { errors: [{ message, extensions }] };
}

type Parameters = Readonly<Record<keyof OperationRequest, unknown>>;

/** The parameters of an operation. Many clients send those that they do not use as null or as an empty text: both count as absent. */
export function presentParameters(given: Partial<Parameters>): Parameters {
  return {
    query: presentOrUndefined(given.query),
    operationName: presentOrUndefined(given.operationName),
    variables: presentOrUndefined(given.variables),
    extensions: presentOrUndefined(given.extensions),
  };
}

const presentOrUndefined = (value: unknown): unknown => (value === null || value === '' ? undefined : value);

/**
 * Parses the operation in the body of a POST or the URL of a GET.
 * @throws HttpRequestError
 */
export function parseOperation({ method, url, body }: FastifyRequest): OperationRequest {
  const given = method === 'GET' ? parseSearch(url) : body;
  if (Array.isArray(given)) {
    // A batch would count as one operation in the rate limit.
    throw badRequest('Batched operations are not supported: the body must be a JSON object');
  }
  if (!isObject(given)) throw badRequest('The body must be a JSON object');
  const { query, operationName, variables, extensions } = presentParameters(given);
  if (query === undefined && extensions === undefined) throw badRequest(noQuery);
  if (query !== undefined && typeof query !== 'string') throw badRequest('query must be a string');
  if (operationName !== undefined && typeof operationName !== 'string') {
    throw badRequest('operationName must be a string');
  }
  if (variables !== undefined && !isObject(variables)) throw badRequest('variables must be an object');
  if (extensions !== undefined && !isObject(extensions)) throw badRequest('extensions must be an object');
  return { query, operationName, variables, extensions };
}

const noQuery = 'The request has no query: send a JSON object such as {"query": "{ __typename }"} by POST';

export function sourceOf(
  request: FastifyRequest,
  transport: Transport,
  signal: CancelSignal,
): OperationSource {
  const { id: requestId, method, headers, identity } = request;
  const idempotencyKey = headerOf(headers['idempotency-key']);
  const byGet = method === 'GET';
  return { transport, byGet, requestId, traceContext: headers, idempotencyKey, identity, signal };
}

/** The path of a URL as the router reads it: without a slash at the end, and without empty parts. */
export function pathOf(url = ''): string {
  const path = (url.split('?', 1)[0] ?? '').replaceAll(/\/{2,}/g, '/');
  return path.length > 1 && path.endsWith('/') ? path.slice(0, -1) : path;
}

function parseSearch(url: string): Partial<Parameters> {
  checkEncoding(url);
  const parameters = new URLSearchParams(/\?.*/s.exec(url)?.[0]);
  const parameterOf = (name: string): string | undefined => {
    const [value, another] = parameters.getAll(name);
    if (another !== undefined) throw badRequest(`${name} must not be repeated`);
    return value;
  };
  const objectOf = (name: string): unknown => {
    const text = parameterOf(name);
    return text === undefined || text === '' ? undefined : parseObject(name, text);
  };
  return {
    query: parameterOf('query'),
    operationName: parameterOf('operationName'),
    variables: objectOf('variables'),
    extensions: objectOf('extensions'),
  };
}

/**
 * `URLSearchParams` replaces bytes that are not UTF-8, and the operation would run with another text.
 * @throws HttpRequestError
 */
export function checkEncoding(url: string): void {
  try {
    for (const [escaped] of url.matchAll(/(?:%[89a-f][\da-f])+/gi)) decodeURIComponent(escaped);
  } catch {
    throw badRequest('The URL is not UTF-8: encode its parameters with encodeURIComponent');
  }
}

function parseObject(name: string, text: string): unknown {
  const value = parseJson(text);
  if (value === null || isObject(value)) return value;
  throw badRequest(`${name} must be a JSON object`);
}

export const badRequest = (message: string): HttpRequestError =>
  new HttpRequestError(400, 'BAD_REQUEST', message);

/** The value of a header that may be repeated; null if it is missing. */
export function headerOf(value: string | readonly string[] | undefined): string | null {
  return typeof value === 'string' ? value : (value?.join(', ') ?? null);
}

/** The client's `x-request-id` if it is safe in logs and headers; else a new one. */
export function requestIdOf({ 'x-request-id': given }: IncomingHttpHeaders): string {
  return typeof given === 'string' && /^[\w.:-]{1,64}$/.test(given) ? given : randomUUID();
}
