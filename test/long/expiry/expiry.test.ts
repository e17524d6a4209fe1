import { afterAll, beforeAll, expect, test } from 'vitest';
import { writeOperations } from '../../../tools/testkit/private-config.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { startGateway, type TestGateway } from '../../support/gateway.js';
import { insertRows } from '../../support/insert-rows.js';
import { needs } from '../../support/needs.js';
import { waitForLinks } from '../../support/replication.js';
import { createGate, probeSource, TaskProbe } from '../../support/task-probe.js';
import { setClockOffset } from '../tasks/project.js';
import { defineTime, past, patience, removeDue, runCommand } from './project.js';

/* docs/spaces.md, "Rows that expire", and the tasks of docs/erasure.md. The tests build on each other. */

const referToHolds = (onRemove: string) => ({
  fields: fieldsOf('id:unsigned hold_id:unsigned?', {
    hold_id: { references: 'holds', on_remove: onRemove },
  }),
});
const spaces = {
  holds: {
    expires: 'until',
    search: ['note'],
    fields: fieldsOf('id:unsigned until:datetime? note:string fax:string?', { note: { default: 'none' } }),
  },
  seats: referToHolds('cascade'),
  visits: referToHolds('set_null'),
  bills: referToHolds('restrict'),
  offers: { fields: fieldsOf('id:unsigned until:datetime?') },
  bids: {
    fields: fieldsOf('id:unsigned offer_id:unsigned', {
      offer_id: { references: 'offers', on_remove: 'cascade' },
    }),
  },
  passes: { expires: 'until', fields: fieldsOf('id:unsigned until:datetime? used_at:datetime?') },
  people: { fields: fieldsOf('id:unsigned name:string born:date fax:string?') },
};
const operations = `
import { task } from 'employee-gateway';
${probeSource}
export const onSeat = task({ on: { space: 'seats', kinds: ['REMOVED'] }, maxQueued: 10 }, (change, _db, run) => probe('onSeat', change, run));
export const onPerson = task({ on: { space: 'people' } }, (change, _db, run) => probe('onPerson', JSON.parse(JSON.stringify(change)), run));
`;

const cluster = useCluster({ adjust: withSettings({ spaces }) });
const probe = TaskProbe.install();
let gateway: TestGateway;

const lua = async (chunk: string, ...args: unknown[]) =>
  cluster().evaluate(await cluster().waitForLeader(), `${defineTime}\n${chunk}`, ...args);
const listIds = (space: string) =>
  lua('return box.space[...]:pairs():map(function(row) return row[1] end):totable()', space);
const waitForIds = (space: string, ids: readonly number[]) =>
  waitFor(
    `${space} has the ids ${ids.join()}`,
    async () => String(await listIds(space)) === ids.join(),
    patience,
  );
const command = (line: string) => runCommand(cluster(), line);
const declare = (changed: object) =>
  cluster().reconfigure(withSettings({ spaces: { ...spaces, ...changed } }));

beforeAll(async () => {
  await writeOperations(cluster().definition.path, operations);
  gateway = await startGateway(cluster(), { RATE_LIMIT: '0', STOP_TIMEOUT_MS: '100' });
});
afterAll(() => gateway?.stop());

test('a row is removed at its time, as by a mutation', async () => {
  const inAnHour = new Date(Date.now() + 3_600_000).toISOString();
  await gateway.ask(`mutation {
    addHolds(input: { holds: [{ id: 1, until: "${inAnHour}", note: "window" }, { id: 2 }, { id: 3, until: "2999-01-01T00:00:00Z" }] }) { bookmark }
    addSeat(input: { id: 1, holdId: 1 }) { bookmark }
    addVisit(input: { id: 1, holdId: 1 }) { bookmark }
  }`);
  const counts = gateway.subscribe(
    'subscription { live { holds(filter: { search: "window" }) { totalCount } } }',
  );
  await waitFor('the live query has a result', () => counts[0], patience);
  expect(await lua(removeDue)).toBe(0);

  await lua(setClockOffset, 3_600_000);
  await waitForIds('holds', [2, 3]);
  expect(await gateway.ask('{ seat(id: 1) { id } visit(id: 1) { holdId } }')).toEqual({
    seat: null,
    visit: { holdId: null },
  });
  expect(await waitFor('the live query follows', () => counts[1], patience)).toEqual({
    holds: { totalCount: 0 },
  });
  expect(await probe.waitForCalls('onSeat', 1)).toMatchObject([{ input: { before: { id: 1, holdId: 1 } } }]);
  expect((await command('history holds --operation expires')).output).toContain('leader (expires)');
  await lua(setClockOffset, 0);
});

