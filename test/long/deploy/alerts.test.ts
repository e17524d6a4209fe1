import { afterAll, afterEach, beforeAll, beforeEach, expect, test } from 'vitest';
import { bundledProgram } from '../../../tools/testkit/bundled-program.js';
import { findFreePorts } from '../../../tools/testkit/free-ports.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { useCluster } from '../../support/cluster.js';
import { type Alert, expectAlerts, type Samples, scrape } from '../../support/hosts/prometheus.js';
import { GatewayProcess } from '../../support/processes/gateway-process.js';
import { Launched } from '../../support/processes/launched.js';
import { waitForLinks } from '../../support/replication.js';

/* The rules of deploy/prometheus, evaluated by promtool on the metrics of a real cluster. */

const cluster = useCluster({ links: 'proxied' });
let gateway: GatewayProcess;
let metricsAddress = '';
let [leader, follower, other] = ['', '', ''];
let healthy: Samples;

beforeAll(async () => {
  metricsAddress = `127.0.0.1:${(await findFreePorts(1))[0]}`;
  gateway = await GatewayProcess.start(cluster().gatewayDefinition.path, { METRICS_ADDRESS: metricsAddress });
});
beforeEach(async () => {
  await waitForLinks(cluster());
  leader = await cluster().waitForLeader();
  [follower = '', other = ''] = cluster().names.filter((name) => name !== leader);
  healthy = await scrapeWhen({ nodes: 3, links: 6 });
});
afterEach(async () => {
  const { names, running, links } = cluster();
  links.healAll();
  for (const name of running) cluster().thaw(name);
  await cluster().restart(...names.filter((name) => !running.includes(name)));
});
afterAll(() => gateway.end('SIGKILL'));

/** The gateway's own metrics, once they show a leader, and this many reachable nodes and working links. */
function scrapeWhen({ nodes, links }: { nodes: number; links: number }): Promise<Samples> {
  const probe = async () => {
    const samples = await scrape(metricsAddress);
    const count = (name: string) =>
      Object.entries(samples).filter(([key, value]) => key.startsWith(`${name}{`) && value === 1).length;
    expect(['node_is_leader', 'node_reachable', 'replication_up'].map(count)).toEqual([1, nodes, links]);
    return samples;
  };
  return waitFor('the metrics show the state', probe, { timeoutMs: 30_000 });
}

/** The nodes that errors of `check` are about. */
async function blamedByCheck(): Promise<readonly string[]> {
  const check = new Launched([process.execPath, bundledProgram, 'check'], {
    CLUSTER_CONFIG: cluster().gatewayDefinition.path,
  });
  await check.exit();
  return [...new Set(check.output.match(/(?<=^error +\S+ +)instance\d+/gm))];
}

test('a healthy cluster has no alert', () => expectAlerts([healthy], []));

test.each([
  ['kill', 'follower'],
  ['freeze', 'follower'],
  ['kill', 'leader'],
] as const)('after a %s of a %s, only that node is reported', async (fault, role) => {
  const node = { leader, follower }[role];
  await cluster()[fault](node);
  await expectAlerts([await scrapeWhen({ nodes: 2, links: 2 })], [{ alertname: 'NodeUnreachable', node }]);
  expect(await blamedByCheck()).toEqual([node]);
});

test('a follower that is cut off from its peers is reported, and they are not', async () => {
  await Promise.all([leader, other].map((peer) => cluster().links.partition(follower, peer)));
  await expectAlerts(
    [await scrapeWhen({ nodes: 3, links: 2 })],
    [{ alertname: 'ReplicationStopped', node: follower, peer: leader }],
  );
  expect(await blamedByCheck()).toEqual([follower]);
});

test('a partition between followers is reported as a fault of the links', async () => {
  await cluster().links.partition(follower, other);
  await expectAlerts(
    [await scrapeWhen({ nodes: 3, links: 4 })],
    [
      { alertname: 'ReplicationLinkDown', node: follower, peer: other },
      { alertname: 'ReplicationLinkDown', node: other, peer: follower },
    ],
  );
});

test('a node that only one gateway cannot reach is reported as a fault of that gateway', async () => {
  await cluster().links.partition('gateway', follower);
  await expectAlerts(
    [healthy, await scrapeWhen({ nodes: 2, links: 4 })],
    [{ alertname: 'GatewayCannotReachNode', node: follower }],
  );
});

