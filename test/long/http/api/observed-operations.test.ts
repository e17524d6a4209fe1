import { EventEmitter, once } from 'node:events';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { InvalidTokenError } from '../../../../src/auth/errors.js';
import type {
  ObservedOperation,
  OperationObserver,
} from '../../../../src/observability/operation-observer.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { type GatewayUnderTest, startGateway } from '../../../contract/http/gateway-under-test.js';
import { openSocket } from '../../../contract/http/raw-socket.js';
import { transports, type Operation } from '../../../contract/http/transports.js';

/*
 * The last step of the pipeline: every operation is reported once, with the errors of its response, on each transport.
 */

let reports: string[] = [];
const observer: OperationObserver = {
  received: ({ transport }) => void reports.push(`began over ${transport}`),
  started: (operation) => void reports.push(`admitted ${nameOf(operation)}`),
  eventSent: (operation, codes) => void reports.push(`event of ${nameOf(operation)} ${codes.join()}`.trim()),
  completed: (operation, { codes, durationMs }) => {
    expect(durationMs).toBeGreaterThanOrEqual(0);
    reports.push(`ended ${nameOf(operation)} ${codes.join()}`.trim());
  },
  requestRejected: (code) => void reports.push(`rejected ${code}`),
};

const nameOf = ({ definition, text }: ObservedOperation): string =>
  text === null ? 'without a text' : `${definition?.operation} ${definition?.name?.value}`;

let gateway: GatewayUnderTest;
beforeEach(async () => {
  reports = [];
  gateway = await startGateway({ observer, rows: [[1, 'John Doe', 'Manager', 5000]] });
});
afterEach(() => gateway.stop());

const names = {
  http: 'http',
  socket: 'graphql-transport-ws',
  legacy: 'graphql-ws',
  streams: 'sse',
} as const;

const table: readonly (Operation & { readonly expected: readonly string[] })[] = [
  { query: 'query A { employee(id: 1) { id } }', expected: ['admitted query A', 'ended query A'] },
  {
    query: 'mutation B { updateEmployee(input: {id: 2, salary: 1}) { bookmark } }',
    expected: ['admitted mutation B', 'ended mutation B EMPLOYEE_NOT_FOUND'],
  },
  {
    query: 'query C { one: employee(id: 0) { id } other: employee(id: 0) { id } }',
    expected: ['admitted query C', 'ended query C BAD_USER_INPUT,BAD_USER_INPUT'],
  },
  { query: '{', expected: ['ended undefined undefined GRAPHQL_PARSE_FAILED'] },
  {
    query: 'query D { employees(first: 200) { nodes { id } } } query E { __typename }',
    expected: ['ended undefined undefined OPERATION_RESOLUTION_FAILURE'],
  },
];

describe.each(transports)('over $name', ({ name, open }) => {
  test.each(table)('an operation is reported once: $query', async ({ expected, ...operation }) => {
    const transport = open(gateway);
    await transport.run(operation).catch(() => undefined);
    transport.dispose();
    await waitFor('the operation has ended', () => reports.some((line) => line.startsWith('ended')));
    expect(reports).toEqual([`began over ${names[name]}`, ...expected]);
  });

  test('a cancelled operation ends at once', async () => {
    const gate = new EventEmitter();
    gateway.replicaSet.beforeCall = async () => void (await once(gate, 'open'));
    const transport = open(gateway);
    const { leave } = transport.listen({ query: 'query A { employee(id: 1) { id } }' });
    await waitFor('the call waits', () => gateway.replicaSet.calls.length === 1);
    leave();
    await waitFor('the call is cancelled', () => gateway.replicaSet.calls[0]?.signal?.aborted === true);
    gate.emit('open');
    await waitFor('the operation has ended', () => reports.length > 2);
    expect(reports).toEqual([`began over ${names[name]}`, 'admitted query A', 'ended query A']);
    transport.dispose();
  });
});

describe.each(transports.filter(({ name }) => name !== 'http'))('over $name', ({ name, open }) => {
  test('a subscription reports each event, and ends when its client disconnects', async () => {
    const transport = open(gateway);
    const { results, leave } = transport.listen({ query: 'subscription S { leadershipChanged { term } }' });
    await waitFor('the first event arrives', () => results.length === 1);
    gateway.replicaSet.loseLeader();
    await waitFor('the second event arrives', () => results.length === 2);
    leave();
    await waitFor('the operation has ended', () => reports.at(-1) === 'ended subscription S');
    expect(reports).toEqual([
      `began over ${names[name]}`,
      'admitted subscription S',
      'event of subscription S',
      'event of subscription S',
      'ended subscription S',
    ]);
    transport.dispose();
  });
});

const knowNobody = () => {
  throw new InvalidTokenError('The token has expired');
};

test('a request that is rejected before there is an operation is reported by its error code', async () => {
  await using guarded = await startGateway({ observer, authenticator: { identify: knowNobody } });
  await guarded.post('{ topology { term } }');
  for (const protocol of ['graphql-transport-ws', 'graphql-ws']) {
    const socket = await openSocket(guarded.socketUrl, { protocols: [protocol] });
    socket.send({ type: 'connection_init' });
    expect((await socket.closed).code).toBe(4403);
  }
  expect(reports).toEqual(Array(3).fill('rejected UNAUTHENTICATED'));
  reports = [];
  const post = (body: string, type = 'application/json') =>
    fetch(`${gateway.url}/graphql`, { method: 'POST', headers: { 'content-type': type }, body });
  await post(' '.repeat(5 * 2 ** 20));
  await post('{}', 'text/plain');
  await post('[]');
  await fetch(`${gateway.url}/nowhere`);
  expect(reports).toEqual(
    ['PAYLOAD_TOO_LARGE', 'UNSUPPORTED_MEDIA_TYPE', 'BAD_REQUEST'].map((code) => `rejected ${code}`),
  );
});

test('requests without an operation are reported too', async () => {
  const address = `${gateway.url}/graphql`;
  const query = encodeURIComponent('query A { employee(id: 0) { id } }');
  await fetch(`${address}?query=${query}`);
  const json = { 'content-type': 'application/json' };
  await fetch(address, { method: 'POST', headers: json, body: '"text"' });
  await waitFor('all have ended', () => reports.length === 4);
  expect(reports).toEqual([
    'began over http',
    'admitted query A',
    'ended query A BAD_USER_INPUT',
    'rejected BAD_REQUEST',
  ]);
});
