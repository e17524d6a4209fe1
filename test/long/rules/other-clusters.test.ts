import { expect, onTestFinished, test } from 'vitest';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { startWithTokens, type Caller } from '../../support/callers.js';
import { TestCluster, withSettings } from '../../support/cluster.js';
import { ShardedCluster } from '../../support/sharded-cluster.js';

/* Rules by row through a failover, and with shards. */

const id = { name: 'id', type: 'unsigned' };
const tenant = { name: 'tenant', type: 'string' };
const notes = {
  read: { tenant: { claim: 'tenant' } },
  write: true,
  fields: [id, { ...tenant, default: { claim: 'tenant' } }],
};

async function serve(cluster: TestCluster, environment: Record<string, string> = {}) {
  const gateway = await startWithTokens(cluster, environment);
  onTestFinished(() => gateway.stop());
  return gateway;
}

/** Resolves to the function that waits for a number of events. */
async function follow(caller: Caller) {
  const after = await waitFor('changes are recorded', async () => {
    const { data } = await caller.post<{ notes?: { changesCursor: string } }>('{ notes { changesCursor } }');
    return data?.notes?.changesCursor ?? null;
  });
  const subscription = caller.subscribe(`subscription { noteChanged(after: "${after}") { kind id } }`);
  onTestFinished(() => subscription.stop());
  const { events } = subscription;
  return (count: number) => waitFor(`${count} events arrive`, () => (events.length >= count ? events : null));
}

const add = (key: number) =>
  `mutation { addNote(input: { id: ${key}, idempotencyKey: "note-${key}" }) { note { tenant } } }`;
const added = (key: number) => ({ kind: 'ADDED', id: String(key) });

test('a new leader repeats a result only for its subject, and subscriptions keep their rule', async () => {
  const cluster = await TestCluster.start({ adjust: withSettings({ spaces: { notes } }) });
  onTestFinished(() => cluster.stop());
  const gateway = await serve(cluster);
  const ann = await gateway.as({ sub: 'ann', tenant: 'acme' });
  const bob = await gateway.as({ sub: 'bob', tenant: 'bolt' });
  const events = await follow(ann);
  const first = await ann.post(add(1));
  await cluster.kill(await cluster.waitForLeader(), 'SIGKILL');

  expect(first).toEqual({ data: { addNote: { note: { tenant: 'acme' } } } });
  expect(await (await gateway.as({ sub: 'ann', tenant: 'acme' })).post(add(1))).toEqual(first);
  const inOtherTenant = await gateway.as({ sub: 'ann', tenant: 'other' });
  expect(await inOtherTenant.codesOf(add(1))).toEqual(['IDEMPOTENCY_KEY_REUSED']);
  expect(await bob.codesOf(add(1))).toEqual(['IDEMPOTENCY_KEY_REUSED']);
  expect([await bob.codesOf(add(2)), await ann.codesOf(add(3))]).toEqual([[], []]);
  expect(await events(2)).toEqual([added(1), added(3)]);
});

test('with shards, a subscription has the rows of its tenant, also after a bucket has moved', async () => {
  const cluster = await ShardedCluster.prepare({ spaces: { notes: { ...notes, sharding_key: ['id'] } } });
  onTestFinished(() => cluster.nodes.stop());
  await cluster.start();
  const gateway = await serve(cluster.nodes);
  const [acme, bolt] = await Promise.all([gateway.as({ tenant: 'acme' }), gateway.as({ tenant: 'bolt' })]);
  const events = await follow(acme);
  for (const key of [2, 32, 20]) await bolt.post(add(key));
  for (const key of [62, 50]) await acme.post(add(key));
  const owner = await cluster.ownerOf(3);
  await cluster.moveBucket(3, cluster.shards.find((shard) => shard !== owner) ?? '');
  await bolt.post('mutation { removeNote(input: { id: 2 }) { bookmark } }');
  await acme.post('mutation { removeNote(input: { id: 62 }) { bookmark } }');
  expect(new Set(await events(3))).toEqual(new Set([added(62), added(50), { kind: 'REMOVED', id: '62' }]));
  expect(await bolt.post('{ notes { totalCount } }')).toEqual({ data: { notes: { totalCount: 2 } } });
});

const addTo = (teamId: number, key: number) =>
  `mutation { addNote(input: { id: ${key}, teamId: ${teamId} }) { bookmark } }`;

test('a rule with a relation to another shard holds after a bucket has moved, and has no subscription', async () => {
  const teams = {
    fields: [id, tenant],
    rows: [
      [1, 'acme'],
      [2, 'bolt'],
    ],
  };
  const team = { name: 'team_id', type: 'unsigned', references: 'teams' };
  const ruled = {
    sharding_key: ['id'],
    read: { team: { tenant: { claim: 'tenant' } } },
    write: true,
    fields: [id, team],
  };
  const cluster = await ShardedCluster.prepare({ spaces: { teams, notes: ruled } });
  onTestFinished(() => cluster.nodes.stop());
  await cluster.start();
  const gateway = await serve(cluster.nodes);
  const [acme, bolt] = await Promise.all([gateway.as({ tenant: 'acme' }), gateway.as({ tenant: 'bolt' })]);
  expect([await acme.codesOf(addTo(1, 2)), await bolt.codesOf(addTo(2, 32))]).toEqual([[], []]);
  const owner = await cluster.ownerOf(3);
  await cluster.moveBucket(3, cluster.shards.find((shard) => shard !== owner) ?? '');

  expect(await acme.codesOf(addTo(2, 62))).toEqual(['NOTE_FORBIDDEN']);
  expect(await acme.post('{ notes { nodes { id } } }')).toEqual({
    data: { notes: { nodes: [{ id: '2' }] } },
  });
  expect(await acme.codesOf('{ note(id: 2, read: { consistency: LINEARIZABLE }) { id } }')).toEqual([
    'BAD_USER_INPUT',
  ]);
  const subscription = acme.subscribe('subscription { noteChanged { id } }');
  onTestFinished(() => subscription.stop());
  expect(await waitFor('the subscription has ended', () => subscription.events[0] ?? null)).toBe(
    'NOT_AVAILABLE',
  );
});
