import { afterEach, assert, beforeEach, expect, test, vi } from 'vitest';
import { allowAll } from '../../../src/auth/identity.js';
import { systemClock } from '../../../src/base/clock.js';
import { executePrepared } from '../../../src/graphql/execute-prepared.js';
import { defaultLimits } from '../../../src/graphql/limits/limits.js';
import { Pipeline } from '../../../src/graphql/pipeline.js';
import { createLog } from '../../../src/observability/log.js';
import { NodeError } from '../../../src/tarantool/errors.js';
import { unsharded } from '../../support/fakes/fake-replica-set.js';
import { spaces } from '../../support/spaces.js';
import { FakeCluster } from '../replicaset/fake-cluster.js';
import { followerOf, leaderOf } from '../replicaset/notation.js';

let cluster: FakeCluster;
let pipeline: Pipeline;
let lines: Record<string, unknown>[];

beforeEach(async () => {
  vi.useFakeTimers();
  lines = [];
  cluster = new FakeCluster();
  await cluster.start(leaderOf('a', 5), followerOf('a', 'b', { term: 5 }));
  vi.setSystemTime(0);
  pipeline = new Pipeline({
    spaces,
    shards: unsharded(cluster.replicaSet),
    clock: systemClock,
    logger: createLog({ logLevel: 'info' }, { write: (line) => lines.push(JSON.parse(line)) }),
    requestTimeoutMs: 500,
    authenticator: allowAll,
    introspection: true,
    limits: defaultLimits,
    rateLimiter: null,
    trustedDocuments: null,
  });
});

afterEach(async () => {
  await cluster.replicaSet.stop();
  vi.useRealTimers();
});

/** Resolves to the idempotency key in the client's error. */
async function sendUnconfirmed(query: string): Promise<unknown> {
  const context = pipeline.createContext({
    transport: 'http',
    byGet: false,
    requestId: 'request-7',
    idempotencyKey: null,
    signal: new AbortController().signal,
    identity: await allowAll.identify({ authorization: null, address: '127.0.0.1' }),
  });
  const prepared = pipeline.prepare({ query }, context);
  assert('document' in prepared);
  const { errors } = pipeline.formatResult(await executePrepared(prepared), context);
  expect(errors).toMatchObject([{ extensions: { code: 'OUTCOME_UNKNOWN' } }]);
  return errors?.[0]?.extensions?.['idempotencyKey'];
}

const rise = 'mutation { updateEmployee(input: {id: 1, salary: 987654}) { __typename } }';
const at = (ms: number): string => new Date(ms).toISOString();

test('the log of an unknown outcome says for each attempt which node failed, how, and when', async () => {
  const key = sendUnconfirmed(rise);
  await vi.advanceTimersByTimeAsync(100);
  cluster.kill('a');
  await cluster.say(leaderOf('b', 6), followerOf('b', 'c', { term: 6 }));
  for (let count = 0; count < 2; count++) {
    cluster.node('b').calls[0]?.fail('TRY_AGAIN');
    await vi.advanceTimersByTimeAsync(50);
  }
  await vi.advanceTimersByTimeAsync(500);
  expect(lines).toMatchObject([
    {
      msg: 'Outcome unknown',
      requestId: 'request-7',
      idempotencyKey: await key,
      path: ['updateEmployee'],
      attempts: [
        { node: 'a', code: 'CONNECTION_LOST', outcome: 'unknown', sentAt: at(0), failedAt: at(100) },
        { node: 'b', code: 'TRY_AGAIN', outcome: 'not-applied', count: 2, failedAt: at(160) },
        { node: 'b', code: 'TIMEOUT', outcome: 'unknown', count: 1, failedAt: at(500) },
      ],
      reason: 'No reply within 500 ms (term 6, last leader b)',
    },
  ]);
});

test('each of many unknown outcomes is logged, without the rows that a node quotes', async () => {
  const message = 'Duplicate key with new tuple - [1, 987654]';
  const error = new NodeError('NODE_FAILURE', { outcome: 'unknown', node: 'a', message });
  vi.spyOn(cluster.node('a'), 'call').mockRejectedValue(error);
  const keys = Promise.all(Array.from({ length: 50 }, () => sendUnconfirmed(rise)));
  await vi.advanceTimersByTimeAsync(500);
  expect(new Set(lines.map((line) => line['idempotencyKey']))).toEqual(new Set(await keys));
  const cut = 'Duplicate key with new tuple - [...]';
  expect(lines[49]).toMatchObject({ attempts: [{ message: cut, count: 5 }], reason: cut });
});

test('the log of an unconfirmed transfer says how the call to the leader ended', async () => {
  const sent = sendUnconfirmed('mutation { transferLeadership(to: "b") { __typename } }');
  await vi.advanceTimersByTimeAsync(100);
  cluster.kill('a');
  await vi.advanceTimersByTimeAsync(500);
  await sent;
  const reason = `a failed with CONNECTION_LOST (a: CONNECTION_LOST) at ${at(100)}`;
  expect(lines).toMatchObject([{ msg: 'Outcome unknown', requestId: 'request-7', to: 'b', reason }]);
});
