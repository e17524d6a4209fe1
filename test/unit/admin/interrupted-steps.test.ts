import { once } from 'node:events';
import { afterEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { BackupLease, LostLeaseError } from '../../../src/admin/backup/backup-lease.js';
import { systemClock } from '../../../src/base/clock.js';
import { OperatorError } from '../../../src/base/errors.js';
import { NodeSteps, type EvaluateOnNode } from '../../../src/admin/node-steps.js';
import { reloadNodes } from '../../../src/admin/nodes/reload.js';
import { reportPlanProgress } from '../../../src/admin/release/leader-progress.js';
import { Release } from '../../../src/admin/release/release.js';
import { getFirstShard } from '../../../src/shards/shards.js';
import { NodeError, type NodeErrorCode } from '../../../src/tarantool/errors.js';
import { compileSettings } from '../../support/compiled.js';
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
  ['an exceeded fiber slice', async () => reply({ refusal: 'fiber slice is exceeded', code: 'FAILED' })],
  ['an exceeded fiber slice outside of the step', () => Promise.resolve('- error: fiber slice is exceeded')],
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

test('a leader that keeps exceeding its fiber slice is named as busy', async () => {
  const { nodes, shard } = setUp(async () => reply({ refusal: 'fiber slice is exceeded', code: 'FAILED' }));
  await expect(nodes.withTimeout(0).runOnLeader(shard, 'release.announce', announcement)).rejects.toThrow(
    /^instance001 is too busy for this command.*fiber slice is exceeded/s,
  );
});

test('a step that stays interrupted fails with the last reason', async () => {
  const { nodes, shard } = setUp(async () =>
    reply({ refusal: 'Failed to write to disk', code: 'INTERRUPTED' }),
  );
  const impatient = nodes.withTimeout(0);
  await expect(impatient.runOnLeader(shard, 'release.announce', announcement)).rejects.toThrow(
    /Failed to write to disk/,
  );
  await expect(reloadNodes(nodes, 0)).rejects.toThrow('instance002 does not read its file');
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

const declaration = compileSettings({ spaces: { notes: { fields: [{ name: 'id', type: 'unsigned' }] } } });
const progress = {
  variant: declaration.summary.variant,
  is_ensured: true,
  is_changing: false,
  stage: 2,
  remaining: [],
  problems: [],
  obstacles: [],
};
const plan = {
  declaration,
  steps: [],
  obstacles: [],
  warnings: [],
  layouts: [],
  currentSpaces: [],
  spacesWithFirstRule: [],
  addedConstraints: [],
  widenings: [],
  grantChanges: [],
  derivedChanges: [],
  retypedFields: [],
};
const timeouts = { agreementMs: 60_000, replicationMs: 60_000 };
const beforeStoring = async () => {};

test('a release does not wait for the rows that only a deposed leader had', async () => {
  const caughtUp: string[] = [];
  const { nodes, replicaSet } = setUp(async (node, expression) => {
    if (expression.includes('release.store')) return reply({ result: true });
    if (expression.includes('release.progress'))
      return reply({ result: { ...progress, position: getPosition(node) } });
    if (expression.includes(encode(getPosition('instance002')))) {
      caughtUp.push(node);
      return reply({ result: null });
    }
    if (replicaSet.view.leader === 'instance001') replicaSet.elect('instance002');
    return reply({ refusal: 'replication takes more than 20 s', code: 'INTERRUPTED' });
  });
  await new Release({ nodes, beforeStoring, plan, timeouts }).begin();
  expect(caughtUp).toEqual(['instance001', 'instance002', 'instance003']);
});

test('a release ends when another one has replaced its declaration', async () => {
  const { nodes } = setUp(async (node, expression) => {
    const other = { ...progress, variant: 'another', position: getPosition(node) };
    return reply({ result: expression.includes('release.store') ? true : other });
  });
  await expect(new Release({ nodes, beforeStoring, plan, timeouts }).begin()).rejects.toThrow(
    'Another release has replaced this one',
  );
});

afterEach(() => void vi.useRealTimers());

/** Simulates the clock, and lets each pause between two attempts take `pauseMs` on that clock. */
function simulatePauses(nodes: NodeSteps, pauseMs: number): void {
  vi.useFakeTimers();
  nodes.pause = async () => void vi.advanceTimersByTime(pauseMs);
}

function beginLongRelease(
  { rowsPerMinute = 1_000, minutesPerTerm = Infinity },
  onProgress?: (text: string) => void,
) {
  let minutes = 0;
  const { nodes, replicaSet } = setUp(async (node, expression) => {
    if (expression.includes('release.store')) return reply({ result: true });
    if (!expression.includes('release.progress')) return reply({ result: null });
    minutes += 1;
    if (minutes % minutesPerTerm === 0) replicaSet.elect(node);
    const work = { is_ensured: minutes > 180, processed_rows: minutes * rowsPerMinute };
    return reply({ result: { ...progress, ...work, position: getPosition(node) } });
  });
  simulatePauses(nodes, 60_000);
  return new Release({ nodes, beforeStoring, plan, timeouts }).begin(onProgress);
}

describe('a stage of a release that takes three hours', () => {
  test('completes and shows its rows', async () => {
    const shown: string[] = [];
    await beginLongRelease({}, (text) => shown.push(text));
    expect(shown.at(-1)).toBe('179,000 rows processed');
  });

  test.for([
    ['processes no row', { rowsPerMinute: 0 }],
    ['starts over with each election', { minutesPerTerm: 10 }],
  ] as const)('fails if it %s', async ([, work]) => {
    await expect(beginLongRelease(work)).rejects.toThrow('after 3600 s without progress');
  });
});

test.for([
  { isTotal: false, outcome: 'done' },
  { isTotal: true, outcome: 'have not reached' },
])('a release with a slow follower whose data grows: %o', async ({ isTotal, outcome }) => {
  let used = 0;
  const { nodes, replicaSet } = setUp(async (node, expression) => {
    if (expression.includes('release.store')) return reply({ result: true });
    if (expression.includes('release.progress'))
      return reply({ result: { ...progress, position: getPosition(node) } });
    if (node !== 'instance002' || used === 10) return reply({ result: null });
    used += 1;
    replicaSet.observeNode(node, {}, { memory: { used, limit: 100 } });
    throw failedCall('TIMEOUT');
  });
  simulatePauses(nodes, 30_000);
  const release = new Release({ nodes, beforeStoring, plan, timeouts: { ...timeouts, isTotal } });
  expect(await release.begin().then(() => 'done', String)).toContain(outcome);
});

const chunk = (text: string) => reply({ result: Buffer.from(text).toString('base64url') });

/** Reads a file of two chunks. The leader becomes unreachable between them, and `readSecond` replies for the second. */
async function readFile(readSecond: (signal: AbortSignal) => Promise<string>): Promise<string> {
  const { nodes, shard, replicaSet } = setUp(async (node, expression, signal) => {
    const isReadAt = (offset: number) => expression.includes(encode({ id: 'id', name: 'file', offset }));
    if (isReadAt(0)) return chunk('a');
    if (isReadAt(2)) return chunk('');
    if (!isReadAt(1)) return reply({ result: true });
    replicaSet.observeNode(node, { reach: 'unreachable' });
    return readSecond(signal);
  });
  simulatePauses(nodes, 1_000);
  const lease = await BackupLease.acquire(nodes, shard, 'id');
  onTestFinished(() => lease.end());

  let content = '';
  for await (const bytes of lease.readFile('file')) content += bytes.toString();
  return content;
}

const replyAfter = (silenceMs: number) => async (signal: AbortSignal) => {
  await vi.advanceTimersByTimeAsync(silenceMs);
  return signal.aborted ? neverReply(signal) : chunk('b');
};

describe('a backup', () => {
  test('continues after the leader was silent for some seconds', async () => {
    expect(await readFile(replyAfter(8_000))).toBe('ab');
  });

  test('continues at the same offset after a lost connection', async () => {
    const readSecond = vi.fn(async () => chunk('b')).mockRejectedValueOnce(failedCall('CONNECTION_LOST'));
    expect(await readFile(readSecond)).toBe('ab');
  });

  test.for([
    ['stays silent', replyAfter(12_000)],
    ['stays down', () => Promise.reject(failedCall('NOT_CONNECTED'))],
    ['loads its data after a restart', () => Promise.reject(failedCall('NOT_READY'))],
    ['has lost the lease', async () => reply({ result: null })],
  ] as const)('starts over if the leader %s', async ([, readSecond]) => {
    await expect(readFile(readSecond)).rejects.toThrow(LostLeaseError);
  });
});

test('a long plan reports the rows that the leader has read since its first poll, until the plan ends', async () => {
  const counts = [500, 12_500];
  const idle = {
    hash,
    is_ensured: true,
    is_changing: false,
    stage: 3,
    remaining: [],
    problems: [],
    obstacles: [],
  };
  const { nodes } = setUp(async () =>
    reply({ result: { ...idle, position: { id: 1, lsn: 1 }, processed_rows: counts.shift() } }),
  );
  let onProgress!: (text: string) => void;
  const planning = new Promise<string>((resolve) => {
    onProgress = resolve;
  });
  expect(await reportPlanProgress(planning, { nodes, onProgress })).toBe('12,000 rows read');
});
