import { get, type IncomingMessage } from 'node:http';
import { expect, test } from 'vitest';
import { OverloadedError } from '../../../src/replicaset/errors.js';
import { BytesExceededError } from '../../../src/records/model/errors.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { identityWith, withoutPermissions } from '../../support/fakes/identities.js';
import { ManualClock } from '../../support/fakes/manual-clock.js';
import { declare } from '../../support/spaces.js';
import { startGateway, type GatewayUnderTest } from '../http/gateway-under-test.js';

const employees = (count: number, position = 'Clerk') =>
  Array.from({ length: count }, (_, at) => [at + 1, `Name ${at + 1}`, position, at % 7]);

const request = ({ url }: GatewayUnderTest, path: string): Promise<IncomingMessage> =>
  new Promise((resolve, reject) => get(`${url}/export/${path}`, resolve).on('error', reject));

/** Unlike `fetch`, it keeps what has arrived before a connection breaks. */
async function download(gateway: GatewayUnderTest, path: string) {
  const response = await request(gateway, path);
  let text = '';
  response.setEncoding('utf8').on('data', (chunk: string) => (text += chunk));
  await new Promise((resolve) => response.on('error', () => {}).on('close', resolve));
  const { statusCode: status, headers, complete: isComplete } = response;
  return { status, headers, isComplete, text, lines: text.trimEnd().split(/\r?\n/) };
}

const query = (parameters: Readonly<Record<string, string>>) => new URLSearchParams(parameters).toString();

const fail = () => Promise.reject(new OverloadedError('node'));

/** Calls back once, when the second page is read. */
function atSecondPage({ replicaSet }: GatewayUnderTest, act: () => unknown): void {
  let isDone = false;
  replicaSet.beforeCall = async ({ reads }) => {
    if (isDone || !JSON.stringify(reads).includes('"after":[1000]')) return;
    isDone = true;
    await act();
  };
}

test('a CSV file has a byte order mark, a header, and no text that a spreadsheet would run', async () => {
  await using gateway = await startGateway({ rows: [[1, 'Zoë "Z", Ltd', '=1+1\n=2', 5]] });
  const { headers, text, isComplete } = await download(gateway, 'employees.csv');
  expect(text).toBe(`\uFEFFid,name,position,salary\r\n1,"Zoë ""Z"", Ltd","'=1+1\n=2",5\r\n`);
  expect(isComplete).toBe(true);
  expect(gateway.logged()).toContain('"space":"employees","rows":1,"msg":"Exported a list"');
  expect(headers).toMatchObject({
    'content-type': 'text/csv; charset=utf-8; header=present',
    'content-disposition': 'attachment; filename="employees.csv"',
    'cache-control': 'no-store',
    'x-content-type-options': 'nosniff',
  });
});

test('the filter, the order and the columns hold on all pages', async () => {
  await using gateway = await startGateway({ rows: employees(2_400) });
  const parameters = query({
    filter: '{"salary":{"gte":3}}',
    'order-by': '{"field":"SALARY","direction":"DESC"}',
    columns: 'salary,id',
  });
  const expected = employees(2_400)
    .map(([id, , , salary]) => ({ salary: Number(salary), id: String(id) }))
    .filter(({ salary }) => salary >= 3)
    .toSorted((a, b) => b.salary - a.salary || Number(b.id) - Number(a.id));
  const { lines } = await download(gateway, `employees.jsonl?${parameters}`);
  expect(lines).toEqual(expected.map((row) => JSON.stringify(row)));
});

test('an empty list is a header, or nothing', async () => {
  await using gateway = await startGateway();
  expect((await download(gateway, 'employees.csv?columns=id')).text).toBe('\uFEFFid\r\n');
  expect(await download(gateway, 'employees.jsonl')).toMatchObject({
    status: 200,
    text: '',
    isComplete: true,
  });
});

