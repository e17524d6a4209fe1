import { setTimeout as delay } from 'node:timers/promises';
import type { FastifyReply, FastifyRequest } from 'fastify';
import type { GraphQLFormattedError } from 'graphql';
import type { Logger } from 'pino';
import { InvalidTokenError } from '../../auth/errors.js';
import type { Clock } from '../../base/clock.js';
import { formatFailure } from '../../import-export/failure.js';
import { formats, Transfer, type Format } from '../../import-export/file-job.js';
import { errorCodes, isErrorCode } from '../../graphql/errors/error-codes.js';
import { internalCauseOf, requestIdKey } from '../../graphql/errors/format-error.js';
import { GraphQLHttpError } from '../../graphql/errors/http-error.js';
import { rateLimited, type RateLimiter } from '../../graphql/limits/rate-limiter.js';
import { OperationTracker } from '../../graphql/operation-tracker.js';
import type { ServedApi } from '../../graphql/served-api.js';
import { lookUpSpace, type Space } from '../../records/model/space.js';
import type { PageOrigins } from '../cross-origin.js';
import { badRequest, checkEncoding, HttpRequestError, sourceOf } from '../operation-request.js';
import type { HttpSettings } from '../settings.js';

/** The file is the name of a space, with `.csv` or `.jsonl`. */
export const exportPath = '/export/:file';
export const importPath = '/import/:file';

export type FileRequest = FastifyRequest<{ Params: { file: string } }>;

export interface FileRouteOptions extends Pick<
  Required<HttpSettings>,
  'requestTimeoutMs' | 'trustedManifest' | 'isReadOnly'
> {
  readonly api: ServedApi;
  readonly origins: PageOrigins;
  readonly rateLimiter: RateLimiter | null;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly isStopping: () => boolean;
}

/**
 * Applies the guards of `/graphql` to an authenticated request for a file, without reading its body. `names` are the
 * parameters that its URL can have. Throws what the error handler of the app knows.
 */
export function openTransfer(
  request: FileRequest,
  reply: FastifyReply,
  options: FileRouteOptions & { readonly names: readonly string[] },
): { readonly transfer: Transfer; readonly format: Format } {
  const { api, origins, rateLimiter, clock, requestTimeoutMs } = options;
  const { headers, identity, id: requestId } = request;
  if (origins.refuses(headers)) throw origins.errorFor(headers);
  if (options.trustedManifest?.mode === 'enforce') {
    const message = 'Files are off under TRUSTED_DOCUMENTS=enforce: use the commands export and import';
    throw new HttpRequestError(403, 'DOCUMENT_NOT_TRUSTED', message);
  }
  const waitMs = rateLimiter?.take(identity.subject) ?? 0;
  if (waitMs > 0) throw rateLimited(waitMs);
  const { pipeline, spaces } = api.current;
  const { space, format } = parseFile(request.params.file, spaces);
  const parameters = parseParameters(request.url, options.names);
  const closed = new AbortController();
  const { signal } = closed;
  reply.raw.once('close', () => closed.abort(ended('The client disconnected')));
  void reply.header('cache-control', 'no-store');
  // Without observers: minutes of a transfer would distort the durations of operations.
  const tracker = new OperationTracker({ ...identity, requestId, transport: 'http', clock, observers: [] });
  const context = pipeline.createContext({ ...sourceOf(request, 'http', signal), tracker });
  const admitBatch = async (): Promise<void> => {
    for (let ms; (ms = rateLimiter?.take(identity.subject) ?? 0) > 0 && !signal.aborted;) await delay(ms);
    if (options.isStopping()) throw ended('This gateway is stopping');
    // Its rules and permissions can have changed.
    if (api.current.spaces[0]?.declarationHash !== spaces[0]?.declarationHash)
      throw ended('The declaration of the spaces has changed');
    if ((identity.expiresAt ?? Infinity) <= clock.date().getTime())
      throw new InvalidTokenError('The token has expired');
  };
  const shared = { space, api: pipeline, context, parameters, requestTimeoutMs, signal, admitBatch };
  return { transfer: new Transfer(shared), format };
}

const ended = (reason: string): GraphQLHttpError =>
  new GraphQLHttpError(
    `${reason}: send the request again`,
    { code: 'CLUSTER_UNAVAILABLE' },
    { status: 503, headers: {} },
  );

function parseFile(file: string, spaces: readonly Space[]): { space: Space; format: Format } {
  const format = formats.find((each) => file.endsWith(`.${each}`));
  const isFile = (name: string) => `${name}.${format}` === file;
  // Clients know a space by the name of its list.
  const space =
    lookUpSpace(file.slice(0, file.lastIndexOf('.')), spaces) ??
    spaces.find(({ names }) => isFile(names.many));
  if (format !== undefined && space !== undefined) return { space, format };
  throw new HttpRequestError(
    404,
    'NOT_FOUND',
    'The path must end with the name of a space, and .csv or .jsonl',
  );
}

function parseParameters(url: string, names: readonly string[]): ReadonlyMap<string, string> {
  checkEncoding(url);
  const parameters = new Map<string, string>();
  for (const [name, value] of new URLSearchParams(/\?.*/s.exec(url)?.[0])) {
    if (!names.includes(name))
      throw badRequest(`Unknown parameter ${JSON.stringify(name)}: use ${names.join(', ')}`);
    if (parameters.has(name)) throw badRequest(`${name} must not be repeated`);
    parameters.set(name, value);
  }
  return parameters;
}

/** Takes the response over from Fastify, with the headers that hooks have set. */
export function beginStream(reply: FastifyReply, headers: Readonly<Record<string, string>>): void {
  reply.hijack();
  for (const [name, value] of Object.entries(reply.getHeaders()))
    if (value !== undefined) reply.raw.setHeader(name, value);
  // Else nginx would hold the parts back, and a kept connection would delay a stop that has begun meanwhile.
  reply.raw.writeHead(200, { ...headers, 'x-accel-buffering': 'no', connection: 'close' });
}

/** The error that has ended a transfer, for the client. The cause of an internal one is logged. */
export function reportFailure(error: unknown, { id }: FileRequest, logger: Logger): GraphQLFormattedError {
  const [formatted, cause] = [formatFailure(error), internalCauseOf(error)];
  if (cause === undefined) return formatted;
  logger.error({ err: cause, requestId: id }, 'Internal error in request');
  return { ...formatted, extensions: { ...formatted.extensions, [requestIdKey]: id } };
}

const statuses: Readonly<Record<string, number>> = {
  UNAUTHENTICATED: 401,
  FORBIDDEN: 403,
  INTERNAL_SERVER_ERROR: 500,
};

/** The status for an error of `reportFailure`, if nothing has been sent yet. */
export function statusOf({ extensions }: GraphQLFormattedError): number {
  const code = String(extensions?.['code']);
  return statuses[code] ?? (isErrorCode(code) && errorCodes[code].retryable ? 503 : 400);
}
