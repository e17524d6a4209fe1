/** @module-tag tarantool-2 Without MVCC, a node reads its rows at another moment of a mark. */
import { rename } from 'node:fs/promises';
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { z } from 'zod';
import { createNodeDirectories } from '../../../src/node-setup/data-directory.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { run } from '../../support/adopted.js';
import { TestCluster, useCluster, withSettings } from '../../support/cluster.js';
import { existing, fieldsOf } from '../../support/existing-spaces.js';
import { insertRows } from '../../support/insert-rows.js';
import { needs } from '../../support/needs.js';
import { operate } from '../../support/processes/commands.js';
import { stopReplication, waitForLinks } from '../../support/replication.js';
import { useShardedCluster } from '../../support/sharded-cluster.js';

const reportSchema = z.object({
  findings: z.array(z.object({ item: z.string(), level: z.string(), text: z.string() })),
});

/** Resolves to the exit code of `check`, and to the findings of one of its checks, each as `level: text`. */
async function check(cluster: TestCluster, options: readonly string[] = [], checkName = 'rows') {
  const { code, output } = await run(['check', '--json', ...options], {
    CLUSTER_CONFIG: cluster.definition.path,
  });
  const { findings } = reportSchema.parse(JSON.parse(output.slice(output.indexOf('{'))));
  const own = findings.filter(({ item }) => item === checkName);
  return { code, findings: own.map(({ level, text }) => `${level}: ${text}`) };
}

/** Runs Lua on the leader, while one follower applies its own version of each write to a space: `row` and `old` are in scope. */
async function writeWithDamage(
  cluster: TestCluster,
  { node, space, damage, write }: { node: string; space: string; damage: string; write: string },
): Promise<void> {
  const setTrigger = `rawset(_G, 'damage', function(old, row) ${damage} end) box.space['${space}']:before_replace(damage)`;
  await cluster.evaluate(node, setTrigger);
  // Otherwise the other follower could get the damaged rows from this node.
  const resumeReplication = await stopReplication(cluster, node);
  const others = cluster.names.filter((name) => name !== node);
  await writeAndReplicate(cluster, write, others);
  await resumeReplication();
  await writeAndReplicate(cluster, '', [node]);
  await cluster.evaluate(node, `box.space['${space}']:before_replace(nil, damage)`);
  await waitForLinks(cluster);
}

/** Runs Lua on the leader, and resolves when the nodes have all its writes. */
async function writeAndReplicate(cluster: TestCluster, chunk: string, nodes = cluster.names): Promise<void> {
  const leader = await cluster.waitForLeader();
  const position = await cluster.evaluate(leader, `${chunk} return {box.info.id, box.info.lsn}`);
  const hasArrived = 'local id, lsn = unpack(...) return (box.info.vclock[id] or 0) >= lsn';
  for (const node of nodes)
    await waitFor(`${node} has the writes`, () => cluster.evaluate(node, hasArrived, position));
}

async function listFollowers(cluster: TestCluster): Promise<readonly string[]> {
  const leader = await cluster.waitForLeader();
  return cluster.names.filter((name) => name !== leader);
}

/** The steps of "A node has other rows" in docs/runbook.md. */
async function repair(cluster: TestCluster, node: string): Promise<void> {
  if (node === (await cluster.waitForLeader())) await operate(cluster, 'transfer');
  await cluster.kill(node, 'SIGTERM');
  const directory = cluster.dataDirectory(node);
  await rename(directory, `${directory}.${Date.now()}`);
  await createNodeDirectories(`${cluster.directory}/data`, [node]);
  await cluster.restart(node);
  await operate(cluster, 'wait');
}

/** Adds, changes and removes random rows on the leader, a few hundred times a second, until the test ends. */
async function startWrites(cluster: TestCluster, space: string): Promise<void> {
  const start = `
    local fiber = require('fiber')
    rawset(_G, 'is_writing', true)
    rawset(_G, 'write_count', 0)
    for _ = 1, 4 do
        fiber.create(function()
            while is_writing do
                local id, space = math.random(100, 4000), box.space['${space}']
                local write = math.random(2) == 1 and function() space:delete(id) end or function() space:replace({id, 'Written'}) end
                if pcall(write) then write_count = write_count + 1 end
                fiber.sleep(0.001)
            end
        end)
    end`;
  const leader = await cluster.waitForLeader();
  await cluster.evaluate(leader, start);
  onTestFinished(async () => void (await cluster.evaluate(leader, "rawset(_G, 'is_writing', false)")));
  await waitFor('writes succeed', () => cluster.evaluate(leader, 'return write_count > 20'));
}

const sameCounts = expect.stringMatching(/^ok: 3 nodes have the same numbers of rows/);
const sameRows = expect.stringMatching(/^ok: 3 nodes have the same rows/);

