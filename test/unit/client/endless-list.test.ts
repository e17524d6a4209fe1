import { type Client, createClient, type Sink, TerminatedCloseEvent } from 'graphql-ws';
import { expect, test } from 'vitest';
import { WebSocket } from 'ws';
import { followMessages } from '../../../examples/clients/endless-list.js';

/** An endless list of two pages of Ann, on a socket whose results the test supplies. */
function openTwoPages() {
  const sinks = new Set<Sink>();
  const closeListeners = new Set<(event: object) => void>();
  const idle = createClient({ url: 'ws://127.0.0.1', webSocketImpl: WebSocket });
  const socket: Client = Object.assign(idle, {
    subscribe(_request: unknown, sink: Sink) {
      sinks.add(sink);
      return () => void sinks.delete(sink);
    },
    on(_event: string, listener: (event: object) => void) {
      closeListeners.add(listener);
      return () => void closeListeners.delete(listener);
    },
  });
  const shown: string[] = [];
  const list = followMessages(socket, '1', {
    show: (rows) => shown.push([...new Set(rows.map(({ body }) => body))].join()),
    fail: (error) => expect.unreachable(String(error)),
  });

  function send(page: number, body: string, hasNextPage = false): void {
    const ids = Array.from({ length: 200 }, (_, at) => `${body} ${page} ${at}`);
    const edges = ids.map((id) => ({ cursor: id, node: { id, body } }));
    [...sinks][page]?.next({ data: { list: { edges, pageInfo: { hasNextPage } } } });
  }
  send(0, 'ann', true);
  list.loadMore();
  send(0, 'ann');
  send(1, 'ann');
  shown.length = 0;
  const close = (event: object) => closeListeners.forEach((listener) => listener(event));
  return { list, shown, send, close, closeListeners };
}

test.each([
  ['terminate() empties the list', new TerminatedCloseEvent(), ['', 'bob']],
  ['a broken connection keeps the rows', { code: 1006, reason: '' }, ['bob']],
])('%s, and pages of two connections are never shown together', (_, event, expected) => {
  const { shown, send, close } = openTwoPages();
  close(event);
  send(0, 'bob');
  send(1, 'bob');
  expect(shown).toEqual(expected);
});

test('a stopped list no longer listens to the socket', () => {
  const { list, closeListeners } = openTwoPages();
  list.stop();
  expect(closeListeners.size).toBe(0);
});
