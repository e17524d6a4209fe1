import { setTimeout as delay } from 'node:timers/promises';
import { Client } from 'undici';
import { type RawResponse, createCheck, findErrorCode } from './check-response.js';
import { type ClientProfile, bodyOf, clients } from './clients.js';
import type { LoadOptions, LoadReport } from './load.js';

const maxProblems = 3;
/** Milliseconds, if the server announces no timeout. */
const keepAliveTimeout = 60_000;

/**
 * Sends requests over several connections, in turn as each of the clients. undici costs about 37 µs of CPU time per request,
 * as autocannon does, and gives access to the responses.
 */
async function runLoad(options: LoadOptions): Promise<LoadReport> {
  const { url, requests, connections, durationMs, maxResponses, pauseMs = 0, allowsErrors = false } = options;
  const latenciesMs: number[] = [];
  const problems: string[] = [];
  const errorCodes = new Map<number, string>();
  const check = createCheck();
  const bodies = requests.map(({ body }) => clients.map((client) => bodyOf(body, client)));
  let sent = 0;
  const startedAt = performance.now();
  async function runConnection(connection: Client): Promise<void> {
    for (
      let at = startedAt;
      at - startedAt < durationMs && sent < maxResponses && problems.length < maxProblems;
    ) {
      const index = sent % requests.length;
      // Shifted in each pass, so that every client sends every request.
      const clientIndex = (sent + Math.floor(sent / requests.length)) % clients.length;
      const [request, client, body] = [requests[index], clients[clientIndex], bodies[index]?.[clientIndex]];
      sent += 1;
      if (request === undefined || client === undefined || body === undefined) break;
      const headers = { ...client.headers, ...request.headers };
      const response = await post(connection, headers, body);
      latenciesMs.push(performance.now() - at);
      const errorCode = allowsErrors ? findErrorCode(response) : null;
      if (errorCode !== null) errorCodes.set(latenciesMs.length - 1, errorCode);
      const problem = errorCode === null ? check(response, request) : null;
      if (problem !== null) problems.push(`${problem} (request of ${client.name})`);
      if (pauseMs > 0) await delay(pauseMs);
      at = performance.now();
    }
  }
  const urls = options.secondUrl === undefined ? [url] : [url, options.secondUrl];
  await Promise.all(
    urls.flatMap((each) => connectionsTo(each, connections / urls.length)).map(runConnection),
  );
  return {
    elapsedMs: performance.now() - startedAt,
    latenciesMs: Float64Array.from(latenciesMs),
    errorCodes,
    problems,
  };
}

const opened = new Map<string, Client[]>();

/** Connections stay open between two loads, like those of a front-end server. */
function connectionsTo(url: string, count: number): readonly Client[] {
  const connections = opened.get(url) ?? [];
  while (connections.length < count) connections.push(new Client(url, { pipelining: 1, keepAliveTimeout }));
  opened.set(url, connections);
  return connections.slice(0, count);
}

function post(connection: Client, headers: ClientProfile['headers'], body: string): Promise<RawResponse> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    let status = 0;
    connection.dispatch(
      { path: '/graphql', method: 'POST', headers, body },
      {
        onRequestStart: () => {},
        onResponseStart: (_controller, statusCode) => {
          status = statusCode;
        },
        onResponseData: (_controller, chunk) => {
          chunks.push(chunk);
        },
        onResponseEnd: () => resolve({ status, chunks }),
        onResponseError: (_controller, error) => reject(error),
      },
    );
  });
}

process.on('message', (options: LoadOptions) => {
  runLoad(options).then(
    (report) => process.send?.(report),
    (error: unknown) => {
      const problems = [`a request got no response: ${String(error)}`];
      process.send?.({ elapsedMs: 0, latenciesMs: new Float64Array(), problems } satisfies LoadReport);
    },
  );
});
process.send?.('ready');