test('rows that cannot be removed stop no other, and check names them until they can', async () => {
  await insertRows(cluster(), { space: 'holds', first: 20, last: 21, row: "{id, box.NULL, 'old'}" });
  await insertRows(cluster(), { space: 'visits', first: 10, last: 12_010, row: '{id, 20}' });
  await insertRows(cluster(), { space: 'visits', first: 20_000, last: 21_000, row: '{id, 21}' });
  await lua(
    `rawset(_G, 'keep', function(row) if row ~= nil and row.id == 30 then error('kept by a trigger') end end)
    box.space.holds:on_replace(keep)
    box.begin()
    for id = 10, 300 do box.space.holds:replace({id, time(...), 'old'}) end
    box.space.bills:insert({1, 10})
    for id = 200, 202 do box.space.bills:insert({id, id}) end
    box.commit()`,
    past,
  );
  await lua(removeDue);
  expect(await listIds('holds')).toEqual([2, 3, 10, 20, 30, 200, 201, 202]);
  const { output } = await command('check');
  expect(output).toMatch(
    /warning +expiry +the expired rows 10, 20, 30, 200, 201 and 202 of holds cannot be removed; the first because a row of bills refers/,
  );

  await lua('box.space.holds:on_replace(nil, keep) box.space.visits:truncate() box.space.bills:truncate()');
  await lua(removeDue);
  expect(await listIds('holds')).toEqual([2, 3]);
});

test('removing the due rows waits for a leader that may not write for a moment', async () => {
  const isStored = await lua(
    `local leadership = require('replicaset.leadership')
    box.space.holds:insert({500, time(...), 'old'})
    local may_write = leadership.may_write
    leadership.may_write = function() return false end
    -- This fiber runs only when remove_due() waits.
    require('fiber').new(function() leadership.may_write = may_write end)
    require('records.expiry.expiry').remove_due()
    return box.space.holds:get(500) ~= nil`,
    past,
  );
  expect(isStored).toBe(false);
});

test('a row whose time is changed between the search and the removal stays', async () => {
  const status = await lua(
    `local space = require('records.expiry.eligibility').list().holds.space
    local found_earlier = box.space.holds:get(3):update({{'=', 2, time(...)}})
    return require('records.expiry.removal').remove(space, {found_earlier}, function() return true end).status`,
    past,
  );
  expect([status, await listIds('holds')]).toEqual(['postponed', [2, 3]]);
});

test('no row expires during the pause after a restore, and the next leader continues', async () => {
  await lua(`require('records.tasks.pause').begin()`);
  await gateway.ask(`mutation { addHold(input: { id: 400, until: "${past}" }) { bookmark } }`);
  expect([await lua(removeDue), await listIds('holds')]).toEqual([0, [2, 3, 400]]);

  const formerLeader = await cluster().waitForLeader();
  await cluster().kill(formerLeader);
  await lua(`require('records.tasks.pause').finish()`);
  await waitForIds('holds', [2, 3]);
  await cluster().restart(formerLeader);
  await waitForLinks(cluster());
});

