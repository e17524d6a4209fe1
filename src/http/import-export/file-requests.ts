import { setTimeout as delay } from 'node:timers/promises';
import type { FastifyReply, FastifyRequest } from 'fastify';
import type { GraphQLFormattedError } from 'graphql';
import type { Logger } from 'pino';
import { InvalidTokenError } from '../../auth/errors.js';
import { getLimitKey, type Identity } from '../../auth/identity.js';
import type { Clock } from '../../base/clock.js';
import { formatFailure } from '../../import-export/failure.js';
import { fileFormats, FileJob, type FileFormat } from '../../import-export/file-job.js';
import { repeatableOptions } from '../../import-export/read/options.js';
import { describeSqlDump, sqlScript } from '../../import-export/read/sql-dumps.js';
import type { GatewayContext } from '../../graphql/context.js';
import { errorCodes, isErrorCode } from '../../graphql/errors/error-codes.js';
import { findInternalCause, requestIdKey } from '../../graphql/errors/format-error.js';
import { logOperatorAdvice } from '../../graphql/errors/operator-advice.js';
import { GraphQLHttpError } from '../../graphql/errors/http-error.js';
import { createRateLimitError, type RateLimiter } from '../../graphql/limits/rate-limiter.js';
import { OperationTracker } from '../../graphql/operation-tracker.js';
import type { ServedApi } from '../../graphql/served-api.js';
import { lookUpSpace, type Space } from '../../records/model/space.js';
import type { PageOrigins } from '../cross-origin.js';
import {
  createBadRequestError,
  checkUrlEncoding,
  getQueryString,
  HttpRequestError,
  buildOperationSource,
} from '../operation-request.js';
import type { HttpSettings } from '../settings.js';

/*
 * The checks and responses that the export and import routes share. A job is one export or import: it moves the rows of a space in
 * batches, and can take minutes.
 */

// `:file` is the name of a space, followed by `.csv`, `.jsonl` or `.xlsx`.
export const exportPath = '/export/:file';
export const importPath = '/import/:file';

export const workbookMediaType = 'application/vnd.openxmlformats-officedocument.spreadsheetml.sheet';

export type FileRouteRequest = FastifyRequest<{ Params: { file: string } }>;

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

interface OpenFileJobOptions extends FileRouteOptions {
  /** The names of the parameters that the URL may have. */
  readonly parameterNames: readonly string[];
  /** True for an import, which also takes the ending `.json`, and repeats of some parameters. */
  readonly isImport?: boolean;
}

/**
 * Checks an authenticated request for a file, without reading its body, and creates its job.
 * @throws HttpRequestError or GraphQLHttpError if the request is refused
 */
export function openFileJob(
  request: FileRouteRequest,
  reply: FastifyReply,
  options: OpenFileJobOptions,
): { readonly job: FileJob; readonly format: FileFormat } {
  admitRequest(request, options);

  if (options.isImport && /\.sql(\.gz)?$/.test(request.params.file))
    throw new HttpRequestError(404, 'NOT_FOUND', describeSqlDump(sqlScript));

  const fileName = options.isImport ? request.params.file.replace(/\.json$/, '.jsonl') : request.params.file;
  const format = parseFormat(fileName);
  const parameters = parseParameters(request.url, options);

  const closed = new AbortController();
  reply.raw.once('close', () => closed.abort(createInterruptionError('The client disconnected')));
  void reply.header('cache-control', 'no-store');
  return { job: createJob({ request, fileName, parameters, signal: closed.signal }, options), format };
}

interface AdmittedRequest {
  readonly request: FileRouteRequest;
  readonly fileName: string;
  readonly parameters: ReadonlyMap<string, string>;
  /** Aborted when the client disconnects. */
  readonly signal: AbortSignal;
}

/** Creates the job with the API that is served now. Throws if that API lacks the space. */
function createJob(admitted: AdmittedRequest, options: FileRouteOptions): FileJob {
  const { request, fileName, parameters, signal } = admitted;
  const { api, requestTimeoutMs } = options;
  const { identity } = request;
  const { pipeline, spaces } = api.current;
  const space = findSpace(fileName, spaces);

  const context = createJobContext(request, signal, options);
  const running = { identity, signal, spacesAtStart: spaces };
  return new FileJob({
    space,
    api: pipeline,
    context,
    parameters,
    requestTimeoutMs,
    signal,
    admitBatch: () => admitNextBatch(running, options),
    createSuccessor: () => (hasDeclarationChanged(spaces, api) ? createJob(admitted, options) : null),
  });
}

/** Creates a context with the API that is served now. */
export function createJobContext(
  request: FileRouteRequest,
  signal: AbortSignal,
  { api, clock }: FileRouteOptions,
): GatewayContext {
  const { identity, id: requestId } = request;
  // The tracker has no observers, because long transfers would distort the latency metrics of GraphQL operations.
  const tracker = new OperationTracker({ ...identity, requestId, transport: 'http', clock, observers: [] });
  return api.current.pipeline.createContext({ ...buildOperationSource(request, 'http', signal), tracker });
}

/** Every space carries the hash of the whole declaration, so it is enough to compare the first space. */
const hasDeclarationChanged = (spaces: readonly Space[], api: ServedApi): boolean =>
  api.current.spaces[0]?.declarationHash !== spaces[0]?.declarationHash;

