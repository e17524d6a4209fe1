import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { open, rm, type FileHandle } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { FastifyInstance, FastifyReply } from 'fastify';
import type { ImportListener } from '../../import-export/import/findings.js';
import { Importer } from '../../import-export/import/import.js';
import {
  importParameters,
  maxFileBytes,
  tooLargeMessage,
  rewriteFlagsAsParameters,
} from '../../import-export/import/options.js';
import type { ImportEvent, ImportSummary } from '../../import-export/import/report.js';
import { findRun } from '../../import-export/import/run.js';
import { createFileSource } from '../../import-export/import/source.js';
import { describeSqlDump, sqlScript } from '../../import-export/read/sql-dumps.js';
import type { FileJob } from '../../import-export/file-job.js';
import { GraphQLHttpError } from '../../graphql/errors/http-error.js';
import { isIdempotencyKey } from '../../records/query/idempotency-keys.js';
import { decodeMessage, findCharset } from '../decode-text.js';
import { createBadRequestError, joinHeaderValues, HttpRequestError } from '../operation-request.js';
import { enableLingeringClose } from '../raw-response.js';
import { createUnsupportedMediaError } from '../request-body.js';
import {
  beginStream,
  importPath,
  openFileJob,
  reportFailure,
  getFailureStatus,
  workbookMediaType,
} from './file-requests.js';
import type { FileRouteRequest, FileRouteOptions } from './file-requests.js';
import { ProblemList } from './problem-list.js';
import { askPlugins, buildImportStandIn, sendRefusal } from './stand-ins.js';

const jsonLines = 'application/x-ndjson';
/** The accepted content types. An HTML form can send none of them, so a page of another origin needs a preflight. */
const mediaTypes = [
  'text/csv',
  'text/tab-separated-values',
  jsonLines,
  'application/jsonl',
  'application/json',
  workbookMediaType,
  'application/octet-stream',
];
/** Bounds the disk usage: each import can keep `maxFileBytes` in the temporary directory. */
const maxConcurrentImports = 4;
/** Lower than the limit for other writes, because the import appends a suffix to the key for each batch of rows. */
const maxIdempotencyKeyLength = 64;
/** How long a client may leave events unread. Without a limit, it would occupy an import slot forever. */
const drainTimeoutMs = 60_000;

interface ServeImportOptions extends FileRouteOptions {
  /** The requests that occupy one of the `maxConcurrentImports` slots. */
  readonly running: Set<FileRouteRequest>;
}

/**
 * Adds the route that imports a file into a space, such as `POST /import/employees.csv`. A client that accepts JSON Lines gets a stream
 * of events about progress and problems. Other clients get one JSON summary at the end.
 */
export function addImportRoute(app: FastifyInstance, options: FileRouteOptions): void {
  const running = new Set<FileRouteRequest>();
  void app.register(async (scope) => {
    // The route reads the body itself, after it has checked the request.
    scope.removeAllContentTypeParsers();
    scope.addContentTypeParser('*', (_request, _body, done) => done(null));
    scope.post(importPath, (request: FileRouteRequest, reply) =>
      serveImport(request, reply, { ...options, running }).finally(() => running.delete(request)),
    );
  });
}

async function serveImport(request: FileRouteRequest, reply: FastifyReply, options: ServeImportOptions) {
  // On a keep-alive connection, Node.js would read a refused upload to its end, which would delay a shutdown.
  void reply.header('connection', 'close');
  const { job, format } = openFileJob(request, reply, {
    ...options,
    parameterNames: importParameters,
    isImport: true,
  });
  if (options.isReadOnly) {
    const message = 'This gateway is in select-only mode, because the nodes do not run roles.records';
    throw new HttpRequestError(403, 'FORBIDDEN', message);
  }
  checkHeaders(request);
  const charset = parseCharset(request.headers['content-type'] ?? '');

  const isStreamed = request.headers.accept?.includes(jsonLines) === true;
  const problems = new ProblemList();
  const listener: ImportListener = (originalEvent) => {
    const event = rewordEventForHttp(originalEvent);
    return isStreamed ? sendEvent(reply, event, job) : problems.add(event);
  };

  try {
    const importer = new Importer(job, { format, charset, listener });
    if (importer.options.repeated === 'skip') {
      throw createBadRequestError(
        'repeated must be add: only the command records which lines it has imported',
      );
    }

    const standIn = buildImportStandIn(job, importer.options);
    const refusal = await askPlugins(request, { standIn, signal: job.signal }, options);
    if (refusal !== null) {
      if (!request.raw.complete) enableLingeringClose(request.socket);
      return await sendRefusal(reply, refusal);
    }
    occupySlot(options.running, request);

    const summary = rewordSummaryForHttp(await importBody(importer, request, job));
    if (!isStreamed) {
      const status = summary.outcome === 'refused' ? 422 : 200;
      return await reply.code(status).send({ ...summary, ...problems.toResponse() });
    }
    await sendEvent(reply, { type: 'done', ...summary }, job);
  } catch (error) {
    if (job.signal.aborted || request.socket.destroyed) {
      // The client is gone, so Fastify must not send a response.
      reply.hijack();
      return undefined;
    }

    // The app's error handler responds to errors that have their own status.
    const hasOwnStatus = error instanceof HttpRequestError || error instanceof GraphQLHttpError;
    if (hasOwnStatus && !reply.sent) throw error;

    const failure = reportFailure(error, request, options.logger);
    if (!request.raw.complete) enableLingeringClose(request.socket);
    if (!reply.sent) return await reply.code(getFailureStatus(failure)).send({ errors: [failure] });

    // The stream has begun with status 200, so the failure becomes its last event.
    const code = String(failure.extensions?.['code']);
    reply.raw.write(formatEvent({ type: 'failed', message: failure.message, code }));
  }

  reply.raw.end();
  return undefined;
}