test('erase leaves only the id in the tasks of a row, which still run', async () => {
  const gate = createGate();
  probe.behave = ({ input }) => (input['kind'] === 'ADDED' ? gate.promise : null);
  for (const id of [1, 2])
    await gateway.ask(`mutation {
      addPerson(input: { id: ${id}, name: "NAME-${id}", born: "1990-01-01", fax: "FAX-${id}" }) { bookmark }
      removePerson(input: { id: ${id} }) { bookmark }
    }`);
  const countTasks = `return box.space['records.tasks'].index.queue:count('onPerson')`;
  await waitFor('the changes have their tasks', async () => (await lua(countTasks)) === 4, patience);
  await lua(`local tasks = box.space['records.tasks']
    for _, task in ipairs(tasks.index.queue:select({'onPerson', 'blocked'})) do
      local before = task.payload.change.before
      tasks:update(task.id, {{'=', 'failure', {code = 'REFUSED', message = before[2] .. before[4]}}})
    end`);
  const tasksHave = (text: string) =>
    lua(
      `return require('msgpack').encode(box.space['records.tasks']:select()):find(..., 1, true) ~= nil`,
      text,
    );

  // The node that has just restarted can cause an election.
  expect((await command('erase people 1')).output).toMatch(
    /Erased the rows in 2 tasks|interrupted and repeated/,
  );
  expect([await tasksHave('NAME-1'), await tasksHave('FAX-1'), await tasksHave('FAX-2')]).toEqual([
    false,
    false,
    true,
  ]);
  expect((await command('erase people 1')).output).not.toContain('task');

  gate.resolve();
  await waitFor('the tasks are done', async () => (await lua(countTasks)) === 0, patience);
  // A task runs at least once, so the number of calls is unknown.
  const inputsByTask = new Map(probe.listCalls('onPerson').map(({ id, input }) => [id, input]));
  expect(inputsByTask.size).toBe(4);
  expect(
    [...inputsByTask.values()].filter((input) => input['kind'] === 'REMOVED' && input['isErased']),
  ).toMatchObject([{ before: { id: 1, name: null, born: null, fax: null }, after: null }]);
  expect(await lua(`return box.space['records.task_kinds']:get('onPerson').bytes`)).toBe(0);
});

test('an erase that was interrupted does not claim that it found no copy', async () => {
  await lua(`local carried_rows = require('records.tasks.carried_rows')
    local erase_rows = carried_rows.erase_rows
    carried_rows.erase_rows = function()
      carried_rows.erase_rows = erase_rows
      box.error(box.error.SYNC_QUORUM_TIMEOUT)
    end`);
  const { code, output } = await command('erase people 2');
  expect(code).toBe(0);
  expect(output).not.toContain('No copy was found');
});

const expiringOffers = { offers: { ...spaces.offers, expires: 'until' } };

test('a new expires is counted by plan, and removes nothing if its release is rolled back', async () => {
  await gateway.ask(
    `mutation { addOffers(input: { offers: [{ until: "${past}" }, { until: "${past}" }, {}] }) { bookmark } }`,
  );
  await declare(expiringOffers);
  const { output } = await command('plan');
  expect(output).toMatch(/offers\.until +remove the rows whose time has passed +REMOVES 2 rows now/);
  expect(output).toContain('on_remove also removes or changes the referring rows in bids');

  // The gateway keeps the former file, so the release is not complete.
  await cluster().storeDeclaration();
  await waitFor('the index is built', () => lua('return box.space.offers.index["until"] ~= nil'), patience);
  await gateway.ask(`mutation { addHold(input: { id: 500, until: "${past}" }) { bookmark } }`);
  await lua(removeDue);
  expect([await listIds('offers'), await listIds('holds')]).toEqual([
    [1, 2, 3],
    [2, 3],
  ]);
  expect((await command('check')).output).toContain('no row of offers expires: not all gateways');

  await declare({});
  await cluster().storeDeclaration();
  await lua(removeDue);
  expect(await listIds('offers')).toEqual([1, 2, 3]);
});

const movedExpires = { passes: { ...spaces.passes, expires: 'used_at' } };

test('plan names an expires that ends, and counts the due rows if it moves to another field', async () => {
  await gateway.ask(
    `mutation { addPasses(input: { passes: [{ id: 1, usedAt: "${past}" }, { id: 2, usedAt: "${past}" }, { id: 3 }] }) { bookmark } }`,
  );
  await declare({ passes: { fields: spaces.passes.fields } });
  expect((await command('plan')).output).toMatch(/passes +stop removing expired rows/);
  await declare(movedExpires);
  expect((await command('plan')).output).toMatch(
    /passes\.used_at +remove the rows whose time has passed +REMOVES 2 rows now/,
  );
});

test('an expires that moves to another field removes nothing before its release is complete', async () => {
  // The gateway keeps the former file.
  await declare(movedExpires);
  await cluster().storeDeclaration();
  await waitFor('the index is built', () => lua('return box.space.passes.index.used_at ~= nil'), patience);
  await lua(removeDue);

  await declare({});
  await cluster().storeDeclaration();
  expect(await listIds('passes')).toEqual([1, 2, 3]);
});

