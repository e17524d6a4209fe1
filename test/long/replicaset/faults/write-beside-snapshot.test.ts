/**
 * Tarantool 2.6 can log a write before the position of a snapshot or a join that lacks its row: tarantool2/log_order.lua. That needs
 * a write, the beginning of the snapshot or join, and a second write in one callback of the event loop, which these tests arrange.
 * Tarantool 3 needs no guard, which these tests confirm.
 *
 * @module-tag tarantool-2 Tarantool 2.6 has its own guard.
 */
import { expect, test } from 'vitest';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { type TestCluster, useCluster } from '../../../support/cluster.js';
import { needs } from '../../../support/needs.js';
import { employeesOn, waitForLinks } from '../../../support/replication.js';

const cluster = useCluster();

/** Lua functions that add an employee, and return when that is acknowledged. */
const writers = {
  'a gateway': `function(name)
      local request = {
          space = 'employees', operation = 'add', arguments = {rows = {{box.NULL, name, 'Clerk', 1}}},
          op = 'write', request_id = require('uuid').str(), expires_at = require('clock').monotonic() + 10,
      }
      repeat
          local reply = records.write(request)
          if reply.code == 'TRY_AGAIN' then require('fiber').sleep(0) end
      until reply.code ~= 'TRY_AGAIN'
  end`,
  'another program': `function(name)
      box.space.employees:insert({1e9 + require('digest').crc32(name), name, 'Clerk', 1})
  end`,
};

/** Lua: the function of Tarantool behind `box.snapshot`. It begins a snapshot without a timer, as a join begins its copy. */
const unguardedSnapshot = `(function()
    for index = 1, debug.getinfo(box.snapshot).nups do
        local name, value = debug.getupvalue(box.snapshot, index)
        if name == 'take_snapshot' then return value end
    end
    return box.snapshot
end)()`;

const writeAroundSnapshot = (write: string, snapshot: string) => `
  local fiber = require('fiber')
  local write, before, after = ${write}, ...
  local fibers = {fiber.new(write, before), fiber.new(${snapshot}), fiber.new(write, after)}
  for _, each in ipairs(fibers) do each:set_joinable(true) end
  for _, each in ipairs(fibers) do assert(each:join()) end`;

/** A join opens its read view when it has committed a row of `_gc_consumers`. Fibers that start at that commit run before the join. */
const writeAroundNextJoin = (write: string) => `
  local fiber = require('fiber')
  local write, before, after = ${write}, ...
  local has_written = false
  box.space._gc_consumers:on_replace(function()
      if has_written or box.session.type() ~= 'binary' then return end
      has_written = true
      box.on_commit(function()
          fiber.new(write, before)
          fiber.new(function() fiber.new(write, after) end)
      end)
  end)`;

async function expectEmployees(nodes: TestCluster, node: string, names: readonly string[]): Promise<void> {
  const leader = await nodes.waitForLeader();
  const listNames = async (of: string) => (await employeesOn(nodes, of)).map(({ name }) => name);
  const hasAll = async () => {
    const stored = await listNames(leader);
    return names.every((name) => stored.includes(name));
  };
  await waitFor('the leader has both rows', hasAll);
  // The node has everything before this row.
  const last = `After [${names.join()}]`;
  await nodes.evaluate(leader, `(${writers['a gateway']})(...)`, last);
  await waitFor(`${node} has caught up`, async () => (await listNames(node)).includes(last));
  expect(await listNames(node)).toEqual(expect.arrayContaining([...names]));
}

test.for([
  { kind: 'manual', snapshot: 'box.snapshot', writer: 'a gateway' },
  { kind: 'manual', snapshot: 'box.snapshot', writer: 'another program' },
  { kind: 'unguarded', snapshot: unguardedSnapshot, writer: 'a gateway' },
] as const)(
  'a row that $writer writes beside a snapshot ($kind) survives a restart',
  expectRowsAfterSnapshot,
);

interface SnapshotCase {
  readonly kind: string;
  readonly snapshot: string;
  readonly writer: keyof typeof writers;
}

async function expectRowsAfterSnapshot({ kind, snapshot, writer }: SnapshotCase): Promise<void> {
  const leader = await cluster().waitForLeader();
  const names = [`Before, ${kind}, ${writer}`, `After, ${kind}, ${writer}`];
  await cluster().evaluate(leader, writeAroundSnapshot(writers[writer], snapshot), ...names);

  await cluster().kill(leader, 'SIGTERM');
  await cluster().restart(leader);
  await waitForLinks(cluster());
  await expectEmployees(cluster(), leader, names);
}

test.for(['a gateway', 'another program'] as const)(
  'a joining node gets a row that %s writes as its copy begins',
  needs('Tarantool 3'),
  async (writer) => {
    const leader = await cluster().waitForLeader();
    const follower = cluster().names.find((name) => name !== leader) ?? '';
    const names = [`Before a join, ${writer}`, `After a join, ${writer}`];
    await cluster().kill(follower);
    await cluster().wipe(follower);
    await cluster().evaluate(leader, writeAroundNextJoin(writers[writer]), ...names);

    await cluster().restart(follower);
    await waitForLinks(cluster());
    await expectEmployees(cluster(), follower, names);
  },
);

test(
  'a joining node gets the functions that are created as its copy begins',
  needs('Tarantool 3'),
  async () => {
    const leader = await cluster().waitForLeader();
    const follower = cluster().names.find((name) => name !== leader) ?? '';
    await cluster().kill(follower);
    await cluster().wipe(follower);
    const createFunction = 'function(name) box.schema.func.create(name) end';
    await cluster().evaluate(leader, writeAroundNextJoin(createFunction), 'before_join', 'after_join');

    await cluster().restart(follower);
    await waitForLinks(cluster());
    await expectEmployees(cluster(), follower, []);
    const hasFunctions =
      "return {box.schema.func.exists('before_join'), box.schema.func.exists('after_join')}";
    expect(await cluster().evaluate(follower, hasFunctions)).toEqual([true, true]);
  },
);

test('a snapshot that snapshot.by.wal_size asks for has the rows of a program that cannot wait', async () => {
  const leader = await cluster().waitForLeader();
  // Each transaction takes a number from a sequence, after which it cannot yield. Many of them end in each callback.
  const writeThroughSnapshots = `
    local fiber = require('fiber')
    local space = box.schema.space.create('numbers')
    space:create_index('id')
    local sequence = box.schema.sequence.create('numbers')
    local function find_snapshot()
        local checkpoints = box.info.gc().checkpoints
        return checkpoints[#checkpoints].signature
    end
    box.snapshot()
    local former_snapshot = find_snapshot()
    local function write()
        while find_snapshot() == former_snapshot do
            box.atomic(function() space:insert({sequence:next(), require('digest').urandom(100):hex()}) end)
        end
    end
    box.cfg({checkpoint_wal_threshold = 100000})
    local writers = {}
    for i = 1, 16 do
        writers[i] = fiber.new(write)
        writers[i]:set_joinable(true)
    end
    for _, writer in ipairs(writers) do assert(writer:join()) end
    return space:len()`;
  const count = await cluster().evaluate(leader, writeThroughSnapshots);

  await cluster().kill(leader, 'SIGTERM');
  await cluster().restart(leader);
  await waitForLinks(cluster());
  expect(await cluster().evaluate(leader, 'return box.space.numbers:len()')).toBe(count);
});