/** Adds a request to the running imports, or throws if all slots are taken. */
function occupySlot(running: Set<FileRouteRequest>, request: FileRouteRequest): void {
  if (running.size >= maxConcurrentImports) {
    const message = `This gateway runs ${maxConcurrentImports} imports already: try again later`;
    throw new HttpRequestError(503, 'OVERLOADED', message);
  }
  running.add(request);
}

/** Returns the event with a message that names URL parameters instead of command-line flags. */
function rewordEventForHttp(event: ImportEvent): ImportEvent {
  if (event.type !== 'problem') return event;
  return { ...event, message: rewriteFlagsAsParameters(event.message) };
}

/** Returns the summary with warnings that name URL parameters instead of command-line flags. */
function rewordSummaryForHttp(summary: ImportSummary): ImportSummary {
  if (summary.warnings === undefined) return summary;
  return { ...summary, warnings: summary.warnings.map(rewriteFlagsAsParameters) };
}

const createFileTooLargeError = () => new HttpRequestError(413, 'PAYLOAD_TOO_LARGE', tooLargeMessage);

function checkHeaders({ headers }: FileRouteRequest): void {
  const contentType = headers['content-type'] ?? '';
  const [typeWithoutParameters = ''] = contentType.split(';', 1);
  const mediaType = typeWithoutParameters.trim().toLowerCase();
  if (mediaType === 'application/sql') throw createUnsupportedMediaError(describeSqlDump(sqlScript));
  if (!mediaTypes.includes(mediaType))
    throw createUnsupportedMediaError(
      `The body must be the file itself, with one of the content types ${mediaTypes.join(', ')}`,
    );

  const encoding = headers['content-encoding'] ?? 'identity';
  if (encoding !== 'identity') throw createUnsupportedMediaError('The file must not be compressed');
  if (Number(headers['content-length']) > maxFileBytes) throw createFileTooLargeError();

  const key = joinHeaderValues(headers['idempotency-key']);
  if (key === null) return;
  if (!isIdempotencyKey(key) || key.length > maxIdempotencyKeyLength)
    throw createBadRequestError(
      `Idempotency-Key must be 1 to ${maxIdempotencyKeyLength} visible ASCII characters`,
    );
}

/** Returns the charset of a text, unless that is UTF-8, which is the default. Throws if the charset is unknown. */
function parseCharset(contentType: string): string | undefined {
  // Other types have no charset, although `file --mime` gives them `charset=binary`.
  const isText = /^\s*(text\/|application\/[\w-]*json)/i.test(contentType);
  const charset = isText ? findCharset(contentType) : undefined;

  const decoded = decodeMessage(Buffer.alloc(0), charset);
  if (typeof decoded !== 'string') throw createUnsupportedMediaError(`The file ${decoded.problem}`);
  return charset?.toLowerCase() === 'utf-8' ? undefined : charset;
}

/** Imports the request body through a temporary file, because an import reads its input several times. */
async function importBody(
  importer: Importer,
  request: FileRouteRequest,
  job: FileJob,
): Promise<ImportSummary> {
  const path = join(tmpdir(), `employee-gateway-import-${randomUUID()}`);
  const handle = await open(path, 'wx+', 0o600);
  try {
    // A deleted file stays usable through its handle, and is not left behind even if the process is killed.
    await rm(path);
    await copyBodyToFile(request, handle);
    const source = createFileSource(handle);
    if (importer.options.isDryRun) return await importer.dryRun(source);

    // A run is one import with all its attempts. A request with the idempotency key and the file of an earlier run continues that run.
    const runId = joinHeaderValues(request.headers['idempotency-key']) ?? randomUUID();
    const digest = await importer.computeDigest(source);
    const run = await findRun(job, runId, digest);
    return await importer.write(source, run);
  } finally {
    await handle.close();
  }
}

async function copyBodyToFile({ raw }: FileRouteRequest, handle: FileHandle): Promise<void> {
  // The connection must survive an early exit from the loop, so that the client gets the error.
  const chunks: AsyncIterable<Buffer> = raw.iterator({ destroyOnReturn: false });
  let bytes = 0;
  for await (const chunk of chunks) {
    bytes += chunk.length;
    if (bytes > maxFileBytes) throw createFileTooLargeError();
    await handle.appendFile(chunk);
  }
}

const formatEvent = (event: ImportEvent): string => `${JSON.stringify(event)}\n`;

/** Streams an event, and waits while the client reads slowly. Disconnects a client that has stopped reading. */
async function sendEvent(reply: FastifyReply, event: ImportEvent, { signal }: FileJob): Promise<void> {
  if (!reply.sent) beginStream(reply, { 'content-type': jsonLines });
  const canWriteMore = reply.raw.write(formatEvent(event));
  if (canWriteMore) return;

  const timer = setTimeout(() => reply.raw.destroy(), drainTimeoutMs);
  await once(reply.raw, 'drain', { signal }).finally(() => clearTimeout(timer));
}