const renamedFields = fieldsOf('id:unsigned ends_at:datetime? note:string fax:string?', {
  ends_at: { renamed_from: 'until' },
  note: { default: 'none' },
});
const releasedSpaces = {
  ...expiringOffers,
  holds: { ...spaces.holds, expires: 'ends_at', fields: renamedFields },
  people: { fields: fieldsOf('id:unsigned name:string born:date'), removed: ['fax'] },
};

test('a release begins an expires, follows a rename, and erases a removed field in tasks', async () => {
  probe.behave = () => Promise.reject(new Error('FAX-3 is busy'));
  await gateway.ask(
    'mutation { addPerson(input: { id: 3, name: "NAME-3", born: "1990-01-01", fax: "FAX-3" }) { bookmark } }',
  );
  const readTasks = async () =>
    String(await lua(`return tostring(box.space['records.tasks'].index.queue:min('onPerson'))`));
  await waitFor('the task has failed', async () => (await readTasks()).includes('is busy'), patience);
  await gateway.stop();

  await declare(releasedSpaces);
  expect((await command('plan')).output).not.toMatch(/holds\S* +remove the rows/);
  expect(await command('release')).toEqual({ code: 0, output: expect.stringContaining('Released') });

  await lua(`box.space.holds:insert({600, time(...), 'old'})`, past);
  await lua(removeDue);
  expect([await listIds('offers'), await listIds('holds')]).toEqual([[3], [2, 3]]);
  expect(await readTasks()).toContain('NAME-3');
  expect(await readTasks()).not.toContain('FAX-3');
});

// Tarantool 2.6 has no datetime.
test(
  'a space of another program needs an index, and must not be in vinyl',
  needs('Tarantool 3'),
  async () => {
    await lua(
      `for name, engine in pairs({tokens = 'memtx', files = 'vinyl'}) do
      local format = {{'id', 'string'}, {'until', 'datetime', is_nullable = true}}
      local space = box.schema.space.create(name, {engine = engine, is_sync = true, format = format})
      space:create_index('id')
    end
    box.begin()
    for id = 1, 350 do box.space.tokens:insert({'t' .. id, time(...)}) end
    box.space.tokens:insert({'forever'})
    box.commit()`,
      past,
    );
    // On each node, because any of them can lead when the rows expire.
    const keepFirstToken = `if box.space.tokens == nil then return false end
      box.space.tokens:before_replace(function(old, new) return old and old.id == 't1' and old or new end)
      return true`;
    for (const name of cluster().names)
      await waitFor(`${name} has the space`, () => cluster().evaluate(name, keepFirstToken));
    const existing = { existing: true, expires: 'until', fields: fieldsOf('id:string until:datetime?') };
    await declare({ ...releasedSpaces, tokens: existing, files: existing });
    const { output } = await command('plan');
    expect(output).toContain('spaces.files: expires is not for a space in vinyl');
    expect(output).toContain('spaces.tokens: expires needs an index: box.space.tokens:create_index(');

    await lua(
      `box.space.tokens:create_index('until', {unique = false, parts = {{2, 'datetime', is_nullable = true}}})`,
    );
    await declare({ ...releasedSpaces, tokens: existing });
    expect(await command('release')).toEqual({ code: 0, output: expect.stringContaining('Released') });
    await lua(removeDue);
    expect(await listIds('tokens')).toEqual(['forever', 't1']);
  },
);

test('a field and a row of a renamed space are erased in tasks', async () => {
  const readTask = () => lua(`return tostring(box.space['records.tasks'].index.queue:min('onPerson'))`);
  expect(await readTask()).toContain('NAME-3');

  const guests = {
    renamed_from: 'people',
    fields: fieldsOf('id:unsigned born:date'),
    removed: ['fax', 'name'],
  };
  await declare({ ...releasedSpaces, people: undefined, guests });
  expect(await command('release')).toEqual({ code: 0, output: expect.stringContaining('Released') });
  expect(await readTask()).not.toContain('NAME-3');
  expect(await readTask()).toContain('1990-01-01');

  await lua('box.space.people:delete(3)');
  expect(await command('erase guests 3')).toMatchObject({ code: 0 });
  expect(await readTask()).not.toContain('1990-01-01');
});
