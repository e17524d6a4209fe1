import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { repeatUntilAborted } from '../../../tools/testkit/repeat-until-aborted.js';
import { groupByShard, nodesOf, withSharding } from '../../../tools/testkit/sharded-nodes.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { launch } from '../../support/adopted.js';
import { withSettings } from '../../support/cluster.js';
import { startGateway, type TestGateway } from '../../support/gateway.js';
import { needs } from '../../support/needs.js';
import { bucketCount, useShardedCluster } from '../../support/sharded-cluster.js';

/* Each release converts one field to lower case, and erases another. A leader is held in one stage, and then a process is killed. */

const stages = [
  { stage: 'between the shards', shard: 'shard-b', module: 'records.releases.storage', name: 'write' },
  {
    stage: 'in a step that runs at once',
    shard: 'shard-a',
    module: 'records.storage.backfill',
    name: 'rewrite',
  },
  { stage: 'at the announcement', shard: 'shard-a', module: 'records.releases.stored', name: 'announce' },
  { stage: 'in the last stage', shard: 'shard-b', module: 'records.schema.field_copies', name: 'erase' },
];
const rounds = stages
  .flatMap((stage) => ['command', 'leader'].map((victim) => ({ ...stage, victim })))
  .map((round, index) => ({ ...round, index }));
const patience = { timeoutMs: 30_000 };
const firstIds = [1, 2, 3, 4, 5, 6, 17, 18, 19, 20];

/** Returns the spaces after this many releases. */
function declare(released: number) {
  const optional = { type: 'string', is_nullable: true };
  const converted = rounds.map(({ index }) => ({
    name: `code${index}`,
    ...optional,
    lowercase: index < released,
  }));
  const notes = rounds.map(({ index }) => ({ name: `note${index}`, ...optional }));
  const fields = [{ name: 'id', type: 'unsigned' }, ...converted, ...notes.slice(released)];
  const removed = notes.slice(0, released).map(({ name }) => name);
  return { items: { fields, removed, sharding_key: ['id'] } };
}

const hold = `local module, name = require((...)), select(2, ...)
  local original = module[name]
  local latch = {is_held = true}
  rawset(_G, 'latch', latch)
  module[name] = function(...)
    module[name] = original
    latch.is_reached = true
    while latch.is_held do require('fiber').sleep(0.01) end
    return original(...)
  end`;

describe('a release to two shards', needs('Tarantool 3'), () => {
  const cluster = useShardedCluster({ spaces: declare(0), nodesPerShard: 3 });
  const release = () => launch(['release'], { CLUSTER_CONFIG: cluster().nodes.definition.path });
  let gateway: TestGateway;

  beforeAll(async () => {
    gateway = await startGateway(cluster().nodes, { RATE_LIMIT: '0' });
    const values = rounds
      .map(({ index }) => `code${index}: "AbC", note${index}: "secret${index}"`)
      .join(', ');
    for (const id of firstIds)
      await gateway.ask(`mutation { addItem(input: { id: ${id}, ${values} }) { bookmark } }`);
  });
  afterAll(() => gateway.stop());

  test.for(rounds)('is completed after the $victim is killed $stage', async (round) => {
    const { nodes } = cluster();
    const leader = await cluster().leaderOf(round.shard);
    await nodes.evaluate(leader, hold, round.module, round.name);
    await nodes.reconfigure((config) => {
      groupByShard(config);
      withSharding({ bucket_count: bucketCount, rebalancer_mode: 'off' })(config);
      withSettings({ spaces: declare(round.index + 1) })(config);
    });
    const stopped = new AbortController();
    const writing = repeatUntilAborted(stopped.signal, 50, async () => {
      await gateway.ask('mutation { addItem(input: {}) { bookmark } }');
    });

    let command = release();
    await waitFor('the stage is reached', () => nodes.evaluate(leader, 'return latch.is_reached'), patience);
    if (round.stage === 'between the shards')
      expect(await cluster().trySending(2, 'shard-b')).toContain('cannot move now');
    if (round.victim === 'leader') {
      await nodes.kill(leader);
      await cluster().leaderOf(round.shard);
      await nodes.restart(leader);
    } else {
      command.signal('SIGKILL');
      await command.exit();
      await nodes.evaluate(leader, 'latch.is_held = false');
      command = release();
    }
    expect(await command.exit(), command.output).toBe(0);
    stopped.abort();
    await writing;

    const codes = await gateway.ask(
      `{ items(filter: { code${round.index}: { isNull: false } }) { nodes { code: code${round.index} } } }`,
    );
    expect(codes).toEqual({ items: { nodes: firstIds.map(() => ({ code: 'abc' })) } });
    const isReleased = `local hash, erased = ...
      local has_value = box.space.items:pairs():any(function(row) return tostring(row):find(erased) end)
      return require('records.releases.active').hash == hash and not has_value`;
    const expected = [nodes.definition.declaration.hash, `secret${round.index}`];
    for (const node of cluster().shards.flatMap((shard) => nodesOf(nodes, shard)))
      await waitFor(`${node} has the release`, () => nodes.evaluate(node, isReleased, ...expected), patience);
  });

  test('buckets move afterward', async () => {
    await cluster().moveBucket(2, 'shard-b');
    expect(await cluster().ownerOf(2)).toBe('shard-b');
  });
});
