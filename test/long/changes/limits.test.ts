import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { employees, follow, onLeader, textsOf, waitForList, withTextSpaces } from '../../support/changes.js';
import { useCluster } from '../../support/cluster.js';
import { type TestGateway, startGateway } from '../../support/gateway.js';

const names = ['notes', ...Array.from('abcdefghijklmnopqrs', (letter) => `${letter}_notes`)];
/** With `employees`. Each keeps its newest entry. */
const spaceCount = names.length + 1;
const cluster = useCluster({ names: ['instance001'], adjust: withTextSpaces(names) });
const notes = textsOf('note');
let gateway: TestGateway;
beforeAll(async () => {
  gateway = await startGateway(cluster());
});
afterAll(() => gateway?.stop());

const run = (chunk: string, ...args: readonly unknown[]) =>
  onLeader(cluster(), `local notes, log = box.space.notes, box.space['records.changes'] ${chunk}`, ...args);
const waitUntil = (condition: string) => waitFor(condition, () => run(`return ${condition}`));

async function setLimits(limits: object): Promise<void> {
  await cluster().reconfigure(withTextSpaces(names, limits));
  await cluster().storeDeclaration();
}

test('the cursor of the oldest entry is valid, and the one before it has expired', async () => {
  // Only the largest space loses entries.
  const maxRows = Number(await run(`return log:len() - log:count('notes')`)) + 101;
  await setLimits({ max_rows: maxRows });
  const expired = await waitForList(gateway.url, notes);
  await run(`notes:replace({1, 'oldest'})`);
  const oldest = await waitForList(gateway.url, notes);
  await run('for i = 1, 100 do notes:replace({1, tostring(i)}) end');
  await waitUntil(`log:len() == ${maxRows}`);
  await (await follow([gateway], notes, expired)).expectFailure('CURSOR_EXPIRED');
  expect(await (await follow([gateway], notes, oldest)).expectComplete()).toHaveLength(100);
});

test('a cursor expires if its entry is removed while the gateway waits for the next one', async () => {
  const live = await follow([gateway], notes);
  await run(`notes:replace({1, 'seen'})`);
  await live.expectComplete();
  await run(`
    box.begin()
    for _, entry in ipairs(log:select('notes')) do log:delete({'notes', entry.number}) end
    for i = 1, 2 do notes:replace({1, tostring(i)}) end
    box.commit()`);
  await live.expectFailure('CURSOR_EXPIRED');
  expect(live.subscriber.changes).toHaveLength(1);
});

test('a client that stops reading until its changes are removed gets an error, and no hole', async () => {
  await setLimits({ max_bytes: 2 ** 27 });
  const { cursor } = await waitForList(gateway.url, notes);
  // More than the buffers of a socket hold.
  await run(`for id = 1001, 1400 do notes:insert({id, ('x'):rep(1e5)}) end`);
  onTestFinished(async () => void (await run('notes:truncate()')));
  const response = await fetch(`${gateway.url}/graphql`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', accept: 'text/event-stream' },
    body: JSON.stringify({ query: `subscription { noteChanged(after: "${cursor}") { id note { text } } }` }),
  });
  let text = '';
  let isOvertaken = false;
  for await (const chunk of response.body ?? []) {
    text += Buffer.from(chunk).toString().replace(/x{9,}/g, '');
    if (isOvertaken || !text.includes('"1001"')) continue;
    await setLimits({ max_rows: 1 });
    await waitUntil(`log:len() == ${spaceCount}`);
    isOvertaken = true;
  }
  const ids = Array.from(text.matchAll(/"id":"(\d+)"/g), ([, id]) => Number(id));
  expect(ids).toEqual(ids.map((_, index) => 1001 + index));
  expect(text).toMatch(/"1001".*CURSOR_EXPIRED/s);
});

test('large entries that were removed do not stay in memory', async () => {
  await setLimits({ max_bytes: 1e6 });
  onTestFinished(async () => void (await run('notes:truncate()')));
  // Without the automatic collection, which depends on what else the node does.
  const growth = await run(`
    local texts, peak, pause = {('x'):rep(1e5), ('y'):rep(1e5)}, 0, collectgarbage('setpause', 1000)
    collectgarbage()
    local before = box.slab.info().items_used
    for i = 1, 400 do
      notes:replace({1, texts[1 + i % 2]})
      peak = math.max(peak, box.slab.info().items_used - before)
    end
    collectgarbage('setpause', pause)
    return peak`);
  // The rows and their entries have 120 MB. The collector gets a fixed time for each byte, so a slower machine has a higher peak.
  expect(growth).toBeLessThan(60e6);
});

test('the removal of a few entries begins no cycle of the collector, but many removals do', async () => {
  const cycles = await run(`
    local garbage, cycles = require('records.storage.garbage'), {}
    for i, removal_count in ipairs({35, 400}) do
      collectgarbage()
      local markers = setmetatable({{}}, {__mode = 'v'})
      for _ = 1, removal_count do garbage.collect_removed(1e5) end
      cycles[i] = markers[1] == nil
    end
    return cycles`);
  expect(cycles).toEqual([false, true]);
});

test('a small heap gets a longer pause of the collector, unless another program has set one', async () => {
  const pauses = await run(`
    collectgarbage()
    local own = collectgarbage('setpause', 150)
    collectgarbage()
    return {own > 200, collectgarbage('setpause', own)}`);
  expect(pauses).toEqual([true, 150]);
});

test.each([
  { setting: 'max_rows', limit: 2_000, size: 'log:len()' },
  { setting: 'max_bytes', limit: 80_000, size: 'tonumber(log:bsize())' },
])(
  '$setting holds during a bulk load of 20 spaces, and a quiet space keeps its cursor',
  async ({ setting, limit, size }) => {
    await setLimits({ [setting]: limit });
    const quiet = await waitForList(gateway.url, employees);
    const peak = await run(
      `local names, peak = ..., 0
     for round = 1, 40 do
       box.begin()
       for i = 1, 500 do box.space[names[1 + i % #names]]:replace({1, round .. ' ' .. i}) end
       box.commit()
       peak = math.max(peak, ${size})
     end
     return peak`,
      names,
    );
    expect(peak).toBeLessThan(3 * limit);
    await waitUntil(`${size} <= ${limit}`);
    // Only the oldest entries have gone, so each space has those of the last rounds.
    const counts = await run(
      `return require('fun').map(function(name) return log:count(name) end, ...):totable()`,
      names,
    );
    expect(Math.min(...Object(counts))).toBeGreaterThan(50);
    await run(`box.space.employees:update(1, {{'+', 4, 1}})`);
    expect(await (await follow([gateway], employees, quiet)).expectComplete()).toHaveLength(1);
  },
);

test('after the ttl, only the newest cursor of a space is valid', async () => {
  const expired = await waitForList(gateway.url, notes);
  await run(`notes:replace({1, 'newest'})`);
  const newest = await waitForList(gateway.url, notes);
  await setLimits({ ttl: 1 });
  await waitUntil(`log:len() == ${spaceCount}`);
  await setLimits({});
  await run(`notes:replace({1, 'next'})`);
  await (await follow([gateway], notes, expired)).expectFailure('CURSOR_EXPIRED');
  expect(await (await follow([gateway], notes, newest)).expectComplete()).toHaveLength(1);
});