test.each([
  ['csv', { filter: 'name=Ann' }, 'filter must be JSON, such as'],
  ['csv', { filter: '{"nam":{}}' }, 'filter.nam is unknown'],
  ['csv', { filter: '{"salary":{"eq":"x"}}' }, 'filter.salary.eq must be a whole number'],
  ['csv', { filter: `${'{"not":'.repeat(2_000)}{}${'}'.repeat(2_000)}` }, 'is nested too deeply'],
  ['csv', { 'order-by': '{"field":"AGE"}' }, 'orderBy.field must be'],
  ['csv', { columns: 'id,age' }, 'columns has "age", which is no field of Employee'],
  ['csv', { delimiter: 'constructor' }, 'delimiter must be one of comma, semicolon, tab'],
  ['jsonl', { decimal: 'comma' }, 'decimal is only for CSV'],
])('an invalid parameter gets 400: %#', async (format, parameters, message) => {
  await using gateway = await startGateway();
  const { status, text } = await download(gateway, `employees.${format}?${query(parameters)}`);
  expect(status).toBe(400);
  expect(JSON.parse(text).errors[0].message).toContain(message);
});

test('a field without its permission is no column, and cannot be chosen, filtered or ordered by', async () => {
  await using gateway = await startGateway({ authenticator: withoutPermissions('salaries:read') });
  expect((await download(gateway, 'employees.csv')).text).toBe('\uFEFFid,name,position\r\n');
  for (const parameters of [
    query({ columns: 'salary' }),
    query({ filter: '{"not":{"salary":{"gt":1}}}' }),
    query({ 'order-by': '{"field":"NAME","thenBy":{"field":"SALARY"}}' }),
  ]) {
    const { status, text } = await download(gateway, `employees.csv?${parameters}`);
    expect([status, JSON.parse(text).errors[0].extensions.permission]).toEqual([403, 'salaries:read']);
  }
});

test('each page has a deadline of its own', async () => {
  const clock = new ManualClock();
  await using gateway = await startGateway({ rows: employees(2_500), clock });
  const timesLeft: number[] = [];
  gateway.replicaSet.records.examinedPerCall = 1_000;
  gateway.replicaSet.beforeCall = ({ deadlineAt }) => {
    timesLeft.push(deadlineAt - clock.now());
    clock.advance(1_900);
  };
  expect((await download(gateway, 'employees.jsonl')).lines).toHaveLength(2_500);
  expect(timesLeft).toEqual([2_000, 50_000, 50_000]);
});

test('a page that exceeds a limit is read in shorter ones', async () => {
  await using gateway = await startGateway({ rows: employees(1_250) });
  atSecondPage(gateway, () => Promise.reject(new BytesExceededError('responseBytes', 1)));
  const { lines } = await download(gateway, 'employees.csv?columns=id');
  expect(lines.slice(1)).toEqual(employees(1_250).map(([id]) => String(id)));
});

test('a failure before the first row is a status, and a later one the last line of a broken response', async () => {
  await using gateway = await startGateway({ rows: employees(1_500) });
  const overloaded = 'OVERLOADED: The request queue';
  gateway.replicaSet.beforeCall = fail;
  expect((await download(gateway, 'employees.csv')).status).toBe(503);
  for (const [format, start] of [
    ['csv', `#INCOMPLETE ${overloaded}`],
    ['jsonl', `{"#INCOMPLETE":"${overloaded}`],
  ] as const) {
    atSecondPage(gateway, fail);
    const { lines, isComplete } = await download(gateway, `employees.${format}`);
    expect([isComplete, lines.at(-1)?.slice(0, start.length)]).toEqual([false, start]);
  }
  expect(gateway.logged()).toMatch(/"space":"employees","code":"OVERLOADED",.*"An export has broken off"/);
});

test('the fetch of Node does not take a broken export for a complete one', async () => {
  await using gateway = await startGateway({ rows: employees(1_500) });
  atSecondPage(gateway, fail);
  const response = await fetch(`${gateway.url}/export/employees.csv`);
  await expect(response.text()).rejects.toThrow('terminated');
});

test('the cause of an internal error is in the log, not in the file', async () => {
  await using gateway = await startGateway({ rows: employees(1_500) });
  atSecondPage(gateway, () => Promise.reject(new Error('a secret')));
  const { lines } = await download(gateway, 'employees.csv');
  expect(lines.at(-1)).toBe('#INCOMPLETE INTERNAL_SERVER_ERROR: Internal server error');
  expect(gateway.logged()).toContain('a secret');
});

