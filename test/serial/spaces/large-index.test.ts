import { afterAll, beforeAll, expect, test } from 'vitest';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { useCluster } from '../../support/cluster.js';
import { type TestGateway, startGateway } from '../../support/gateway.js';
import { Writers } from '../../support/load/writers.js';
import { waitForLinks } from '../../support/replication.js';

/* On Tarantool 3, followers build the index for longer than a leader may otherwise be without their acknowledgements. */

const rowCount = 500_000;
/** A larger transaction can delay the heartbeats until the leader is deposed. */
const rowsPerCall = 1_000;

const cluster = useCluster({
  adjust: (config) => {
    const [, name, , salary] = Object(config['roles_cfg'])['roles.records'].spaces.employees.fields;
    name.index = false;
    salary.index = false;
  },
});
let gateway: TestGateway;

const insertRows = `
  local first, count = ...
  box.begin()
  for id = first, first + count - 1 do
      box.space.employees:insert({id, 'Employee ' .. id, 'Older', id})
  end
  require('replicaset.leadership').commit(5)
`;

beforeAll(async () => {
  const leader = await cluster().waitForLeader();
  for (let first = 1; first <= rowCount; first += rowsPerCall)
    await cluster().evaluate(leader, insertRows, rowCount + first, rowsPerCall);
  gateway = await startGateway(cluster());
});
afterAll(() => gateway?.stop());

/** Builds the index as the leader does for a declaration. */
const beginIndex = `
  local employees = box.space.employees
  local function change() employees:create_index('salary', {parts = {{4, 'unsigned'}, {1, 'unsigned'}}}) end
  require('fiber').new(function()
      local done, err = pcall(require('records.storage.write_pause').alter, 'employees', change)
      rawset(_G, 'result', done or tostring(err))
  end)
`;
const countIndexed = 'local index = box.space.employees.index.salary return index and index:len()';

test('a space of half a million rows gets an index while clients write: no write fails, and the leader stays', async () => {
  const leader = await cluster().waitForLeader();
  const { term } = await cluster().status(leader);
  const writers = new Writers('Load', [gateway.url]);
  await writers.waitForProgress();
  await cluster().evaluate(leader, beginIndex);
  const result = await waitFor('the index is built', () => cluster().evaluate(leader, 'return result'), {
    timeoutMs: 60_000,
  });
  expect(result).toBe(true);
  await writers.waitForProgress();
  await writers.stop();
  await waitForLinks(cluster());
  await writers.expectAllThere(cluster().names, gateway.url);
  for (const name of cluster().names)
    expect(await cluster().evaluate(name, countIndexed)).toBe(
      await cluster().evaluate(leader, 'return box.space.employees:len()'),
    );
  expect(await cluster().status(leader)).toMatchObject({ role: 'leader', term });
});
