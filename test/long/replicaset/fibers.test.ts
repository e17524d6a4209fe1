// @module-tag tarantool-2: that version has further fibers.
import { readdir, readFile } from 'node:fs/promises';
import { expect, test } from 'vitest';
import { packageRoot } from '../../../src/base/package-root.js';
import type { NodeError } from '../../../src/tarantool/errors.js';
import { findLogErrors } from '../../../tools/testkit/log-errors.js';
import { repeatUntilAborted } from '../../../tools/testkit/repeat-until-aborted.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { run } from '../../support/adopted.js';
import { useCluster } from '../../support/cluster.js';
import { expectCleanLogs } from '../../support/final-checks.js';
import { needs } from '../../support/needs.js';
import { readOnNode } from '../../support/reads.js';
import { waitForLinks } from '../../support/replication.js';

/* The fibers of a node outlive their errors, but not their cancellation: Tarantool 3 exits when all have ended. */

const cluster = useCluster({ expectedErrors: /provoked/ });

/** The Lua files of the application, by their paths. */
async function readSources(): Promise<ReadonlyMap<string, string>> {
  const directory = `${packageRoot}cluster/instances.enabled/employees/`;
  const files = (await readdir(directory, { recursive: true })).filter((file) => file.endsWith('.lua'));
  return new Map(
    await Promise.all(files.map(async (file) => [file, await readFile(directory + file, 'utf8')] as const)),
  );
}

/** How the names of the long-lived fibers begin. */
async function workerNames(): Promise<readonly string[]> {
  const sources = [...(await readSources()).values()].join();
  return [...sources.matchAll(/(?<=fibers\.loop\(')\w+|\w+_sweeper(?= =)/g)].map(([name]) => name);
}

const readLinearizably = (node: string) =>
  readOnNode(
    cluster(),
    node,
    { kind: 'rows', space: 'employees', ids: [1] },
    { consistency: 'linearizable' },
  );

test('only the supervisor starts fibers, unless the caller joins them', async () => {
  const starters = [...(await readSources())].filter(
    ([, source]) => /fiber\.(?:new|create)\(/.test(source) && !source.includes(':join()'),
  );
  expect(starters.map(([file]) => file)).toEqual(['replicaset/fibers.lua']);
});

// Tarantool 2.6 reads without a transaction.
test.for([
  ['its transaction times out, as on a busy machine', 'require("fiber").sleep(2 * options.timeout)', 'ok'],
  ['it fails', 'box.rollback = function() box.rollback = rollback error("provoked") end', 'TRY_AGAIN'],
])('linearizable reads go on after one of which %s', needs('Tarantool 3'), async ([, fault, outcome]) => {
  const leader = await cluster().waitForLeader();
  await cluster().evaluate(
    leader,
    `local begin, rollback = box.begin, box.rollback
     box.begin = function(options)
       begin(options)
       if options and options.txn_isolation == 'linearizable' then
         box.begin = begin
         ${fault}
       end
     end`,
  );
  expect(
    await readLinearizably(leader).then(
      ({ status }) => status,
      ({ code }: NodeError) => code,
    ),
  ).toBe(outcome);
  expect(await readLinearizably(leader)).toMatchObject({ status: 'ok', rows: [{ length: 4 }] });
});

test('a fiber continues after an error, which is logged once and counted each time', async () => {
  const leader = await cluster().waitForLeader();
  const fibers = ['outcome_sweeper', 'replication_recovery', 'vinyl_sweeper'];
  await cluster().evaluate(
    leader,
    `local fiber, left = require('fiber'), {}
     local sleep = fiber.sleep
     for _, name in ipairs((...)) do left[name] = 2 end
     fiber.sleep = function(seconds)
       local name = fiber.name()
       if (left[name] or 0) > 0 and not debug.getinfo(2).source:find('fibers') then
         left[name] = left[name] - 1
         box.begin()
         error('provoked', 0)
       end
       sleep(seconds)
     end`,
    fibers,
  );
  await expect
    .poll(async () => (await cluster().status(leader)).fiberFailures, { timeout: 10_000 })
    .toEqual(
      expect.arrayContaining(
        fibers.map((fiber) => ({ fiber, count: 2, message: 'provoked', ageSeconds: expect.any(Number) })),
      ),
    );
  const { lines } = await findLogErrors(cluster().directory, [leader]);
  expect(lines.filter((line) => line.includes('Fiber outcome_sweeper has failed'))).toHaveLength(1);
  const check = await run(['check'], { CLUSTER_CONFIG: cluster().definition.path });
  expect(check.output).toMatch(
    /^error +fibers +\w+: the fiber outcome_sweeper has failed 2 times, .+: provoked$/m,
  );
  await expect(expectCleanLogs(cluster())).rejects.toThrow('to deeply equal []');
});

// Tarantool 3 promotes its leaders itself.
test('Tarantool 2.6: a leader that cannot begin its term resigns', needs('Tarantool 2'), async () => {
  const leader = await cluster().waitForLeader();
  const followers = cluster().names.filter((name) => name !== leader);
  const failOnce = `
    local commitment = require('tarantool2.commitment')
    local write_through = commitment.write_through
    commitment.write_through = function()
      commitment.write_through = write_through
      error('provoked')
    end`;
  for (const name of followers) await cluster().evaluate(name, failOnce);
  await cluster().kill(leader);
  await cluster().waitForLeader();
  const failures = (await cluster().truth()).flatMap(({ fiberFailures = [] }) => fiberFailures);
  expect(failures).toContainEqual(expect.objectContaining({ fiber: 'promote' }));
  // Restarted, because one of them may still have the fault.
  await cluster().killAll();
  await cluster().restart(...cluster().names);
  await waitForLinks(cluster());
});

test('a leader exits on SIGTERM while linearizable reads wait for their majority', async () => {
  const leader = await cluster().waitForLeader();
  const followers = cluster().names.filter((name) => name !== leader);
  const read = () => readLinearizably(leader).catch(() => null);
  await read();
  await Promise.all(followers.map((name) => cluster().freeze(name)));
  const stop = new AbortController();
  const reading = Promise.all(
    Array.from({ length: 10 }, () => repeatUntilAborted(stop.signal, 1, async () => void (await read()))),
  );
  const exited = cluster().kill(leader, 'SIGTERM');
  for (const name of followers) cluster().thaw(name);
  await exited;
  stop.abort();
  await reading;
  await cluster().restart(leader);
  await cluster().waitForLeader();
});

test('no worker of a node survives its cancellation', async () => {
  const leader = await cluster().waitForLeader();
  const names = await workerNames();
  const find = `
    local fiber, found = require('fiber'), {}
    for id, info in pairs(fiber.info()) do
      for _, name in ipairs((...)) do
        if info.name:sub(1, #name) == name then found[id] = info.name end
      end
    end`;
  const cancelled = await cluster().evaluate(
    leader,
    `${find} local list = {} for id, name in pairs(found) do fiber.cancel(id) table.insert(list, {id, name}) end return list`,
    names,
  );
  expect(Object(cancelled).length).toBeGreaterThan(3);
  const left = `${find} for _, worker in ipairs((select(2, ...))) do if found[worker[1]] == worker[2] then return worker[2] end end return ''`;
  await waitFor(
    'all have ended',
    async () => (await cluster().evaluate(leader, left, names, cancelled)) === '',
  );
  await cluster().kill(leader);
});
