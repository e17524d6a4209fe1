import { once } from 'node:events';
import { expect, test } from 'vitest';
import { systemClock } from '../../../src/base/clock.js';
import { OperatorError } from '../../../src/base/errors.js';
import { NodeSteps, type EvaluateOnNode } from '../../../src/admin/node-steps.js';
import { Release } from '../../../src/admin/release/release.js';
import { getFirstShard } from '../../../src/shards/shards.js';
import { NodeError, type NodeErrorCode } from '../../../src/tarantool/errors.js';
import { ChangingShards } from '../../support/fakes/changing-shards.js';
import { FakeReplicaSet } from '../../support/fakes/fake-replica-set.js';

const hash = 'new';
const announcement = { id: 'first', hash };
const encode = (value: unknown) => Buffer.from(JSON.stringify(value)).toString('hex');
const reply = (content: object) => `reply_${encode(content)}`;

/** The error of a call, as src/admin/cluster-connection.ts wraps it. */
function failedCall(code: NodeErrorCode): OperatorError {
  const cause = new NodeError(code, { outcome: 'unknown', node: 'instance001', message: code });
  return new OperatorError('Cannot call instance001', [code], { cause });
}

async function neverReply(signal: AbortSignal): Promise<string> {
  if (!signal.aborted) await once(signal, 'abort');
  throw failedCall('CONNECTION_LOST');
}

function setUp(evaluate: EvaluateOnNode) {
  const replicaSet = new FakeReplicaSet(systemClock);
  const declaration = { hash, ageSeconds: 0, ofGateways: [], release: null, needsOutline: false };
  for (const { name } of replicaSet.view.nodes) replicaSet.observeNode(name, {}, { declaration });
  const shards = new ChangingShards({ shard: replicaSet });
  const nodes = new NodeSteps(shards, { evaluate, signal: new AbortController().signal });
  return { replicaSet, nodes, shard: getFirstShard(shards) };
}

/** Fails the first call in the given way. */
function failOnce(fail: () => Promise<string>): EvaluateOnNode {
  let hasFailed = false;
  return async () => {
    if (hasFailed) return reply({ result: true });
    hasFailed = true;
    return fail();
  };
}

test.for([
  ['a lost connection that no poll has noticed', () => Promise.reject(failedCall('CONNECTION_LOST'))],
  ['a rollback', async () => reply({ refusal: 'A rollback is received', code: 'INTERRUPTED' })],
  [
    'a refusal of a follower, in any words',
    async () => reply({ refusal: 'Ask another node', code: 'NOT_LEADER' }),
  ],
  ['a reload in progress', async () => reply({ refusal: 'Busy', code: 'RELOADING' })],
  ['a refusal of a deposed leader of version 0.5', async () => reply({ refusal: 'Not the leader' })],
] as const)('a step is repeated after %s', async ([, fail]) => {
  const { nodes, shard } = setUp(failOnce(fail));
  expect(await nodes.runOnLeader(shard, 'release.announce', announcement)).toEqual({
    isRepeated: true,
    node: 'instance001',
    result: true,
  });
});

test.for([
  ['a wrong password', () => Promise.reject(failedCall('ACCESS_DENIED')), /ACCESS_DENIED/],
  [
    'a mistake that reads like a failover',
    async () => reply({ refusal: 'Not the leader', code: 'FAILED' }),
    /refuses: Not the leader/,
  ],
  ['a mistake on a node of version 0.5', async () => reply({ refusal: 'no such space' }), /no such space/],
  [
    'a code of a later version',
    async () => reply({ refusal: 'no such space', code: 'LATER' }),
    /no such space/,
  ],
  ['a result of another type', async () => reply({ result: 'yes' }), /Not a result of release.announce/],
  ['a mistake', async () => reply({ refusal: 'no such space', code: 'FAILED' }), /no such space/],
] as const)('a step is not repeated after %s', async ([, fail, message]) => {
  const { nodes, shard } = setUp(failOnce(fail));
  await expect(nodes.runOnLeader(shard, 'release.announce', announcement)).rejects.toThrow(message);
});

test('a step that stays interrupted fails with the last reason', async () => {
  const { nodes, shard } = setUp(async () =>
    reply({ refusal: 'Failed to write to disk', code: 'INTERRUPTED' }),
  );
  const impatient = nodes.withTimeout(0);
  await expect(impatient.runOnLeader(shard, 'release.announce', announcement)).rejects.toThrow(
    /Failed to write to disk/,
  );
  await expect(impatient.runWhileReachable('instance002', 'release.reload')).rejects.toThrow(
    /Failed to write/,
  );
});

test('a step moves to the next leader while the deposed one is reachable, and does not reply', async () => {
  const { nodes, shard, replicaSet } = setUp(async (node, _, signal) =>
    node === 'instance001' ? neverReply(signal) : reply({ result: true }),
  );
  const step = nodes.runOnLeader(shard, 'release.announce', announcement);
  replicaSet.elect('instance002');
  expect(await step).toEqual({ node: 'instance002', result: true, isRepeated: true });
});

const getPosition = (node: string) => ({ id: Number(node.at(-1)), lsn: 10 });

test('a release does not wait for the rows that only a deposed leader had', async () => {
  const progress = {
    hash,
    is_ensured: true,
    is_changing: false,
    stage: 2,
    remaining: [],
    problems: [],
    obstacles: [],
  };
  const caughtUp: string[] = [];
  const { nodes, replicaSet } = setUp(async (node, expression) => {
    if (expression.includes('release.reload')) return reply({ result: hash });
    if (expression.includes('release.progress'))
      return reply({ result: { ...progress, position: getPosition(node) } });
    if (expression.includes(encode(getPosition('instance002')))) {
      caughtUp.push(node);
      return reply({ result: null });
    }
    if (replicaSet.view.leader === 'instance001') replicaSet.elect('instance002');
    return reply({ refusal: 'replication takes more than 20 s', code: 'INTERRUPTED' });
  });
  const plan = {
    steps: [],
    obstacles: [],
    warnings: [],
    layouts: [],
    currentSpaces: [],
    spacesWithFirstRule: [],
    widenings: [],
    grantChanges: [],
    derivedChanges: [],
  };
  const timeouts = { absenceMs: 60_000, agreementMs: 60_000, replicationMs: 60_000 };
  await new Release({ nodes, hash, plan, timeouts }).begin();
  expect(caughtUp).toEqual(['instance001', 'instance002', 'instance003']);
});
