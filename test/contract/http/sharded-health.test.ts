import { fastify } from 'fastify';
import { expect, test } from 'vitest';
import { systemClock } from '../../../src/base/clock.js';
import { addHealthRoutes } from '../../../src/http/health.js';
import { addWriteStatusRoute } from '../../../src/http/write-status-route.js';
import { FakeReplicaSet } from '../../support/fakes/fake-replica-set.js';

const requestTimeoutMs = 60_000;

function shardWith(name: string, active: number) {
  const replicaSet = new FakeReplicaSet(systemClock);
  const idle = { sending: 0, receiving: 0, garbage: 0, preparing: null };
  replicaSet.observeNode(
    'instance001',
    {},
    { buckets: { ...idle, readable: '', count: 30, target: 15, active } },
  );
  return { name, replicaSet };
}

type FakeShard = ReturnType<typeof shardWith>;

function dead(shard: FakeShard): FakeShard {
  shard.replicaSet.observe({ state: 'no-quorum', leader: null });
  shard.replicaSet.cutOffSince = systemClock.now() - requestTimeoutMs;
  return shard;
}

async function probe(path: string, all: readonly FakeShard[]) {
  const app = fastify();
  const shards = { bucketCount: 30, all, onChange: () => () => {} };
  addHealthRoutes(app, {
    shards,
    clock: systemClock,
    requestTimeoutMs,
    isStopping: () => false,
    isOutdated: () => false,
    seesCluster: async () => true,
  });
  addWriteStatusRoute(app, { shards, isOutdated: () => false });
  const response = await app.inject(path);
  await app.close();
  return response;
}

test.each([
  ['every shard has a leader', 200, 200, [shardWith('a', 14), shardWith('b', 15)]],
  ['a shard without buckets is down', 200, 200, [dead(shardWith('a', 0)), shardWith('b', 30)]],
  ['a shard with buckets is down', 503, 200, [dead(shardWith('a', 15)), shardWith('b', 15)]],
  ['all shards are down', 503, 503, [dead(shardWith('a', 15)), dead(shardWith('b', 15))]],
])('when %s, /readyz is %d and /readyz/accepting %d', async (_, ready, accepting, all) => {
  expect((await probe('/readyz', all)).statusCode).toBe(ready);
  expect((await probe('/readyz/accepting', all)).statusCode).toBe(accepting);
});

test('/readyz has the state of each shard', async () => {
  expect((await probe('/readyz', [shardWith('a', 15), dead(shardWith('b', 15))])).json()).toEqual({
    status: 'no-quorum',
    shards: [
      { name: 'a', state: 'led', leader: 'instance001', term: 1 },
      { name: 'b', state: 'no-quorum', term: 1 },
    ],
  });
});

test.each([
  ['all', [shardWith('a', 15), shardWith('b', 15)]],
  ['all', [dead(shardWith('a', 0)), shardWith('b', 30)]],
  ['some', [dead(shardWith('a', 15)), shardWith('b', 15)]],
  ['none', [dead(shardWith('a', 30)), shardWith('b', 0)]],
])('the pages learn that %s rows are writable, and nothing else', async (writable, all) => {
  const response = await probe('/write-status.json', all);
  expect([response.statusCode, response.json()]).toEqual([200, { writable }]);
});
