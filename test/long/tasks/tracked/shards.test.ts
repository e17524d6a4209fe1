import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest';
import { hashToBucket } from '../../../../src/shards/hash.js';
import { writeOperations } from '../../../../tools/testkit/private-config.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { startWithTokens, type Caller, type GatewayWithTokens } from '../../../support/callers.js';
import { bucketCount, useShardedCluster } from '../../../support/sharded-cluster.js';
import { createGate, TaskProbe } from '../../../support/task-probe.js';
import { cancel, messages, operations, readStatus, spaces, start, waitForStatus } from './chat.js';

/* The tasks are on shard-a. Each fourth message is pinned. */

const cluster = useShardedCluster({
  spaces: { ...spaces, messages: { ...messages, read: undefined, sharding_key: ['id'] } },
  nodesPerShard: 3,
});
let probe = TaskProbe.install();
let gateway: GatewayWithTokens;
let ann: Caller;

async function openGateway(): Promise<void> {
  gateway = await startWithTokens(cluster().nodes, { STOP_TIMEOUT_MS: '100' });
  ann = await gateway.as({ sub: 'ann' });
}

async function addMessages(count: number): Promise<void> {
  const rows = Array.from({ length: count }, (_, index) => ({
    id: index + 1,
    channelId: 1,
    isPinned: index % 4 === 0,
  }));
  const upsert = 'mutation ($input: UpsertMessageInput!) { upsertMessage(input: $input) { bookmark } }';
  for (const input of rows) expect((await ann.post(upsert, { input })).errors).toBeUndefined();
}

async function countMessages(): Promise<number> {
  const { data } = await ann.post<{ messages: { totalCount: number } }>('{ messages { totalCount } }');
  return data?.messages.totalCount ?? NaN;
}

/** Lets shard-b apply a batch, of which shard-a then does not learn. Resolves to the id, and to a function that ends the fault. */
async function startUnconfirmed(): Promise<{ id: string; repair: () => Promise<unknown> }> {
  await cluster().evaluate(
    'shard-a',
    `rawset(_G, 'refuse', function(old, task)
      local forwarded = task and task.forwarded
      if forwarded ~= nil and task.payload.each.progress.version == forwarded.progress.version then error('refused by the test') end
    end)
    box.space['records.tasks']:on_replace(refuse)`,
  );
  const id = await start(ann);
  const isApplied = `return box.space['records.tasks'].index.queue:count({'', 'applied'}) > 0`;
  await waitFor('a batch is applied on shard-b', () => cluster().evaluate('shard-b', isApplied));
  return {
    id,
    repair: () => cluster().evaluate('shard-a', `box.space['records.tasks']:on_replace(nil, refuse)`),
  };
}

beforeAll(async () => {
  await writeOperations(cluster().nodes.definition.path, operations);
  await openGateway();
  for (const shard of cluster().shards)
    await waitFor('the queue exists', () =>
      cluster().evaluate(shard, `return require('records.tasks.storage').tasks() ~= nil`),
    );
});
afterAll(() => gateway?.stop());
beforeEach(() => {
  probe = TaskProbe.install();
});

test('a canceled task counts the batch that another shard has just applied', async () => {
  await addMessages(60);
  const { id, repair } = await startUnconfirmed();
  const status = await cancel(ann, id);
  await repair();
  expect(status).toMatchObject({ state: 'CANCELED', total: 60, done: 60 - (await countMessages()) });
  expect(status?.failed).toBeGreaterThan(0);
});

test('the next gateway counts the refused rows of a batch that another shard has applied', async () => {
  await addMessages(60);
  const { id, repair } = await startUnconfirmed();
  await gateway.stop();
  await repair();
  await openGateway();
  expect(await waitForStatus(ann, id, { state: 'FINISHED' })).toMatchObject({
    total: 60,
    done: 45,
    failed: 15,
  });
});

test('the counts are exact after a failover, and move with their bucket', async () => {
  await addMessages(300);
  const gate = createGate();
  onTestFinished(gate.resolve);
  probe.behave = ({ input }) => input['id'] === 201 && gate.promise;
  const bucket = 7;
  const keys = Array.from({ length: 1_000 }, (_, index) => `key-${index}`);
  const key = keys.find((candidate) => hashToBucket(candidate, bucketCount) === bucket);
  const id = await start(ann, `removeFromAnyShard(filter: {}, idempotencyKey: "${key}")`);
  await probe.waitForCalls('remove', 201);

  const leader = await cluster().leaderOf('shard-a');
  await cluster().nodes.kill(leader);
  gate.resolve();
  const finished = { state: 'FINISHED', total: 300, done: 225, failed: 75 };
  expect(await waitForStatus(ann, id, { state: 'FINISHED' })).toEqual(finished);
  expect(await countMessages()).toBe(75);

  await cluster().nodes.restart(leader);
  await cluster().moveBucket(bucket, 'shard-b');
  expect(await readStatus(ann, id)).toEqual(finished);
});
