import { randomUUID } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';
import type { FastifyRequest } from 'fastify';
import type { HttpRequest } from '../graphql/admission.js';
import type { OperationSource } from '../graphql/context.js';
import { errorCodes, type ErrorCode } from '../graphql/errors/error-codes.js';
import type { OperationRequest } from '../graphql/prepare-operation.js';
import type { OperationTransport } from '../graphql/transport.js';
import { isObject, parseJson } from '../base/json.js';
import { getUnroundedPart, parseUnrounded } from '../records/values/json-numbers.js';
import type { CancelSignal } from '../replicaset/replica-set.js';

/** Rejects an HTTP request before any GraphQL operation runs. The response has `status`, and a GraphQL error. */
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

/** Builds a response body with one GraphQL error. `details` are added to the extensions of the error. */
export function buildErrorBody(code: ErrorCode, message: string, details: object = {}): object {
  const retryHint = errorCodes[code].retryable ? { retryable: true } : {};
  const extensions = { code, ...retryHint, ...details };
  return { errors: [{ message, extensions }] };
}

/** The parameters of a GraphQL request, before their types are checked. */
type RawParameters = Readonly<Record<'query' | 'operationName' | 'variables' | 'extensions', unknown>>;

/** Replaces null and the empty string with undefined, because many clients send them for unused parameters. */
export function dropEmptyParameters(parameters: Partial<RawParameters>): RawParameters {
  return {
    query: emptyToUndefined(parameters.query),
    operationName: emptyToUndefined(parameters.operationName),
    variables: emptyToUndefined(parameters.variables),
    extensions: emptyToUndefined(parameters.extensions),
  };
}

const emptyToUndefined = (value: unknown): unknown => (value === null || value === '' ? undefined : value);

/**
 * Parses the operation in the body of a POST or the URL of a GET.
 * @throws HttpRequestError
 */
export function parseOperationRequest({
  method,
  url,
  body,
  unroundedBody,
}: FastifyRequest): OperationRequest {
  const urlParameters = method === 'GET' ? parseUrlParameters(url) : null;
  const parameters = urlParameters ?? body;
  if (Array.isArray(parameters)) {
    // A batch would count as one operation in the rate limit.
    throw createBadRequestError('Batched operations are not supported: the body must be a JSON object');
  }
  if (!isObject(parameters)) throw createBadRequestError('The body must be a JSON object');

  const { query, operationName, variables, extensions } = dropEmptyParameters(parameters);
  // A persisted query has no text: the client sends its hash in `extensions`.
  if (query === undefined && extensions === undefined) throw createBadRequestError(missingQueryMessage);
  if (query !== undefined && typeof query !== 'string') throw createBadRequestError('query must be a string');
  if (operationName !== undefined && typeof operationName !== 'string') {
    throw createBadRequestError('operationName must be a string');
  }
  if (variables !== undefined && !isObject(variables))
    throw createBadRequestError('variables must be an object');
  if (extensions !== undefined && !isObject(extensions))
    throw createBadRequestError('extensions must be an object');

  const unroundedVariables =
    urlParameters === null ? getUnroundedPart(unroundedBody, 'variables') : urlParameters.unroundedVariables;
  return { query, operationName, variables, unroundedVariables, extensions };
}

const missingQueryMessage =
  'The request has no query: send a JSON object such as {"query": "{ __typename }"} by POST';

/** Collects the facts about an HTTP request from which the context of its operation is created. */
export function buildOperationSource(
  request: FastifyRequest,
  transport: OperationTransport,
  signal: CancelSignal,
): OperationSource {
  const { id: requestId, method, headers, identity, receivedAt } = request;
  const idempotencyKey = joinHeaderValues(headers['idempotency-key']);
  const byGet = method === 'GET';
  return { transport, byGet, requestId, traceContext: headers, idempotencyKey, identity, signal, receivedAt };
}

