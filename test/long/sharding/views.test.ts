import { chmod } from 'node:fs/promises';
import { expect, test } from 'vitest';
import { bundledProgram } from '../../../tools/testkit/bundled-program.js';
import { findFreePorts } from '../../../tools/testkit/free-ports.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { Launched } from '../../support/processes/launched.js';
import { useShardedCluster, useShardedGateway } from '../../support/sharded-cluster.js';

/* What operators see of two shards. The tests are steps of one story. */

const metricsAddress = `127.0.0.1:${(await findFreePorts(1))[0]}`;
const cluster = useShardedCluster({
  spaces: { notes: { sharding_key: ['id'], fields: [{ name: 'id', type: 'unsigned' }] } },
});
const gateway = useShardedGateway(cluster, { METRICS_ADDRESS: metricsAddress });

async function run(...args: readonly string[]) {
  const command = new Launched([process.execPath, bundledProgram, ...args], {
    CLUSTER_CONFIG: cluster().nodes.definition.path,
  });
  const exit = await command.exit();
  return { exit, output: command.output };
}

const waitForLast = (events: readonly unknown[], expected: object) =>
  waitFor('the event arrives', () => {
    expect(events.at(-1)).toEqual(expected);
    return true;
  });

test('GraphQL has each shard, and finds the shard of a node', async () => {
  const fields = 'topologies { shard leader { name } buckets { total active target } }';
  const buckets = { total: 30, active: 15, target: 15 };
  const topologies = ['a', 'b'].map((each) => ({
    shard: `shard-${each}`,
    leader: { name: `${each}1` },
    buckets,
  }));
  await waitForLast(gateway().subscribe(`subscription { topologySnapshots { ${fields} } }`), { topologies });
  const b = { shard: 'shard-b' };
  expect(
    await gateway().ask(`{
      ${fields}
      first: topology { shard }
      topology(shard: "shard-b") { shard }
      leadershipHistory(shard: "shard-b", last: 1) { shard }
    }`),
  ).toEqual({ topologies, first: { shard: 'shard-a' }, topology: b, leadershipHistory: [b] });
  expect(await gateway().ask('mutation { b: transferLeadership(to: "b1") { shard } }')).toEqual({ b });
  await expect(gateway().ask('{ topology(shard: "c") { term } }')).rejects.toThrow('one of shard-a, shard-b');
});

test('subscriptions, metrics and topology show the progress of a move', async () => {
  const events = gateway().subscribe(
    'subscription { topologyChanged(shard: "shard-b") { buckets { active sending } } }',
  );
  await cluster().moveBucket(30, 'shard-a');
  const finish = await cluster().pauseMove(29, 'shard-a', 'sending');
  await waitForLast(events, { buckets: { active: 13, sending: 1 } });
  const metrics = await (await fetch(`http://${metricsAddress}/metrics`)).text();
  expect(metrics).toContain('employee_gateway_buckets{shard="shard-b",state="sending"} 1\n');
  expect(metrics).toContain('employee_gateway_buckets_to_move 2\n');
  const { output } = await run('topology');
  expect(output).toMatch(/^shard-a .*leader a1[^]*^shard-b .*leader b1/m);
  expect(output).toContain(`
   shard           active  target  sending  receiving  garbage
   shard-a (home)  16      15      0        1          0
   shard-b         13      15      1        0          0

2 of 30 buckets left to move`);
  await finish();
});

test('check finds a grant of vshard.storage.call, and no other error', async () => {
  await chmod(cluster().nodes.definition.path, 0o600);
  await cluster().evaluate(
    'shard-b',
    `box.schema.func.create('vshard.storage.call', {if_not_exists = true})
    box.schema.user.grant('gateway', 'execute', 'function', 'vshard.storage.call')`,
  );
  const { findings }: { findings: { level: string }[] } = JSON.parse((await run('check', '--json')).output);
  expect(findings.filter(({ level }) => level === 'error')).toMatchObject([
    { item: 'rights', shard: 'shard-b' },
    { item: 'vshard-rights', text: expect.stringContaining('vshard.storage on b1:') },
  ]);
});

test('topology fails if one shard is down, and names its buckets', async () => {
  await cluster().nodes.kill('b1');
  const { exit, output } = await run('topology', '--json');
  expect(JSON.parse(output)).toMatchObject({
    shards: [{ leader: 'a1' }, { leader: null }],
    buckets: { missing: '16-28', duplicated: '' },
  });
  expect(exit).toBe(1);
});
