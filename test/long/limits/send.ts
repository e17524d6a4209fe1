import { once } from 'node:events';
import { type ClientRequest, request as startRequest } from 'node:http';
import { text } from 'node:stream/consumers';
import { WebSocket } from 'ws';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import type { Caller } from '../../support/callers.js';
import type { Outcome, Request, Uploads } from './story.js';

/** Resolves to the outcome. Of several requests, that is the first refusal, or else a success. */
export async function send(caller: Caller, request: Request): Promise<Outcome> {
  const { manner } = request;
  if (manner?.kind === 'socket') return subscribe(caller, request, manner.count);
  if (manner?.kind === 'uploads') return upload(caller, request, manner);
  if (manner?.kind === 'twice') await readOutcome(open(caller, request).end(request.body));
  return readOutcome(open(caller, request).end(request.body));
}

/** Unlike `fetch`, this client reads a response that arrives before the request is sent. */
function open(caller: Caller, { path = '/graphql', headers, body }: Request): ClientRequest {
  return startRequest(new URL(path, caller.url), {
    method: body === undefined ? 'GET' : 'POST',
    headers: { ...caller.headers, ...headers },
    agent: false,
  });
}

async function readOutcome(request: ClientRequest): Promise<Outcome> {
  const [response] = await once(request, 'response');
  // The gateway can close the connection of a refused request.
  request.on('error', () => {});
  const body = await text(response);
  request.destroy();
  const isJson = String(response.headers['content-type']).includes('json');
  return { ...(isJson ? JSON.parse(body) : { text: body }), status: response.statusCode };
}

async function upload(caller: Caller, request: Request, { count, admitted }: Uploads): Promise<Outcome> {
  const headers = { ...request.headers, expect: '100-continue' };
  const uploads = Array.from({ length: count }, () => open(caller, { ...request, headers }));
  const outcomes: Outcome[] = [];
  const ended = Promise.all(uploads.map(async (each) => outcomes.push(await readOutcome(each))));
  await Promise.all(uploads.map((each) => once(each, 'continue')));
  await waitFor('the excess uploads are refused', () => outcomes.length >= count - admitted, {
    timeoutMs: 30_000,
  });
  for (const each of uploads) each.end(request.body);
  await ended;
  return outcomes.find(({ errors }) => errors !== undefined) ?? outcomes[0] ?? { status: 0 };
}

/** Each subscription must have a first event. */
async function subscribe(caller: Caller, { body = '' }: Request, count: number): Promise<Outcome> {
  const socket = new WebSocket(caller.url.replace('http', 'ws'), 'graphql-transport-ws');
  const firstMessages = new Map<string, { type: string; payload: never }>();
  const answered = new Promise<void>((resolve, reject) => {
    socket.on('close', (code) => reject(new Error(`The socket was closed with ${code}`)));
    socket.on('message', (data: Buffer) => {
      const message = JSON.parse(data.toString());
      if (message.type === 'connection_ack') {
        for (let id = 0; id < count; id += 1)
          socket.send(`{"id":"${id}","type":"subscribe","payload":${body}}`);
      }
      if (message.id !== undefined && !firstMessages.has(message.id)) firstMessages.set(message.id, message);
      if (firstMessages.size === count) resolve();
    });
  });
  await once(socket, 'open');
  socket.send(
    JSON.stringify({ type: 'connection_init', payload: { authorization: caller.headers['authorization'] } }),
  );
  await answered.finally(() => socket.terminate());

  const refused = [...firstMessages.values()].find(({ type }) => type === 'error');
  return refused === undefined
    ? { status: 200, data: { opened: count } }
    : { status: 200, errors: refused.payload };
}