/** Applies the checks of `/graphql`: the origin, trusted documents and the rate limit. Throws if a check fails. */
export function admitRequest({ headers, identity }: FastifyRequest, options: FileRouteOptions): void {
  const { origins, trustedManifest, rateLimiter } = options;
  if (origins.refuses(headers)) throw origins.reportRefusal(headers);

  if (trustedManifest?.mode === 'enforce') {
    const message =
      'Import and export over HTTP are disabled by TRUSTED_DOCUMENTS=enforce: use the commands export and import';
    throw new HttpRequestError(403, 'DOCUMENT_NOT_TRUSTED', message);
  }

  const waitMs = rateLimiter?.take(getLimitKey(identity)) ?? 0;
  if (waitMs > 0) throw createRateLimitError(waitMs);
}

interface RunningFileJob {
  readonly identity: Identity;
  /** Aborted when the client disconnects. */
  readonly signal: AbortSignal;
  readonly spacesAtStart: readonly Space[];
}

/** Waits until the rate limit allows another batch. Rejects if the job must not continue. */
async function admitNextBatch(
  { identity, signal, spacesAtStart }: RunningFileJob,
  { api, rateLimiter, clock, isStopping }: FileRouteOptions,
): Promise<void> {
  if (rateLimiter !== null) {
    let waitMs = rateLimiter.take(getLimitKey(identity));
    while (waitMs > 0 && !signal.aborted) {
      await delay(waitMs);
      waitMs = rateLimiter.take(getLimitKey(identity));
    }
  }

  if (isStopping()) throw createInterruptionError('This gateway is stopping');

  // A new declaration of the spaces can have other access rules, so the job must not go on with the old rules.
  if (hasDeclarationChanged(spacesAtStart, api))
    throw createInterruptionError('The declaration of the spaces has changed');

  const hasExpired = identity.expiresAt !== null && identity.expiresAt <= clock.date().getTime();
  if (hasExpired) throw new InvalidTokenError('The token has expired');
}

function createInterruptionError(reason: string): GraphQLHttpError {
  const message = `${reason}: send the request again`;
  return new GraphQLHttpError(message, { code: 'CLUSTER_UNAVAILABLE' }, { status: 503, headers: {} });
}

function parseFormat(fileName: string): FileFormat {
  const format = fileFormats.find((extension) => fileName.endsWith(`.${extension}`));
  if (format === undefined) throw createNoFileError();
  return format;
}

function findSpace(fileName: string, spaces: readonly Space[]): Space {
  const baseName = fileName.slice(0, fileName.lastIndexOf('.'));
  // GraphQL clients know a space by the name of its list query, so that name is accepted too.
  const space = lookUpSpace(baseName, spaces) ?? spaces.find(({ names }) => names.many === baseName);
  if (space === undefined) throw createNoFileError();
  return space;
}

const createNoFileError = (): Error =>
  new HttpRequestError(
    404,
    'NOT_FOUND',
    'The path must end with the name of a space, and .csv, .jsonl or .xlsx',
  );

/** Returns the parameters of a URL. Throws if a parameter is unknown, or is repeated although its uses do not add up. */
function parseParameters(
  url: string,
  { parameterNames: names, isImport }: OpenFileJobOptions,
): ReadonlyMap<string, string> {
  checkUrlEncoding(url);
  const parameters = new Map<string, string>();
  for (const [name, value] of new URLSearchParams(getQueryString(url))) {
    if (!names.includes(name))
      throw createBadRequestError(`Unknown parameter ${JSON.stringify(name)}: use ${names.join(', ')}`);

    const earlierValue = parameters.get(name);
    const separator = isImport ? repeatableOptions.get(name) : undefined;
    if (earlierValue === undefined) parameters.set(name, value);
    else if (separator === undefined) throw createBadRequestError(`${name} must not be repeated`);
    else parameters.set(name, earlierValue + separator + value);
  }
  return parameters;
}

/** Takes the response over from Fastify, and sends status 200 with `headers` and the headers that hooks have set. */
export function beginStream(reply: FastifyReply, headers: Readonly<Record<string, string>>): void {
  reply.hijack();
  for (const [name, value] of Object.entries(reply.getHeaders()))
    if (value !== undefined) reply.raw.setHeader(name, value);
  // nginx must not buffer the chunks.
  reply.raw.writeHead(200, { ...headers, 'x-accel-buffering': 'no' });
}

/** Formats the error that has ended a job for the client. An internal error is logged, and gets the request id. */
export function reportFailure(error: unknown, { id }: FastifyRequest, logger: Logger): GraphQLFormattedError {
  logOperatorAdvice(error, logger, { requestId: id });
  const formatted = formatFailure(error);
  const cause = findInternalCause(error);
  if (cause === undefined) return formatted;

  logger.error({ err: cause, requestId: id }, 'Internal error in request');
  return { ...formatted, extensions: { ...formatted.extensions, [requestIdKey]: id } };
}

const statusesByErrorCode: Readonly<Record<string, number>> = {
  UNAUTHENTICATED: 401,
  FORBIDDEN: 403,
  INTERNAL_SERVER_ERROR: 500,
};

/** Returns the HTTP status for an error that `reportFailure` has formatted. */
export function getFailureStatus({ extensions }: GraphQLFormattedError): number {
  const code = String(extensions?.['code']);
  const status = statusesByErrorCode[code];
  if (status !== undefined) return status;

  const isRetryable = isErrorCode(code) && errorCodes[code].retryable;
  return isRetryable ? 503 : 400;
}
