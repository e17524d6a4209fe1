import { beforeAll, describe, expect, test } from 'vitest';
import { fieldsOf } from '../../../support/existing-spaces.js';
import { needs } from '../../../support/needs.js';
import { useProject } from '../../releases/project.js';

const rowCount = 1_200;
const { cluster, command, lua, send } = useProject({
  items: { fields: fieldsOf('id:unsigned name:string') },
});

/** Lua that writes all rows, and so adds as many rows to the write-ahead log. */
const fill = `
  box.begin()
  require('records.catalog.triggers').skip_transaction()
  for id = 2, ${rowCount} do box.space.items:replace({id, 'Item'}) end
  require('replicaset.leadership').commit()`;
const rename = (name: string) =>
  send(`mutation { updateItem(input: { id: 1, name: "${name}" }) { bookmark } }`);
const readName = () => lua('return box.space.items:get(1).name');

beforeAll(async () => {
  await send('mutation { addItem(input: { id: 1, name: "First" }) { bookmark } }');
  await lua(fill);
});

/** Each is Lua that changes the row 1 from "Wrong" to "Right". */
const jobs = {
  'a backfill': `require('records.storage.backfill').rewrite({name = 'items'}, 2, function() return 'Right' end)`,
  'a batch change': `require('records.storage.batches').change_rows(box.space.items.index[0], nil, function(row)
    box.space.items:replace({row.id, 'Right'})
  end)`,
  'an undo': `local number = require('records.changes.log').last('items').number
    local rows = {{space = 'items', first = number, last = number}}
    require('records.operator.undo').apply({hash = require('records.releases.active').hash, rows = rows})`,
};

async function makeMistake(): Promise<void> {
  await rename('Right');
  await rename('Wrong');
}

/** Shows the gate a follower that lacks 10,000 rows, and resolves to the number of the pauses of the job. */
const countPauses = (job: string, status: 'follow' | 'stopped') =>
  lua(`
    local fiber = require('fiber')
    local info, sleep, job_fiber, pauses = box.info, fiber.sleep, fiber.id(), 0
    local function is_called_by_gate() return debug.getinfo(3, 'S').source:endswith('write_gate.lua') end
    local function read_info(_, key)
      if key == 'replication' and is_called_by_gate() then
        return {{downstream = {status = '${status}', vclock = {[info.id] = info.lsn - 10000}}}}
      elseif key == 'lsn' and is_called_by_gate() and fiber.id() ~= job_fiber then
        -- Keeps background jobs from taking the pause.
        return 0
      end
      return info[key]
    end
    box.info = setmetatable({}, {__index = read_info, __call = function() return info() end})
    function fiber.sleep(seconds)
      if is_called_by_gate() and fiber.id() == job_fiber then pauses = pauses + 1 end
      return sleep(seconds)
    end
    require('replicaset.fibers').finally(function() box.info, fiber.sleep = info, sleep end, function()
      ${fill}
      ${job}
    end)
    return pauses`);

describe.each(Object.entries(jobs))('%s', (_, job) => {
  test('waits until a long write has ended', needs('Tarantool 3'), async () => {
    await makeMistake();
    const wroteDuringLongWrite = await lua(`
      local fiber, yield_points = require('fiber'), require('records.values.yield_points')
      local is_open, has_written = true, false
      local function note() has_written = has_written or is_open end
      box.space.items:on_replace(note)
      -- Returns at the first yield of the long write.
      fiber.create(function()
        box.begin()
        pcall(require('records.storage.long_writes').apply, {}, function()
          local ends_at = yield_points.cpu_time() + 10 * yield_points.SLICE_SECONDS
          repeat yield_points.pass() until yield_points.cpu_time() > ends_at
        end)
        is_open = false
        box.rollback()
      end)
      ${job}
      box.space.items:on_replace(nil, note)
      return has_written`);
    expect(wroteDuringLongWrite).toBe(false);
    expect(await readName()).toBe('Right');
  });

  test('slows down for a lagging follower, and still ends', async () => {
    await makeMistake();
    expect(await countPauses(job, 'follow')).toBeGreaterThan(0);
    expect(await readName()).toBe('Right');
  });
});

test('a backfill does not slow down for a follower that is disconnected', async () => {
  expect(await countPauses(jobs['a backfill'], 'stopped')).toBe(0);
});

test('a backfill stops after its batch when the node may no longer write', async () => {
  const result = await lua(`
    local leadership, visited = require('replicaset.leadership'), 0
    local may_write, job_fiber = leadership.may_write, require('fiber').id()
    function leadership.may_write() return may_write() and (visited == 0 or require('fiber').id() ~= job_fiber) end
    local _, err = pcall(require('records.storage.backfill').rewrite, {name = 'items'}, 2, function() visited = visited + 1 end)
    leadership.may_write = may_write
    return {is_within_batch = visited <= 100, is_read_only = err ~= nil and err.code == box.error.READONLY}`);
  expect(result).toEqual({ is_within_batch: true, is_read_only: true });
});

test('undo ends while a follower is down', async () => {
  await send('mutation { addItem(input: { id: 5000, name: "Wrong" }) { bookmark } }');
  const leader = await cluster().waitForLeader();
  const followers = cluster().names.filter((name) => name !== leader);
  await Promise.all(followers.slice(0, 1).map((name) => cluster().kill(name)));
  // The follower now lacks more rows than a lagging follower may.
  await lua(fill.repeat(5));

  const { code, output } = await command('undo items 5000 --since 1h --operation addItem --apply');
  expect(code === 0 ? '' : output).toBe('');
  expect(await lua('return box.space.items:get(5000) == nil')).toBe(true);
});
