import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { open, rm, type FileHandle } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { FastifyInstance, FastifyReply } from 'fastify';
import { Import, type Listener } from '../../import-export/import/import.js';
import {
  importParameters,
  maxFileBytes,
  tooLargeMessage,
  withParameters,
} from '../../import-export/import/options.js';
import type { ImportEvent, ImportProblem, ImportSummary } from '../../import-export/import/report.js';
import { findRun } from '../../import-export/import/run.js';
import { sourceOf } from '../../import-export/import/source.js';
import type { Transfer } from '../../import-export/file-job.js';
import { GraphQLHttpError } from '../../graphql/errors/http-error.js';
import { isIdempotencyKey } from '../../records/query/idempotency-keys.js';
import { badRequest, headerOf, HttpRequestError } from '../operation-request.js';
import { closeLingering } from '../raw-response.js';
import { unsupported } from '../request-body.js';
import { beginStream, importPath, openTransfer, reportFailure, statusOf } from './guards.js';
import type { FileRequest, FileRouteOptions } from './guards.js';

const jsonLines = 'application/x-ndjson';
/** No form can send one of these, so a page of another origin needs a preflight. */
const mediaTypes = [
  'text/csv',
  'text/tab-separated-values',
  jsonLines,
  'application/jsonl',
  'application/octet-stream',
];
/** Each can have `maxFileBytes` in the temporary directory. */
const maxImports = 4;
/** In a response of one JSON object. */
const maxListedProblems = 1000;
/** The key of a batch adds to it. */
const maxKeyLength = 64;
/** A client that does not read its events would keep its place forever. */
const drainTimeoutMs = 60_000;

/** `POST /import/employees.csv` */
export function addImportRoute(app: FastifyInstance, options: FileRouteOptions): void {
  const running = new Set<FileRequest>();
  void app.register(async (scope) => {
    // The route reads the body itself, after its guards.
    scope.removeAllContentTypeParsers();
    scope.addContentTypeParser('*', (_request, _body, done) => done(null));
    scope.post(importPath, (request: FileRequest, reply) =>
      serveImport(request, reply, { ...options, running }).finally(() => running.delete(request)),
    );
  });
}

async function serveImport(
  request: FileRequest,
  reply: FastifyReply,
  options: FileRouteOptions & { readonly running: Set<FileRequest> },
) {
  // Else Node would read the rest of a refused upload, and a stop would wait for the connection.
  void reply.header('connection', 'close');
  const { transfer, format } = openTransfer(request, reply, { ...options, names: importParameters });
  if (options.isReadOnly)
    throw new HttpRequestError(
      403,
      'FORBIDDEN',
      'The nodes lack the role roles.records: this gateway only reads',
    );
  checkHeaders(request);
  const problems: ImportProblem[] = [];
  const collect: Listener = (event) => {
    if (event.type !== 'problem' || problems.length === maxListedProblems) return;
    const { type: _, ...problem } = event;
    problems.push(problem);
  };
  const isStream = request.headers.accept?.includes(jsonLines) === true;
  const report: Listener = isStream ? (event) => sendEvent(reply, event, transfer) : collect;
  try {
    const listener: Listener = (event) =>
      report(event.type === 'problem' ? { ...event, message: withParameters(event.message) } : event);
    const job = new Import(transfer, { format, listener });
    if (job.options.repeated === 'skip')
      throw badRequest('repeated must be add: only the command records which lines it has imported');
    if (options.running.size >= maxImports)
      throw new HttpRequestError(
        503,
        'OVERLOADED',
        `This gateway runs ${maxImports} imports already: try again later`,
      );
    options.running.add(request);
    const result = await importBody(job, request, transfer);
    const summary = { ...result, ...(result.warnings && { warnings: result.warnings.map(withParameters) }) };
    if (!isStream)
      return await reply.code(summary.outcome === 'refused' ? 422 : 200).send({ ...summary, problems });
    await sendEvent(reply, { type: 'done', ...summary }, transfer);
  } catch (error) {
    if (transfer.signal.aborted || request.socket.destroyed) return void reply.hijack();
    if (!reply.sent && (error instanceof HttpRequestError || error instanceof GraphQLHttpError)) throw error;
    const failure = reportFailure(error, request, options.logger);
    if (!request.raw.complete) closeLingering(request.socket);
    if (!reply.sent) return await reply.code(statusOf(failure)).send({ errors: [failure] });
    const failed: ImportEvent = {
      type: 'failed',
      message: failure.message,
      code: String(failure.extensions?.['code']),
    };
    reply.raw.write(`${JSON.stringify(failed)}\n`);
  }
  return void reply.raw.end();
}

const tooLarge = () => new HttpRequestError(413, 'PAYLOAD_TOO_LARGE', tooLargeMessage);

function checkHeaders({ headers }: FileRequest): void {
  const type = headers['content-type']?.split(';', 1)[0]?.trim().toLowerCase() ?? '';
  if (!mediaTypes.includes(type))
    throw unsupported(
      `The body must be the file itself, with one of the content types ${mediaTypes.join(', ')}`,
    );
  if ((headers['content-encoding'] ?? 'identity') !== 'identity')
    throw unsupported('The file must not be compressed');
  if (Number(headers['content-length']) > maxFileBytes) throw tooLarge();
  const key = headerOf(headers['idempotency-key']);
  if (key !== null && !(isIdempotencyKey(key) && key.length <= maxKeyLength))
    throw badRequest(`Idempotency-Key must be 1 to ${maxKeyLength} visible ASCII characters`);
}

async function importBody(job: Import, request: FileRequest, transfer: Transfer): Promise<ImportSummary> {
  const path = join(tmpdir(), `employee-gateway-import-${randomUUID()}`);
  const handle = await open(path, 'wx+', 0o600);
  try {
    // The handle keeps the bytes, and not even a kill leaves them behind.
    await rm(path);
    await spool(request, handle);
    const source = sourceOf(handle);
    if (job.options.isDryRun) return await job.dryRun(source);
    const id = headerOf(request.headers['idempotency-key']) ?? randomUUID();
    return await job.write(source, await findRun(transfer, id, await job.digestOf(source)));
  } finally {
    await handle.close();
  }
}

/** An import reads its file several times. */
async function spool({ raw }: FileRequest, handle: FileHandle): Promise<void> {
  const chunks: AsyncIterable<Buffer> = raw.iterator({ destroyOnReturn: false });
  let bytes = 0;
  for await (const chunk of chunks) {
    if ((bytes += chunk.length) > maxFileBytes) throw tooLarge();
    await handle.appendFile(chunk);
  }
}

async function sendEvent(reply: FastifyReply, event: ImportEvent, { signal }: Transfer): Promise<void> {
  if (!reply.sent) beginStream(reply, { 'content-type': jsonLines });
  if (reply.raw.write(`${JSON.stringify(event)}\n`)) return;
  const timer = setTimeout(() => reply.raw.destroy(), drainTimeoutMs);
  await once(reply.raw, 'drain', { signal }).finally(() => clearTimeout(timer));
}