test('a gateway that reconnects to the same leader counts no failover', async () => {
  // From all nodes, or the gateway would take a detour.
  await Promise.all(cluster().names.map((name) => cluster().links.partition('gateway', name)));
  await waitFor(
    'the leader is lost',
    async () => (await scrape(metricsAddress))[`node_is_leader{node="${leader}"}`] === 0,
  );
  cluster().links.healAll();
  const after = await scrapeWhen({ nodes: 3, links: 6 });
  const increase = (name: string) => Number(after[name]) - Number(healthy[name]);
  // A busy machine can cause an election.
  expect(increase('failovers_total')).toBeLessThanOrEqual(increase('term'));
});

test('a lag is reported, unless the clock of the leader explains it', async () => {
  const lagging = { ...healthy, [`replication_lag_seconds{node="${follower}",peer="${leader}"}`]: 60 };
  await expectAlerts([lagging], [{ alertname: 'ReplicationLags', node: follower, peer: leader }]);
  const skewed = { ...lagging, [`node_clock_skew_seconds{node="${leader}"}`]: -60 };
  await expectAlerts([skewed], [{ alertname: 'ClockSkew', node: leader }]);
});

test('a fiber that has failed is reported', () => {
  const series = `node_fiber_failures_total{node="${follower}"}`;
  expect(healthy[series]).toBe(0);
  return expectAlerts(
    [{ ...healthy, [series]: '0x4 1x5' }],
    [{ alertname: 'NodeFiberFailed', node: follower }],
  );
});

test('a large disk that fills fast is reported, but not logs that grow and are removed', async () => {
  const series = `node_disk_free_bytes{node="${follower}"}`;
  await expectAlerts(
    [{ ...healthy, [series]: '100e9-6e9x10' }],
    [{ alertname: 'NodeDiskLow', node: follower }],
  );
  await expectAlerts([{ ...healthy, [series]: '2e9-1e8x4 2e9-1e8x5' }], []);
});

test('declarations that differ for more than 5 minutes are reported', async () => {
  const alerts = [{ alertname: 'DeclarationsDiffer' }];
  expect(Object.keys(healthy).join()).toMatch(/node_info{node="\w+",version="[\d.]+",declaration="\w{12}"}/);
  const ofOtherShard = 'node_info{shard="b",node="b1",declaration="other"}';
  await expectAlerts([{ ...healthy, [ofOtherShard]: 1 }], alerts);
  await expectAlerts([{ ...healthy, 'node_info{node="older"}': 1 }], alerts);
  await expectAlerts([healthy, { ...healthy, other_declarations: 1 }], alerts);
  await expectAlerts([{ ...healthy, other_declarations: 1, release_preparing: 1 }], []);
  await expectAlerts([{ ...healthy, [ofOtherShard]: '_x7 1x3', other_declarations: '0x6 1x3' }], []);
});

const twoShards: Samples = {
  'node_is_leader{shard="a",node="a1"}': 1,
  'node_is_leader{shard="b",node="b1"}': 1,
  'buckets{shard="b",state="active"}': 15,
};

test.each<[string, Samples, Alert[]]>([
  ['a healthy cluster', {}, []],
  [
    'one without a leader',
    { 'node_is_leader{shard="b",node="b1"}': 0, buckets_missing: 15 },
    [{ alertname: 'NoLeader', shard: 'b' }],
  ],
  ['missing buckets', { buckets_missing: 2 }, [{ alertname: 'BucketsMissing' }]],
  ['duplicated buckets', { buckets_duplicated: 2 }, [{ alertname: 'BucketsDuplicated' }]],
  ['a move that does not begin', { buckets_to_move: 5 }, [{ alertname: 'BucketMoveStuck' }]],
  [
    'a move that does not end',
    { 'buckets{shard="b",state="sending"}': 1 },
    [{ alertname: 'BucketMoveStuck' }],
  ],
  [
    'a move with progress',
    {
      'buckets{shard="b",state="active"}': '0+1x10',
      buckets_to_move: 5,
      buckets_missing: 1,
      buckets_duplicated: 1,
    },
    [],
  ],
])('alerts with shards: %s', (_, samples, alerts) => expectAlerts([{ ...twoShards, ...samples }], alerts));

test('a gateway that cannot reach the leader of one shard is reported', () =>
  expectAlerts(
    [twoShards, { ...twoShards, 'node_is_leader{shard="b",node="b1"}': 0 }],
    [{ alertname: 'GatewayCannotReachLeader', shard: 'b' }],
  ));
