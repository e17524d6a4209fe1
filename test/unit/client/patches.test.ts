import { describe, expect, test } from 'vitest';
import { PatchedResults } from '../../../src/client/socket/patched-results.js';
import { createPatchingClient } from '../../../src/client/socket/patching-client.js';
import type { Sink } from '../../../src/client/socket/socket-client.js';
import { createGenerator, iteratorDone } from '../../../src/base/closable-generator.js';

const createFirst = () => ({ data: { rows: [{ id: 1 }, { id: 2 }], user: { name: 'Ann' } } });
type Result = ReturnType<typeof createFirst>;
const addition = { patch: [{ op: 'add', path: '/data/rows/0', value: { id: 0 } }] };

function read(results: PatchedResults, payload: object): Result {
  return Object(results.read(payload));
}

test('a result shares its unchanged parts with the previous result', () => {
  const results = new PatchedResults();
  const first = read(results, createFirst());
  const second = read(results, addition);
  expect(first).toEqual(createFirst());
  expect(second.data.user).toBe(first.data.user);
  expect(second.data.rows[1]).toBe(first.data.rows[0]);
});

test('an application that changes a result in place gets the right next result', () => {
  const results = new PatchedResults();
  const { data } = read(results, createFirst());
  data.rows.reverse();
  Object.assign(data.user, { isSelected: true });
  expect(read(results, addition).data).toEqual({
    rows: [{ id: 0 }, { id: 1 }, { id: 2 }],
    user: { name: 'Ann' },
  });
});

test('a value that the reviver of the application has made keeps its class, and takes no patch', () => {
  class Money {
    cents = 1;
  }
  const results = new PatchedResults();
  expect(results.read({ data: { price: new Money() } })).toStrictEqual({ data: { price: new Money() } });
  expect(results.read({ patch: [{ op: 'replace', path: '/data/price/cents', value: 2 }] })).toBeNull();
});

test.each([
  { op: 'remove', path: '/data/rows/2' },
  { op: 'remove', path: '/data/rows/-1' },
  { op: 'add', path: '/data/rows/3', value: 1 },
  { op: 'add', path: '/data/rows/0' },
  { op: 'replace', path: '/data/missing', value: 1 },
  { op: 'replace', path: '/data/rows/length', value: 0 },
  { op: 'replace', path: '/data/user/name/0', value: 'B' },
  { op: 'replace', path: '/data/__proto__/toString', value: 1 },
  { op: 'replace', path: 'data', value: 1 },
  { op: 'move', path: '/data/rows/2', from: '/data/rows/0' },
  { op: 'move', path: '/data/rows/0', from: '/data/rows/2' },
  { op: 'test', path: '/data/rows/0', value: 1 },
])('the operation %j does not apply', (operation) => {
  const results = new PatchedResults();
  results.read(createFirst());
  expect(results.read({ patch: [operation] })).toBeNull();
});

test('a patch without an earlier result does not apply', () => {
  expect(new PatchedResults().read({ patch: [] })).toBeNull();
});

function refuse(): never {
  throw new Error('The other method was expected');
}

describe('after a patch that does not apply, the query starts again without patches', () => {
  const request = { query: 'query @live { rows { id } }', extensions: { trace: 1 } };
  const expectedRequests = [{ ...request, extensions: { trace: 1, acceptPatches: true } }, request];
  const broken = { patch: [{ op: 'remove', path: '/data/rows/9' }] };
  const fresh = { data: { rows: [] } };

  test('with subscribe', () => {
    const opened: { readonly request: object; readonly sink: Sink }[] = [];
    const client = createPatchingClient({
      iterate: refuse,
      subscribe(sent, sink) {
        opened.push({ request: sent, sink });
        return () => sink.complete();
      },
    });
    const received: unknown[] = [];
    const receive = (value: unknown) => void received.push(value);
    const stop = client.subscribe(request, { next: receive, error: receive, complete: () => receive('end') });
    for (const payload of [createFirst(), broken, addition]) opened[0]?.sink.next(payload);
    opened[1]?.sink.next(fresh);
    stop();

    expect(opened.map((each) => each.request)).toEqual(expectedRequests);
    expect(received).toEqual([createFirst(), fresh, 'end']);
  });

  test('with iterate', async () => {
    const streams: object[][] = [[createFirst(), broken, addition], [fresh]];
    const requests: object[] = [];
    const closed: object[] = [];
    const client = createPatchingClient({
      subscribe: refuse,
      iterate(sent) {
        const payloads = streams[requests.length] ?? [];
        requests.push(sent);
        const next = async () => (payloads.length === 0 ? iteratorDone : { value: payloads.shift() });
        return createGenerator(next, () => closed.push(sent));
      },
    });
    const received: unknown[] = [];
    for await (const result of client.iterate(request)) if (received.push(result) === 2) break;

    expect(requests).toEqual(expectedRequests);
    expect(closed).toEqual(expectedRequests);
    expect(received).toEqual([createFirst(), fresh]);
  });
});
