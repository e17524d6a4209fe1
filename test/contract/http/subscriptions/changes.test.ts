import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { listAllPermissions } from '../../../../src/auth/field-permissions.js';
import { RowChange } from '../../../../src/records/store/changes/row-change.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { identityWith } from '../../../support/fakes/identities.js';
import { ManualClock } from '../../../support/fakes/manual-clock.js';
import { recordsWith, spaces } from '../departments.js';
import { startGateway, type GatewayUnderTest } from '../gateway-under-test.js';
import { openAcknowledged } from '../raw-socket.js';
import { overSocket, transports, type Result } from '../transports.js';

let gateway: GatewayUnderTest;
let clock: ManualClock;
let eventsSent: number;
beforeEach(async () => {
  clock = new ManualClock();
  eventsSent = 0;
  gateway = await startGateway({
    spaces,
    clock,
    rows: recordsWith([[1, 'Research']], [[1, 'Ann', 10, null, 1]]),
    observer: { eventSent: () => (eventsSent += 1) },
    // The token names the permission that a client lacks.
    authenticator: {
      identify: ({ authorization }) =>
        identityWith(...listAllPermissions(spaces).filter((each) => each !== authorization)),
    },
  });
});
afterEach(() => gateway.stop());

const log = () => gateway.replicaSet.records.space('employees').log;
const update = (changes: string) =>
  gateway.post(`mutation { updateEmployee(input: {id: 1, ${changes}}) { bookmark } }`);
const cursorOf = async (list = 'employees'): Promise<string> =>
  Object((await gateway.post(`{ ${list} { changesCursor } }`)).body.data)[list].changesCursor;
const queryOf = (selection: string) =>
  `subscription ($after: String, $filter: EmployeeFilter) { change: employeeChanged(after: $after, filter: $filter) { ${selection} } }`;

/** Follows the changes from now on. The result waits for a number of results. */
async function follow(selection: string, { transport = overSocket(gateway), variables = {} } = {}) {
  onTestFinished(() => transport.dispose());
  const { results } = transport.listen({
    query: queryOf(selection),
    variables: { after: await cursorOf(), ...variables },
  });
  return (count: number) => waitFor(`${count} results`, () => (results.length >= count ? results : null));
}

const changesIn = (results: readonly Result[]) => results.map(({ data }) => Object(data).change);
const failure = (extensions: object) => [{ errors: [{ extensions }] }];

test.each(transports.slice(1))('$name: sends each kind of change, and ends at a reset', async ({ open }) => {
  const received = await follow('kind id employee { name } previous { name }', { transport: open(gateway) });
  await gateway.post('mutation { addEmployee(input: {name: "Bob", salary: 1}) { bookmark } }');
  await update('name: "Anna"');
  await gateway.post('mutation { removeEmployee(input: {id: 2}) { bookmark } }');
  expect(changesIn(await received(3))).toEqual([
    { kind: 'ADDED', id: '2', employee: { name: 'Bob' }, previous: null },
    { kind: 'UPDATED', id: '1', employee: { name: 'Anna' }, previous: { name: 'Ann' } },
    { kind: 'REMOVED', id: '2', employee: null, previous: { name: 'Bob' } },
  ]);
  log().append(null, null);
  expect((await received(4)).slice(3)).toMatchObject(failure({ code: 'CURSOR_EXPIRED' }));
});

test('a not whose only key has an omitted variable withholds no change', async () => {
  const transport = overSocket(gateway);
  onTestFinished(() => transport.dispose());
  const { results } = transport.listen({
    query: `subscription ($after: String, $name: StringFilter) {
      change: employeeChanged(after: $after, filter: { not: { name: $name } }) { kind } }`,
    variables: { after: await cursorOf() },
  });
  await update('name: "Anna"');
  await waitFor('a change', () => results.length > 0);
  expect(changesIn(results)).toEqual([{ kind: 'UPDATED' }]);
});

test('a private field is hidden in both rows, and its change is no event', async () => {
  const selection = 'employee { name salary } previous { salary }';
  const all = await follow(selection);
  const limited = await follow(selection, {
    transport: overSocket(gateway, { authorization: 'salaries:read' }),
  });
  await update('salary: 20');
  await update('salary: 30, name: "Anna"');
  expect(changesIn(await all(2))[1]).toEqual({
    employee: { name: 'Anna', salary: 30 },
    previous: { salary: 20 },
  });
  expect(changesIn(await limited(1))).toEqual([
    { employee: { name: 'Anna', salary: null }, previous: { salary: null } },
  ]);
});

