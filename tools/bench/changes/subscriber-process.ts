import { request } from 'node:http';
import { WebSocket } from 'ws';
import { asObject } from '../../../src/base/json.js';
import { decodeList } from '../../../src/records/query/cursor.js';
import { probe } from './probes.js';
import type { ReceivedEvent, SubscriberOptions } from './subscribers.js';

/** Connections that are opened at once: the backlog of a server is short. */
const openedAtOnce = 50;

/** Opens one subscription. */
type Open = (
  url: string,
  body: object,
  onResult: (result: { data?: unknown; errors?: unknown }) => void,
) => void;

const fail = (problem: unknown): void => void process.send?.({ kind: 'failed', problem: String(problem) });

const openSocket: Open = (url, body, onResult) => {
  const socket = new WebSocket(`${url.replace('http', 'ws')}/graphql`, 'graphql-transport-ws', {
    perMessageDeflate: false,
  });
  socket.on('error', fail);
  socket.on('close', (code) => fail(`A WebSocket was closed with ${code}`));
  socket.on('open', () => socket.send('{"type":"connection_init"}'));
  socket.on('message', (data: Buffer) => {
    const { type, payload } = JSON.parse(data.toString());
    if (type === 'connection_ack') socket.send(JSON.stringify({ id: '1', type: 'subscribe', payload: body }));
    if (type === 'error') onResult({ errors: payload });
    if (type === 'next') onResult(payload);
  });
};

const openStream: Open = (url, body, onResult) => {
  const headers = { accept: 'text/event-stream', 'content-type': 'application/json' };
  const sent = request(`${url}/graphql/stream`, { method: 'POST', headers, agent: false }, (response) => {
    let rest = '';
    response.on('error', fail);
    response.on('close', () => fail('An event stream was closed'));
    response.setEncoding('utf8').on('data', (chunk: string) => {
      const parts = `${rest}${chunk}`.split('\n\n');
      rest = parts.pop() ?? '';
      for (const part of parts) {
        const text = /^event: next\ndata: (.*)$/.exec(part)?.[1];
        if (text !== undefined) onResult(JSON.parse(text));
      }
    });
  });
  sent.on('error', fail).end(JSON.stringify(body));
};

/** The key and the time of an election or a probe; null for other events. */
function parseEvent(data: unknown): { key: number; atMs: number } | null {
  const { kind, term, at, id, cursor, employee } = asObject(Object.values(asObject(data))[0]);
  if (kind === 'ELECTED') return { key: Number(term), atMs: Date.parse(String(at)) };
  if (asObject(employee)['name'] !== probe.name) return null;
  // Unlike `at`, the cursor has microseconds. They are from before the commit, so the delay includes the replication.
  return { key: Number(id), atMs: Number([decodeList(String(cursor))[1]].flat()[1]) / 1_000 };
}

const delaysByKey = new Map<number, number[]>();

function record(data: unknown, subscribers: number): void {
  const event = parseEvent(data);
  if (event === null) return;
  const delays = delaysByKey.get(event.key) ?? [];
  delaysByKey.set(event.key, delays);
  delays.push(performance.timeOrigin + performance.now() - event.atMs);
  if (delays.length < subscribers) return;
  process.send?.({ key: event.key, delaysMs: Float64Array.from(delays) } satisfies ReceivedEvent);
}

async function subscribe({ url, requests }: SubscriberOptions): Promise<void> {
  const open = (body: object, index: number) =>
    new Promise<void>((resolve) => {
      let events = 0;
      (index % 2 === 0 ? openSocket : openStream)(url, body, ({ data, errors }) => {
        events += 1;
        if (errors !== undefined) fail(JSON.stringify(errors));
        else if (events === 1) resolve();
        else record(data, requests.length);
      });
    });
  for (let opened = 0; opened < requests.length; opened += openedAtOnce)
    await Promise.all(requests.slice(opened, opened + openedAtOnce).map(open));
  process.send?.({ kind: 'open' });
}

process.on('message', (options: SubscriberOptions) => void subscribe(options).catch(fail));
// The parent process has exited.
process.once('disconnect', () => process.exit());