const release = ({ server }: GatewayUnderTest, declaration: object) =>
  server.api.replace({ spaces: declare({ employees: declaration }) }, async () => {});
const fields = 'id:unsigned name:string position:string salary:unsigned';

test('an export continues after a release, with its former columns and the new rules', async () => {
  const identity = { ...identityWith('employees:read'), claims: { sub: 'ann' } };
  await using gateway = await startGateway({
    rows: employees(2_500),
    authenticator: { identify: () => identity },
  });
  atSecondPage(gateway, () =>
    release(gateway, { read: { salary: { eq: 0 } }, fields: fieldsOf(`${fields} note:string?`) }),
  );
  const { lines, isComplete } = await download(gateway, 'employees.csv');
  const visible = employees(2_500).filter(([id, , , salary]) => Number(id) <= 2_000 || salary === 0);
  expect(lines.slice(1)).toEqual(visible.map((row) => row.slice(0, 3).join()));
  expect(isComplete).toBe(true);
});

test('an export ends if a release changes the collation by which it sorts', async () => {
  await using gateway = await startGateway({ rows: employees(2_500) });
  gateway.replicaSet.beforeCall = () => release(gateway, { fields: fieldsOf(fields) });
  const { lines } = await download(gateway, `employees.csv?${query({ 'order-by': '{"field":"NAME"}' })}`);
  expect(lines.at(-1)).toMatch(/^#INCOMPLETE \w+: The declaration of the spaces has changed/);
});

test.each<[string, (gateway: GatewayUnderTest, clock: ManualClock) => unknown]>([
  ['The token has expired', (_, clock) => clock.advance(1_000)],
  [
    'This gateway is stopping',
    (gateway, clock) => {
      void gateway.stop();
      clock.advance(9_000);
    },
  ],
  [
    'The declaration of the spaces has changed',
    (gateway) => release(gateway, { fields: fieldsOf('id:unsigned name:string') }),
  ],
])('an export ends after its page: %s', async (reason, act) => {
  const clock = new ManualClock();
  const identity = { ...identityWith('employees:read'), expiresAt: clock.date().getTime() + 1_000 };
  await using gateway = await startGateway({
    rows: employees(2_500),
    clock,
    authenticator: { identify: () => identity },
  });
  atSecondPage(gateway, () => act(gateway, clock));
  const { lines } = await download(gateway, 'employees.csv');
  expect(lines).toHaveLength(2_002);
  expect(lines.at(-1)).toMatch(new RegExp(`^#INCOMPLETE \\w+: ${reason}`));
});

test('an export is not broken off by a stop that leaves it enough time', async () => {
  await using gateway = await startGateway({ rows: employees(2_500), clock: new ManualClock() });
  atSecondPage(gateway, () => void gateway.stop());
  const { lines, isComplete } = await download(gateway, 'employees.csv');
  expect([lines.length, isComplete]).toEqual([2_501, true]);
});

test('a client that does not read holds up its export, which counts as a connection until it leaves', async () => {
  // A page is more than the buffers of the sockets take.
  const rows = employees(2_500, 'x'.repeat(20_000));
  await using gateway = await startGateway({
    rows,
    settings: { maxConnectionsPerSubject: 1, requestTimeoutMs: 60_000, unreadTimeoutMs: 60_000 },
  });
  const stalled = await request(gateway, 'employees.jsonl');
  const statusOfAnother = async () =>
    (await download(gateway, `employees.csv?${query({ filter: '{"id":{"eq":"1"}}' })}`)).status;
  expect(await statusOfAnother()).toBe(429);
  expect(JSON.stringify(gateway.replicaSet.calls.map(({ reads }) => reads))).not.toContain('"after":[1000]');
  stalled.destroy();
  await expect.poll(statusOfAnother, { timeout: 30_000 }).toBe(200);
  expect(gateway.logged()).not.toContain('Internal error');
});
