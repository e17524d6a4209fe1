import type { ImportEvent } from '../../../src/import-export/import/report.js';
import { gatewayUrl } from '../../gateway-url.js';
import { authorizationHeader } from '../../socket-client.js';
import { rejectToken, tokenState } from '../../token-store.js';
import { ApiError, noResponse, readResponse } from '../graphql/response.js';

/** For dead connections only. The gateway sends nothing while it receives a file, or waits for a leader. */
const silenceLimitMs = 600_000;

export interface FileRequest {
  /** Such as `employees.csv`. */
  readonly name: string;
  readonly parameters: Readonly<Record<string, string>>;
  readonly signal: AbortSignal;
}

/** The body of a response, in parts. Rejects with ApiError, or with the signal's reason. */
async function* receive(
  route: string,
  { name, parameters, signal }: FileRequest,
  init: Pick<RequestInit, 'method' | 'body'> & { headers?: Record<string, string> } = {},
) {
  const { token } = tokenState();
  const silence = new AbortController();
  let timer = setTimeout(() => silence.abort(), silenceLimitMs);
  try {
    const response = await fetch(
      gatewayUrl(`${route}/${name}?${new URLSearchParams(parameters).toString()}`),
      {
        ...init,
        headers: { ...init.headers, ...authorizationHeader(token) },
        signal: AbortSignal.any([signal, silence.signal]),
      },
    );
    if (!response.ok) readResponse(await response.json());
    const reader = response.body?.getReader();
    for (let part = await reader?.read(); part?.done === false; part = await reader?.read()) {
      clearTimeout(timer);
      timer = setTimeout(() => silence.abort(), silenceLimitMs);
      yield part.value;
    }
  } catch (error) {
    signal.throwIfAborted();
    if (!(error instanceof ApiError)) throw noResponse('The connection to the gateway was lost', error);
    if (error.code === 'UNAUTHENTICATED') rejectToken(token, error.message);
    throw error;
  } finally {
    clearTimeout(timer);
  }
}

/** Resolves to a complete export. Rejects like `receive`, with the reason in the last line if that has arrived. */
export async function download(request: FileRequest, onBytes: (bytes: number) => void): Promise<Blob> {
  // Browsers can move blobs to the disk.
  const parts: Blob[] = [];
  let bytes = 0;
  try {
    for await (const part of receive('export', request)) {
      parts.push(new Blob([part]));
      onBytes((bytes += part.length));
    }
    return new Blob(parts);
  } catch (error) {
    const [, reason] =
      /\n(?:\{")?#INCOMPLETE\W+\w+: (.*?)(?:"\})?\s*$/.exec(await new Blob(parts).slice(-2_000).text()) ?? [];
    throw reason === undefined ? error : noResponse(reason);
  }
}

/** The events of an import, or of its check. Requests with the same `key` write each row once. Rejects like `receive`. */
export async function* upload(request: FileRequest, body: Blob, key: string): AsyncGenerator<ImportEvent> {
  const headers = {
    'content-type': 'application/octet-stream',
    accept: 'application/x-ndjson',
    'idempotency-key': key,
  };
  const decoder = new TextDecoder();
  let rest = '';
  for await (const part of receive('import', request, { method: 'POST', headers, body })) {
    const lines = (rest + decoder.decode(part, { stream: true })).split('\n');
    rest = lines.pop() ?? '';
    for (const line of lines) yield JSON.parse(line);
  }
}
