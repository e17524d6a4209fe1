import { once } from 'node:events';
import type { FastifyInstance, FastifyReply } from 'fastify';
import { Export } from '../../import-export/export/export.js';
import { exportOptionNames } from '../../import-export/export/request.js';
import type { Format } from '../../import-export/file-job.js';
import { acceptsGzip, addVary, GzipEncoder } from '../compression.js';
import type { ConnectionLimiter } from '../connection-limiter.js';
import { beginStream, exportPath, openTransfer, reportFailure, statusOf } from './guards.js';
import type { FileRequest, FileRouteOptions } from './guards.js';

export interface ExportRouteOptions extends FileRouteOptions {
  /** An export counts as an event stream: it holds memory for as long as its client reads. */
  readonly connections: ConnectionLimiter;
  readonly compression: boolean;
}

const mediaTypes: Readonly<Record<Format, string>> = {
  csv: 'text/csv; charset=utf-8; header=present',
  jsonl: 'application/x-ndjson',
};

/** `GET /export/employees.csv` */
export function addExportRoute(app: FastifyInstance, options: ExportRouteOptions): void {
  app.get(exportPath, { exposeHeadRoute: false }, (request: FileRequest, reply) =>
    serveExport(request, reply, options),
  );
}

async function serveExport(request: FileRequest, reply: FastifyReply, options: ExportRouteOptions) {
  const { transfer, format } = openTransfer(request, reply, { ...options, names: exportOptionNames });
  const [{ signal, space }, { subject }] = [transfer, request.identity];
  const release = options.connections.open(subject);
  if (release === null) throw options.connections.error();
  if (options.compression) addVary(reply, 'accept-encoding');
  const gzip = options.compression && acceptsGzip(request.headers) ? new GzipEncoder() : null;
  const headers = { ...headersOf(request.params.file, format), ...(gzip && { 'content-encoding': 'gzip' }) };
  try {
    const file = new Export(transfer, format);
    for await (const text of file.text()) {
      if (!reply.sent) beginStream(reply, headers);
      const part = gzip === null ? text : await gzip.encode(text);
      if (!reply.raw.write(part)) await once(reply.raw, 'drain', { signal });
    }
    const facts = { requestId: request.id, subject, space: space.name, rows: file.rows };
    options.logger.info(facts, 'Exported a list');
    return void reply.raw.end(await gzip?.finish());
  } catch (error) {
    if (signal.aborted) return void reply.hijack();
    const failure = reportFailure(error, request, options.logger);
    if (!reply.sent) return await reply.code(statusOf(failure)).send({ errors: [failure] });
    // Without the last chunk, HTTP clients report an error too. The marker is sent first.
    return request.socket.destroySoon();
  } finally {
    gzip?.close();
    release();
  }
}

const headersOf = (file: string, format: Format) => ({
  'content-type': mediaTypes[format],
  'content-disposition': `attachment; filename="${encodeURIComponent(file)}"`,
});