/** Returns what plugins get as `request.http`. */
export function toApolloHttpRequest(
  request: Pick<FastifyRequest, 'method' | 'url' | 'headers' | 'body'>,
): HttpRequest {
  const { method, url, headers, body } = request;
  const headerEntries = Object.entries(headers).map(([name, value]): [string, string] => [
    name,
    joinHeaderValues(value) ?? '',
  ]);
  return { method, search: getQueryString(url), headers: headerEntries, body };
}

/** Returns the path of a URL as the router reads it: without repeated slashes, and without a trailing slash. */
export function getRoutePath(url = ''): string {
  const [rawPath = ''] = url.split('?', 1);
  const path = rawPath.replaceAll(/\/{2,}/g, '/');
  const hasTrailingSlash = path.length > 1 && path.endsWith('/');
  return hasTrailingSlash ? path.slice(0, -1) : path;
}

/** Returns the query string of a URL with its leading `?`, or an empty string if the URL has none. */
export function getQueryString(url: string): string {
  const start = url.indexOf('?');
  return start === -1 ? '' : url.slice(start);
}

function parseUrlParameters(url: string): RawParameters & { readonly unroundedVariables: unknown } {
  checkUrlEncoding(url);
  const parameters = new URLSearchParams(getQueryString(url));
  return {
    query: readSingleParameter(parameters, 'query'),
    operationName: readSingleParameter(parameters, 'operationName'),
    variables: readJsonParameter(parameters, 'variables'),
    unroundedVariables: parseUnrounded(parameters.get('variables') ?? ''),
    extensions: readJsonParameter(parameters, 'extensions'),
  };
}

/** Returns undefined if the parameter is missing. Throws if it is repeated. */
function readSingleParameter(parameters: URLSearchParams, name: string): string | undefined {
  const values = parameters.getAll(name);
  if (values.length > 1) throw createBadRequestError(`${name} must not be repeated`);
  return values[0];
}

/** Parses a parameter that must be a JSON object or `null`. Returns undefined if it is missing or empty. */
function readJsonParameter(parameters: URLSearchParams, name: string): unknown {
  const text = readSingleParameter(parameters, name);
  if (text === undefined || text === '') return undefined;

  const value = parseJson(text);
  if (value === null || isObject(value)) return value;
  throw createBadRequestError(`${name} must be a JSON object`);
}

/** Matches each run of percent-encoded bytes outside ASCII: `%80` to `%ff`. */
const nonAsciiEscapes = /(?:%[89a-f][\da-f])+/gi;

/**
 * Checks that the percent-encoded bytes of a URL are valid UTF-8. `URLSearchParams` would silently replace invalid
 * bytes, and the operation would run with altered strings.
 * @throws HttpRequestError
 */
export function checkUrlEncoding(url: string): void {
  try {
    for (const [escapes] of url.matchAll(nonAsciiEscapes)) decodeURIComponent(escapes);
  } catch {
    throw createBadRequestError('The URL is not UTF-8: encode its parameters with encodeURIComponent');
  }
}

export const createBadRequestError = (message: string): HttpRequestError =>
  new HttpRequestError(400, 'BAD_REQUEST', message);

/** Returns the value of a header as one string, even if the header is repeated. Returns null if it is missing. */
export function joinHeaderValues(value: string | readonly string[] | undefined): string | null {
  if (value === undefined) return null;
  return typeof value === 'string' ? value : value.join(', ');
}

/** Matches an id of up to 64 characters that are harmless in logs and headers. */
const safeRequestId = /^[\w.:-]{1,64}$/;

/** Returns the client's `x-request-id` if it is safe, and otherwise a random id. */
export function chooseRequestId(headers: IncomingHttpHeaders): string {
  const proposedId = headers['x-request-id'];
  const isSafe = typeof proposedId === 'string' && safeRequestId.test(proposedId);
  return isSafe ? proposedId : randomUUID();
}

export const asksForWebSocket = ({ headers }: { readonly headers: IncomingHttpHeaders }): boolean =>
  headers.upgrade?.toLowerCase() === 'websocket';
