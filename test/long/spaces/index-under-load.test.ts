// @module-tag tarantool-2: there, our own code confirms changes of the schema.
import { randomUUID } from 'node:crypto';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { useCluster } from '../../support/cluster.js';
import { type TestGateway, startGateway } from '../../support/gateway.js';
import { insertRows } from '../../support/insert-rows.js';
import { Writers } from '../../support/load/writers.js';
import { waitForLinks } from '../../support/replication.js';

/* Indexes and a collation are added to a space with many rows, while clients write. With MVCC, each commit would abort them. */

const rowCount = 50_000;

const cluster = useCluster({
  adjust: (config) => {
    const [, name, , salary] = Object(config['roles_cfg'])['roles.records'].spaces.employees.fields;
    name.index = false;
    delete name.collation;
    salary.index = false;
  },
});
let gateway: TestGateway;

beforeAll(async () => {
  await insertRows(cluster(), {
    space: 'employees',
    first: 1_001,
    last: 1_000 + rowCount,
    row: `{id, 'Employee ' .. id, 'Older', id}`,
  });
  gateway = await startGateway(cluster());
});
afterAll(() => gateway?.stop());

test('indexes are built while clients write, and no write fails', async () => {
  const writers = new Writers('Load', [gateway.url]);
  await writers.waitForProgress();
  await cluster().reconfigure((config) => {
    const [, name, , salary] = Object(config['roles_cfg'])['roles.records'].spaces.employees.fields;
    name.unique = true;
    salary.index = true;
  });
  await cluster().storeDeclaration();
  for (const name of cluster().names) {
    await cluster().kill(name, 'SIGTERM');
    await cluster().restart(name);
    await waitForLinks(cluster());
  }
  const indexes = `
    local index, count = box.space.employees.index, box.space.employees:len()
    for _, name in ipairs({'salary', 'name:ci', 'name:ci_unique'}) do
        if index[name] == nil or index[name]:len() ~= count then return false end
    end
    return true
  `;
  await waitFor('every node has the indexes', async () => {
    const found = await Promise.all(cluster().names.map((name) => cluster().evaluate(name, indexes)));
    return found.every((value) => value === true);
  });
  await writers.waitForProgress();
  await writers.stop();
  await writers.expectAllThere(cluster().names, gateway.url);
});

/** Begins a change of the employees that never ends. */
const beginChange = `
  local function change() require('fiber').sleep(1000) end
  require('fiber').new(require('records.storage.write_pause').alter, 'employees', change)
`;
const add = (): Promise<unknown> =>
  gateway.ask(
    `mutation { addEmployee(input: {name: "${randomUUID()}", position: "B", salary: 1}) { bookmark } }`,
  );

test('a write that waits for a change goes to the next leader when this one is stopped', async () => {
  const leader = await cluster().waitForLeader();
  await cluster().evaluate(leader, beginChange);
  const added = add();
  await cluster().kill(leader, 'SIGTERM');
  await added;
  await cluster().restart(leader);
});

/** Begins a change of the employees that takes until one is added, which aborts it on Tarantool 3. */
const beginChangeUntilWrite = `
  local fiber, employees = require('fiber'), box.space.employees
  local function change()
      employees:update(1, {{'=', 'salary', 1}})
      local count = employees:len()
      while employees:len() == count do fiber.sleep(0.01) end
  end
  fiber.new(function()
      local done, err = pcall(require('records.storage.write_pause').alter, 'employees', change)
      rawset(_G, 'result', done or tostring(err))
  end)
`;

test('writes go on before their deadline, however long a change takes, and it is done when no client writes', async () => {
  const leader = await cluster().waitForLeader();
  await cluster().evaluate(leader, beginChangeUntilWrite);
  await add();
  const result = await waitFor('the change has ended', () => cluster().evaluate(leader, 'return result'));
  const tooLong = /^its index or format takes longer than writes can wait \(3 s\)/;
  expect(result).toEqual(cluster().tarantool.engine === 'tarantool3' ? expect.stringMatching(tooLong) : true);
  const change = `require('records.storage.write_pause').alter('employees', function() end) return true`;
  expect(await cluster().evaluate(leader, change)).toBe(true);
});
