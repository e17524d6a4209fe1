import { once } from 'node:events';
import type { FastifyInstance, FastifyReply } from 'fastify';
import { getLimitKey } from '../../auth/identity.js';
import { Exporter } from '../../import-export/export/export.js';
import { exportOptionNames } from '../../import-export/export/request.js';
import type { FileFormat } from '../../import-export/file-job.js';
import { acceptsGzip, addVary, GzipEncoder } from '../compression.js';
import type { ConnectionLimiter } from '../connection-limiter.js';
import {
  beginStream,
  exportPath,
  openFileJob,
  reportFailure,
  getFailureStatus,
  workbookMediaType,
} from './file-requests.js';
import type { FileRouteRequest, FileRouteOptions } from './file-requests.js';
import { askPlugins, buildExportStandIn, sendRefusal } from './stand-ins.js';

export interface ExportRouteOptions extends FileRouteOptions {
  /** The limiter of long-lived connections. An export counts, because it holds memory while its client reads. */
  readonly connections: ConnectionLimiter;
  readonly compression: boolean;
  /** True if a stopping gateway is about to close all connections. */
  readonly isStopTimeUp: () => boolean;
}

const mediaTypes: Readonly<Record<FileFormat, string>> = {
  csv: 'text/csv; charset=utf-8; header=present',
  jsonl: 'application/x-ndjson',
  xlsx: workbookMediaType,
};

/** Adds the route that streams the rows of a space as a file, such as `GET /export/employees.csv`. */
export function addExportRoute(app: FastifyInstance, options: ExportRouteOptions): void {
  app.get(exportPath, { exposeHeadRoute: false }, (request: FileRouteRequest, reply) =>
    serveExport(request, reply, options),
  );
}

async function serveExport(request: FileRouteRequest, reply: FastifyReply, options: ExportRouteOptions) {
  const { connections, compression, logger } = options;
  const { job, format } = openFileJob(request, reply, {
    ...options,
    parameterNames: exportOptionNames,
    // Unlike an import, an export cannot be resumed, so it gets the time that the stop allows.
    isStopping: options.isStopTimeUp,
  });
  const { signal: disconnected, space } = job;
  const { subject } = request.identity;

  const releaseConnection = connections.open(getLimitKey(request.identity));
  if (releaseConnection === null) throw connections.createLimitError();

  if (compression) addVary(reply, 'accept-encoding');
  // A workbook is compressed already.
  const shouldCompress = compression && format !== 'xlsx' && acceptsGzip(request.headers);
  const gzip = shouldCompress ? new GzipEncoder() : null;
  const headers = buildDownloadHeaders(request.params.file, format);
  if (shouldCompress) headers['content-encoding'] = 'gzip';

  try {
    const file = new Exporter(job, format);
    const refusal = await askPlugins(
      request,
      { standIn: buildExportStandIn(job), signal: disconnected },
      options,
    );
    if (refusal !== null) return await sendRefusal(reply, refusal);

    for await (const part of file.stream()) {
      // The response begins only with the first chunk, so that an earlier failure can still get an error status.
      if (!reply.sent) beginStream(reply, headers);
      const chunk = gzip !== null && typeof part === 'string' ? await gzip.encode(part) : part;
      const canWriteMore = reply.raw.write(chunk);
      if (!canWriteMore) await once(reply.raw, 'drain', { signal: disconnected });
    }

    logger.info(
      { requestId: request.id, subject, space: space.name, rows: file.rowCount },
      'Exported a list',
    );
    const gzipTrailer = await gzip?.finish();
    // No header `connection: close` speeds up a shutdown: with it, the fetch() of Node takes a response that breaks off for a
    // complete one.
    reply.raw.end(gzipTrailer);
  } catch (error) {
    if (disconnected.aborted) {
      // The client is gone, so Fastify must not send a response.
      reply.hijack();
      return undefined;
    }

    const failure = reportFailure(error, request, logger);
    if (!reply.sent) return await reply.code(getFailureStatus(failure)).send({ errors: [failure] });

    const code = failure.extensions?.['code'];
    const entry = { requestId: request.id, subject, space: space.name, code, reason: failure.message };
    logger.warn(entry, 'An export has broken off');

    // Status 200 is sent already, and the export has written a last line about the failure. Flush that line, then close
    // without the final HTTP chunk, so that HTTP clients report an error too.
    reply.raw.uncork();
    request.socket.destroySoon();
  } finally {
    gzip?.close();
    releaseConnection();
  }
  return undefined;
}

function buildDownloadHeaders(fileName: string, format: FileFormat): Record<string, string> {
  return {
    'content-type': mediaTypes[format],
    'content-disposition': `attachment; filename="${encodeURIComponent(fileName)}"`,
  };
}