test.each([
  ['employees:read', null],
  ['salaries:read', { salary: { gt: 5 } }],
])('without %s, the filter %j is refused', async (authorization, filter) => {
  const received = await follow('id', {
    transport: overSocket(gateway, { authorization }),
    variables: { filter },
  });
  expect(await received(1)).toMatchObject(failure({ code: 'FORBIDDEN', permission: authorization }));
});

test('a cursor of a page or of another space is bad input', async () => {
  const { data } = (await gateway.post('{ employees { pageInfo { endCursor } } }')).body;
  for (const after of [Object(data).employees.pageInfo.endCursor, await cursorOf('departments'), '']) {
    const received = await follow('id', { variables: { after } });
    expect(await received(1)).toMatchObject(failure({ code: 'BAD_USER_INPUT', field: 'after' }));
  }
});

test('the relations of each event have their own deadline', async () => {
  const received = await follow('employee { department { title } }');
  await update('salary: 20');
  await received(1);
  clock.advance(60_000);
  await update('salary: 30');
  expect(changesIn(await received(2))[1]).toEqual({ employee: { department: { title: 'Research' } } });
  const read = gateway.replicaSet.calls.findLast(({ reads }) => reads[0]?.space === 'departments');
  expect(read?.deadlineAt).toBeGreaterThan(clock.now());
});

test('subscribers with different cursors and filters share one execution of each change', async () => {
  const reads = vi.spyOn(RowChange.prototype, 'id', 'get');
  onTestFinished(() => reads.mockRestore());
  const subscribers = [];
  for (let salary = 11; salary <= 15; salary += 1) {
    subscribers.push(await follow('id', { variables: { filter: { salary: { lt: 100 * salary } } } }));
    await update(`salary: ${salary}`);
  }
  await Promise.all(subscribers.map((received, index) => received(5 - index)));
  expect(reads).toHaveBeenCalledTimes(5);
});

test('a variable below the root field keeps executions apart', async () => {
  const query = `subscription ($after: String, $flag: Boolean!) {
    change: employeeChanged(after: $after) { id kind @include(if: $flag) } }`;
  const [after, transport] = [await cursorOf(), overSocket(gateway)];
  onTestFinished(() => transport.dispose());
  const listeners = [true, false].map(
    (flag) => transport.listen({ query, variables: { after, flag } }).results,
  );
  await update('salary: 20');
  await waitFor('both have it', () => listeners.flat().length === 2);
  expect(changesIn(listeners.flat())).toEqual([{ id: '1', kind: 'UPDATED' }, { id: '1' }]);
});

test('a variable in a nested argument named `filter` keeps executions apart', async () => {
  const query = `subscription ($after: String, $name: String) { change: employeeChanged(after: $after) {
    employee { department { employees(filter: {name: {eq: $name}}) { totalCount } } } } }`;
  const [after, transport] = [await cursorOf(), overSocket(gateway)];
  onTestFinished(() => transport.dispose());
  const listeners = ['Ann', 'Bob'].map(
    (name) => transport.listen({ query, variables: { after, name } }).results,
  );
  await update('salary: 20');
  await waitFor('both have it', () => listeners.flat().length === 2);
  expect(changesIn(listeners.flat())).toEqual(
    [1, 0].map((totalCount) => ({ employee: { department: { employees: { totalCount } } } })),
  );
});

test('a client that does not read is not buffered for, delays no other, and loses nothing', async () => {
  const slow = await openAcknowledged(gateway.socketUrl);
  const payload = { query: queryOf('id employee { name }'), variables: { after: await cursorOf() } };
  const fast = await follow('id');
  slow.send({ id: 'slow', type: 'subscribe', payload });
  log().append(null, [2, 'first', 1]);
  await slow.next();
  slow.pause();
  // 80 MB: several times what the buffers of a socket can hold.
  const [count, name] = [400, 'x'.repeat(200_000)];
  for (let id = 1; id <= count; id += 1) log().append(null, [id, name, 1]);
  await fast(1 + count);
  expect(eventsSent - count).toBeLessThan(count / 2);
  slow.resume();
  for (let id = 1; id <= count; id += 1)
    expect(Object(await slow.next()).payload.data.change.id).toBe(String(id));
});
