import { once } from 'node:events';
import type { FastifyInstance, FastifyReply } from 'fastify';
import { Export } from '../../files/export/export.js';
import { exportOptionNames } from '../../files/export/request.js';
import type { Format } from '../../files/transfer.js';
import type { ConnectionLimiter } from '../connection-limiter.js';
import { exportPath, openTransfer, reportFailure, statusOf } from './guards.js';
import type { FileRequest, FileRouteOptions } from './guards.js';

export interface ExportRouteOptions extends FileRouteOptions {
  /** An export counts as an event stream: it holds memory for as long as its client reads. */
  readonly connections: ConnectionLimiter;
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
  const { signal } = transfer;
  const release = options.connections.open(request.identity.subject);
  if (release === null) throw options.connections.error();
  try {
    for await (const text of new Export(transfer, format).text()) {
      if (!reply.sent) begin(reply, request.params.file, format);
      if (!reply.raw.write(text)) await once(reply.raw, 'drain', { signal });
    }
    return void reply.raw.end();
  } catch (error) {
    if (signal.aborted) return void reply.hijack();
    const failure = reportFailure(error, request, options.logger);
    if (!reply.sent) return await reply.code(statusOf(failure)).send({ errors: [failure] });
    // Without the last chunk, HTTP clients report an error too. The marker is sent first.
    return request.socket.destroySoon();
  } finally {
    release();
  }
}

function begin(reply: FastifyReply, file: string, format: Format): void {
  reply.hijack();
  for (const [name, value] of Object.entries(reply.getHeaders()))
    if (value !== undefined) reply.raw.setHeader(name, value);
  reply.raw.writeHead(200, {
    'content-type': mediaTypes[format],
    'content-disposition': `attachment; filename="${encodeURIComponent(file)}"`,
    // Else nginx would store the file on its disk. A kept connection would delay a stop that has begun meanwhile.
    'x-accel-buffering': 'no',
    connection: 'close',
  });
}
