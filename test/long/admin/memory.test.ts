import { randomUUID } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { employees, follow, waitForList } from '../../support/changes.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { startGateway, type TestGateway } from '../../support/gateway.js';
import { countOutcomes } from '../../support/writes.js';

const name = 'instance001';
const cluster = useCluster({
  names: [name],
  adjust: (config) => {
    config['memtx'] = { memory: 64 * 1024 * 1024 };
    withSettings({ idempotency_max_records: 5 })(config);
  },
});
let gateway: TestGateway;
beforeAll(async () => {
  gateway = await startGateway(cluster());
});
afterAll(() => gateway?.stop());

async function add(idempotencyKey: string = randomUUID()): Promise<unknown> {
  return gateway.ask(
    'mutation ($input: AddEmployeeInput!) { addEmployee(input: $input) { employee { id } } }',
    {
      input: { name: 'Ada', position: 'Engineer', salary: 1, idempotencyKey },
    },
  );
}

const kept = async () => Number(await cluster().evaluate(name, countOutcomes));

const refusal = { extensions: { code: 'OVERLOADED', retryable: true } };

test('new writes are rejected and repeated ones answered while unexpired idempotency records fill half of the memory', async () => {
  const key = randomUUID();
  const first = await add(key);
  await cluster().evaluate(
    name,
    `local applied_at = box.space.requests.index.applied_at:max().applied_at
     for i = 1, 1700 do
         box.space.requests:insert({'large ' .. i, '', ('x'):rep(20000), applied_at + i, applied_at + i})
     end`,
  );
  await expect(add()).rejects.toMatchObject(refusal);
  expect(await add(key)).toEqual(first);
  await cluster().evaluate(
    name,
    `for i = 1, 1700 do box.space.requests:delete('large ' .. i) end collectgarbage()`,
  );
  await add();
});

test('above the maximum number, the oldest idempotency records expire early: a minute after their deadline', async () => {
  for (let count = 0; count < 10; count += 1) await add();
  const before = await kept();
  expect(before).toBeGreaterThanOrEqual(10);
  // A record's age counts from the next pass, which comes within a second. Five times are less than the ten minutes for all.
  for (let times = 0; times < 5 && (await kept()) === before; times += 1) {
    await cluster().evaluate(
      name,
      `local clock = require('clock')
       local monotonic = clock.monotonic
       clock.monotonic = function() return monotonic() + 80 end`,
    );
    await delay(1_500);
  }
  expect(await kept()).toBeLessThan(before);
  expect(await cluster().evaluate(name, 'return box.space.requests:len()')).toBeGreaterThanOrEqual(1);
  await add();
});

test('a write for which the node has no memory is rejected as OVERLOADED', async () => {
  await cluster().evaluate(
    name,
    `local id, spare = 1e6, box.schema.space.create('spare', {temporary = true})
     spare:create_index('id')
     rawset(_G, 'held', {spare:replace({1})})
     for _, size in ipairs({900000, 90000, 9000, 900, 90, 9, 1}) do
         repeat
             id = id + 1
             local done = pcall(box.space.employees.insert, box.space.employees, {id, '', 'Filler', 1, ('x'):rep(size)})
         until not done
     end
     -- Each size has slabs of its own. The last are about that of an outcome.
     for _, size in ipairs({9000, 3000, 900, 300, 112, 104, 96, 88, 80}) do
         repeat
             local done, row = pcall(spare.replace, spare, {1, ('x'):rep(size)})
             table.insert(held, row)
         until not done
     end`,
  );
  await expect(add()).rejects.toMatchObject(refusal);
  const engineers = { ...employees, filter: '{position: {eq: "Engineer"}}' };
  const list = await waitForList(gateway.url, engineers);
  await cluster().evaluate(
    name,
    `for _, row in box.space.employees.index['position:ci']:pairs('Filler') do
         if row.position ~= 'Filler' then break end
         box.space.employees:delete(row.id)
     end
     held = nil
     collectgarbage()`,
  );
  // The log had no memory for these removals.
  await (await follow([gateway], engineers, list)).expectFailure('CURSOR_EXPIRED');
  const live = await follow([gateway], engineers);
  await add();
  expect(await live.expectComplete()).toHaveLength(1);
});