describe('Three nodes', () => {
  const spaces = {
    notes: { fields: fieldsOf('id:unsigned text:string') },
    pages: { fields: fieldsOf('id:unsigned text:string') },
    visits: existing(fieldsOf('id:unsigned text:string')),
    labels: existing(fieldsOf('code:string rank:unsigned text:string'), { key: ['code', 'rank'] }),
  };
  const cluster = useCluster({ adjust: withSettings({ spaces }) });

  beforeAll(async () => {
    await waitForSchema(cluster());
    await writeAndReplicate(
      cluster(),
      `local function create(name, options, index)
           options.is_sync = box.info.election ~= nil and not options.is_local and not options.temporary or nil
           box.schema.space.create(name, options):create_index('id', index)
       end
       local function format(...)
           return require('fun').iter({...}):map(function(text) return text:split(':') end):totable()
       end
       create('visits', {engine = 'vinyl', format = format('id:unsigned', 'text:string')})
       create('labels', {format = format('code:string', 'rank:unsigned', 'text:string')}, {parts = {'code', 'rank'}})
       create('secrets', {}, {parts = {1, 'string'}})
       create('scratch', {is_local = true})
       create('cache', {temporary = true})`,
    );
    await insertRows(cluster(), { space: 'notes', first: 1, last: 3_000, row: "{id, 'Stored'}" });
    await insertRows(cluster(), { space: 'visits', first: 1, last: 1_500, row: "{id, 'Stored'}" });
  });

  test('agree while clients write, although local and temporary spaces differ', async () => {
    await writeAndReplicate(cluster(), 'box.space.scratch:insert({1}) box.space.cache:insert({1})');
    const [follower = ''] = await listFollowers(cluster());
    const createOwnSpace =
      "if box.info.election then box.schema.space.create('own', {type = 'temporary'}):create_index('id') end";
    await cluster().evaluate(follower, createOwnSpace);
    await startWrites(cluster(), 'notes');
    for (let round = 0; round < 2; round += 1) {
      expect((await check(cluster())).findings).toEqual([sameCounts]);
      expect((await check(cluster(), ['--rows'])).findings).toEqual([sameRows]);
    }
  });

  test('raise no false alarm while clients write to vinyl', async () => {
    await startWrites(cluster(), 'visits');
    const { findings } = await check(cluster(), ['--rows']);
    expect(findings.filter((finding) => finding.startsWith('error'))).toEqual([]);
    expect(findings[0]).toEqual(sameRows);
  });

  test(
    'keep no finalizer for each compared row, which would block all nodes at once',
    needs('Tarantool 3'),
    async () => {
      const countFinalizers = `collectgarbage()
      local before = misc.getmetrics().gc_steps_finalize
      local rows = require('records.comparison.row_ranges').checksum({space = 'notes'}).count
      collectgarbage()
      return {rows = rows, finalizers = misc.getmetrics().gc_steps_finalize - before}`;
      const reply = await cluster().evaluate(await cluster().waitForLeader(), countFinalizers);
      const { rows, finalizers } = z.object({ rows: z.number(), finalizers: z.number() }).parse(reply);
      expect(rows).toBe(1_000);
      expect(finalizers).toBeLessThan(rows / 2);
    },
  );

  test('say what is compared only in part', async () => {
    expect((await check(cluster())).findings[0]).toContain('vinyl, which only --rows compares: visits');
    expect((await check(cluster(), ['--rows'])).findings[0]).toContain(
      'undeclared, so only counted: secrets',
    );
  });

  test('a follower that does not replicate gets a warning, and no error for its missing rows', async () => {
    const [node = ''] = await listFollowers(cluster());
    const resume = await stopReplication(cluster(), node);
    await insertRows(cluster(), { space: 'notes', first: 5_000, last: 5_001, row: "{id, 'Late'}" });
    const { findings } = await check(cluster(), ['--rows']);
    await resume();
    await waitForLinks(cluster());
    expect(findings).toEqual([
      expect.stringMatching(/^ok: 2 nodes have the same rows/),
      `warning: not compared: ${node} (no replication from the leader)`,
    ]);
  });

  test('a damaged node is named under writes, also as the leader, and the runbook repairs it', async () => {
    const [node = ''] = await listFollowers(cluster());
    await writeWithDamage(cluster(), {
      node,
      space: 'notes',
      damage: "if row ~= nil and row[1] == 7 then return box.tuple.new({7, 'Other'}) end return old",
      write: `local notes = box.space.notes
        notes:replace({7, 'New'}) notes:delete(9) notes:insert({9001, 'Lost'}) notes:insert({9002, 'Lost'})`,
    });
    await operate(cluster(), `transfer ${node}`);
    await startWrites(cluster(), 'notes');

    const others = cluster()
      .names.filter((name) => name !== node)
      .join(', ');
    const counted = `^error: the nodes differ in the space notes: [\\d,]+ rows on ${node}, but [\\d,]+ rows on ${others}`;
    expect(await check(cluster())).toEqual({ code: 1, findings: [expect.stringMatching(`${counted}$`)] });
    const listed = `${counted}; other values on ${node} than on ${others}: 7; missing on ${others}: 9; missing on ${node}: 9001, 9002$`;
    expect(await check(cluster(), ['--rows'])).toEqual({
      code: 1,
      findings: [expect.stringMatching(listed)],
    });

    await repair(cluster(), node);
    expect((await check(cluster(), ['--rows'])).findings).toEqual([sameRows]);
  });

  test('differences are found in vinyl and by compound keys, and the keys of undeclared spaces stay secret', async () => {
    const [node = ''] = await listFollowers(cluster());
    const writes = {
      visits: "box.space.visits:insert({9000, 'Lost'})",
      labels: "for rank = 1, 7 do box.space.labels:insert({'a\\nb', rank, 'Lost'}) end",
      secrets: "box.space.secrets:insert({'token'})",
    };
    for (const [space, write] of Object.entries(writes))
      await writeWithDamage(cluster(), { node, space, damage: 'return old', write });

    const { findings } = await check(cluster(), ['--rows']);
    const keys = [1, 2, 3, 4, 5].map((rank) => `("a\\nb", ${rank})`).join(', ');
    const others = cluster()
      .names.filter((name) => name !== node)
      .join(', ');
    const prefix = 'error: the nodes differ in the space';
    expect(findings).toEqual([
      `${prefix} visits: missing on ${node}: 9000`,
      `${prefix} labels: 0 rows on ${node}, but 7 rows on ${others}; missing on ${node}: ${keys} and more`,
      `${prefix} secrets: 0 rows on ${node}, but 1 row on ${others}`,
    ]);
    const request = { compare: 'checksum', range: { space: 'secrets' } };
    expect(await cluster().call(node, 'records.diagnosis', { op: 'compare', ...request })).toEqual({
      status: 'ok',
      problem: 'it is not declared',
    });
  });

  test('a node that lacks a function or a privilege is found', async () => {
    const [node = ''] = await listFollowers(cluster());
    const write = "box.schema.func.create('lost')";
    await writeWithDamage(cluster(), { node, space: '_func', damage: 'return old or box.NULL', write });
    const grant = "box.schema.user.grant('guest', 'read', 'space', 'pages')";
    await writeWithDamage(cluster(), {
      node,
      space: '_priv',
      damage: 'return old or box.NULL',
      write: grant,
    });

    const { code, findings } = await check(cluster(), ['--rows']);
    expect(findings).toContainEqual(expect.stringMatching(`^error: .* _func: missing on ${node}.*: \\d+$`));
    expect(findings).toContainEqual(expect.stringMatching(`^error: .* _priv: missing on ${node}.*"space"`));
    expect(code).toBe(1);
  });

  test('differences are found in the first and the last row of each range', async () => {
    const [node = ''] = await listFollowers(cluster());
    await insertRows(cluster(), { space: 'pages', first: 1, last: 2_001, row: "{id, 'Stored'}" });
    await writeAndReplicate(cluster(), '');
    // A range has 1,000 rows.
    const ids = '1, 1000, 1001, 2000, 2001';
    const write = `for _, id in ipairs({${ids}}) do box.space.pages:replace({id, 'New'}) end`;
    await writeWithDamage(cluster(), { node, space: 'pages', damage: 'return old', write });

    expect((await check(cluster(), ['--rows'])).findings).toContainEqual(
      expect.stringMatching(`^error: .* pages: other values on ${node} than on [^:]+: ${ids}$`),
    );
  });
});

test('--rows is refused with --settings', async () => {
  const { code, output } = await run(['check', '--rows', '--settings'], {});
  expect(output).toContain('--rows needs the nodes: leave out --settings');
  expect(code).toBe(2);
});

describe('With shards', needs('Tarantool 3'), () => {
  const spaces = { notes: { sharding_key: ['id'], fields: fieldsOf('id:unsigned text:string') } };
  const sharded = useShardedCluster({ spaces, nodesPerShard: 2 });

  test('the nodes of each shard agree in each stage of a move', async () => {
    const { nodes } = sharded();
    await sharded().evaluate(
      'shard-a',
      "for id = 1, 9 do box.space.notes:insert({id, 'Moved', id % 3 + 2}) end",
    );
    for (const [index, stage] of (['sending', 'sent', 'arrived'] as const).entries()) {
      const finishMove = await sharded().pauseMove(index + 2, 'shard-b', stage);
      const { findings } = await check(nodes, ['--rows']);
      await finishMove();
      const agreement = expect.stringMatching(/^ok: 2 nodes have the same rows/);
      expect(findings).toEqual([agreement, agreement]);
    }
  });
});
