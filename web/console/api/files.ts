/* Downloads exports from the gateway, and uploads files to import. Both responses are streamed, so that the page can show progress. */

import type { ImportEvent } from '../../../src/import-export/import/report.js';
import { toGatewayUrl } from '../../gateway-url.js';
import { fetchWithToken, refreshToken } from '../../token-renewal.js';
import { ApiError, createNoResponseError, readResponse } from '../graphql/response.js';
import { toRequestError } from './query.js';

/** Detects dead connections. The limit is long, because the gateway sends nothing while it receives a file or waits for a leader. */
const silenceLimitMs = 600_000;

/**
 * Matches the last line of an export that failed midway, and captures the message. The line is `#INCOMPLETE CODE: message` in CSV,
 * and `{"#INCOMPLETE":"CODE: message"}` in JSON Lines.
 */
const failureLinePattern = /\n(?:\{")?#INCOMPLETE\W+\w+: (.*?)(?:"\})?\s*$/;
const maxFailureLineBytes = 2_000;

export interface FileRequest {
  /** The file name in the URL, such as `employees.csv`. */
  readonly name: string;
  /** The query parameters of the URL. */
  readonly parameters: Readonly<Record<string, string>>;
  readonly signal: AbortSignal;
}

/** Sends a request, and yields the body of its response in chunks. Rejects with ApiError, or with the signal's reason. */
async function* fetchChunks(
  route: 'export' | 'import',
  { name, parameters, signal }: FileRequest,
  init: Pick<RequestInit, 'method' | 'body'> & { headers?: Record<string, string> } = {},
) {
  const connection = new AbortController();
  let silenceTimer = setTimeout(() => connection.abort(), silenceLimitMs);

  try {
    const queryString = new URLSearchParams(parameters).toString();
    const response = await fetchWithToken(toGatewayUrl(`${route}/${name}?${queryString}`), {
      ...init,
      signal: AbortSignal.any([signal, connection.signal]),
    });
    // The body of a failure has GraphQL errors, which `readResponse` throws as ApiError.
    if (!response.ok) readResponse(await response.json());
    if (response.body === null) return;

    const reader = response.body.getReader();
    for (;;) {
      const { done, value } = await reader.read();
      if (done) return;
      clearTimeout(silenceTimer);
      silenceTimer = setTimeout(() => connection.abort(), silenceLimitMs);
      yield value;
    }
  } catch (error) {
    signal.throwIfAborted();
    if (error instanceof ApiError) throw error;
    throw toRequestError(error, 'The connection to the gateway was lost');
  } finally {
    clearTimeout(silenceTimer);
  }
}

/**
 * Resolves to a complete export. Rejects with ApiError, or with the signal's reason. If the gateway broke off the export and explained
 * why in the last line, the error has that message.
 */
export async function downloadExport(
  request: FileRequest,
  onProgress: (receivedBytes: number) => void,
): Promise<Blob> {
  // An export ends when its token expires, and cannot be continued. So it begins with a token that has its whole lifetime.
  await refreshToken();

  // Chunks are kept as blobs, because browsers can move blobs from memory to disk.
  const chunks: Blob[] = [];
  let receivedBytes = 0;

  try {
    for await (const chunk of fetchChunks('export', request)) {
      chunks.push(new Blob([chunk]));
      receivedBytes += chunk.length;
      onProgress(receivedBytes);
    }
    return new Blob(chunks);
  } catch (error) {
    // The gateway breaks the connection after a failure line, so only a failed download can have that line.
    const tail = await new Blob(chunks).slice(-maxFailureLineBytes).text();
    const message = failureLinePattern.exec(tail)?.[1];
    throw message === undefined ? error : createNoResponseError(message);
  }
}

/**
 * Uploads a file to import or to check, and yields the events that the gateway reports. Requests with the same idempotency key write
 * each row once. Rejects with ApiError, or with the signal's reason.
 */
export async function* uploadImport(
  request: FileRequest,
  body: Blob,
  idempotencyKey: string,
): AsyncGenerator<ImportEvent> {
  const headers = {
    'content-type': 'application/octet-stream',
    accept: 'application/x-ndjson',
    'idempotency-key': idempotencyKey,
  };
  const decoder = new TextDecoder();
  let partialLine = '';

  for await (const chunk of fetchChunks('import', request, { method: 'POST', headers, body })) {
    const text = partialLine + decoder.decode(chunk, { stream: true });
    const lines = text.split('\n');
    partialLine = lines.pop() ?? '';
    for (const line of lines) yield JSON.parse(line);
  }
}
