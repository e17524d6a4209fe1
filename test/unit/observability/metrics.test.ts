import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { getOperationAST, parse } from 'graphql';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { z } from 'zod';
import { errorCodes } from '../../../src/graphql/errors/error-codes.js';
import { OperationTracker } from '../../../src/graphql/operation-tracker.js';
import type { OperationTransport } from '../../../src/graphql/transport.js';
import type { FinishedCall } from '../../../src/observability/cluster-source.js';
import { createMetrics, type Metrics } from '../../../src/observability/metrics.js';
import { packageRoot } from '../../../src/base/package-root.js';
import { createClusterSource } from '../../../src/shards/cluster-source.js';
import { NodeError } from '../../../src/tarantool/errors.js';
import { ChangingShards } from '../../support/fakes/changing-shards.js';
import { FakeReplicaSet, unsharded } from '../../support/fakes/fake-replica-set.js';
import { afterResignation, healthy, sick } from '../../support/fakes/node-health.js';
import { readDeployed, readYaml } from '../../support/hosts/deploy.js';

let now = 0;
const clock = { now: () => now, date: () => new Date(now) };
const counts = {
  requests: { accepted: 9, inFlight: 1, completed: 5, expired: 2, cancelled: 1, failed: 0, refused: 3 },
  buffer: {
    buffered: 7,
    waiting: 1,
    waitingBytes: 50,
    drained: 3,
    expired: 2,
    cancelled: 1,
    aborted: 0,
    refused: 3,
  },
};

const calls = new Set<(call: FinishedCall) => void>();
let replicaSet: FakeReplicaSet;
let metrics: Metrics;
const onCall = (listener: (call: FinishedCall) => void) => {
  calls.add(listener);
  return () => calls.delete(listener);
};
const measured = (fake: FakeReplicaSet) => Object.assign(fake, { counts, onCall });
const options = { clock, logOutput: { dropped: 4 }, errorCodes: Object.keys(errorCodes) };
beforeEach(() => {
  now = 0;
  replicaSet = new FakeReplicaSet(clock);
  calls.clear();
  metrics = createMetrics(createClusterSource(unsharded(measured(replicaSet))), options);
});

function useSharding() {
  metrics.stop();
  const shards = new ChangingShards({ a: measured(replicaSet) });
  metrics = createMetrics(createClusterSource(shards), options);
  return shards;
}
afterEach(() => metrics.stop());

/** The metrics of the gateway without their prefix. */
async function read(): Promise<Readonly<Record<string, number>>> {
  const lines = (await metrics.text()).split('\n').filter((line) => line.startsWith('employee_gateway_'));
  return Object.fromEntries(
    lines.map((line) => {
      const [name = '', value] = line.split(/ (?=\S+$)/);
      return [name.replace('employee_gateway_', ''), Number(value)];
    }),
  );
}

const readArchive = async () => Object.entries(await read()).filter(([name]) => name.startsWith('archive_'));

describe('metrics of the cluster', () => {
  test('have the leader, the term and the time without a leader', async () => {
    expect(await read()).toMatchObject({
      term: 1,
      'node_is_leader{node="instance001"}': 1,
      'node_is_leader{node="instance002"}': 0,
      leaderless_seconds_total: 0,
      'leadership_changes_total{kind="lost"}': 0,
    });
    now = 1_800;
    replicaSet.loseLeader({ unnoticedMs: 800 });
    now = 3_000;
    expect(await read()).toMatchObject({
      'node_is_leader{node="instance001"}': 0,
      leaderless_seconds_total: 2,
      'leadership_changes_total{kind="lost"}': 1,
    });
    replicaSet.elect('instance002');
    now = 9_000;
    replicaSet.elect('instance003', { cause: 'transferred', leaderlessMs: 500 });
    expect(await read()).toMatchObject({
      term: 3,
      'node_is_leader{node="instance003"}': 1,
      leaderless_seconds_total: 2.5,
      'leadership_changes_total{kind="elected"}': 2,
    });
  });

  test('count each request once by its result, and queued ones by outcome', async () => {
    expect(await read()).toMatchObject({
      'requests_total{result="completed"}': 5,
      'requests_total{result="refused"}': 3,
      requests_in_flight: 1,
      'buffered_requests_total{outcome="drained"}': 3,
      log_lines_dropped_total: 4,
      waiting_requests: 1,
      waiting_bytes: 50,
    });
    // A second scrape does not count them again.
    expect(await read()).toMatchObject({ 'requests_total{result="completed"}': 5 });
  });

  test('have the reachable nodes, and the replication between them', async () => {
    replicaSet.observeNode('instance003', { reach: 'unreachable' });
    const lines = await read();
    expect(lines).toMatchObject({
      'node_reachable{node="instance001"}': 1,
      'node_reachable{node="instance003"}': 0,
      'replication_up{node="instance001",peer="instance003"}': 1,
      'replication_lag_seconds{node="instance001",peer="instance002"}': 0.001,
    });
    expect(lines).not.toHaveProperty('replication_up{node="instance003",peer="instance001"}');
  });

  test('have the number of problems with the declaration that the leader reports', async () => {
    expect(await read()).toMatchObject({ declaration_problems: 0 });
    const problem = { space: 'employees', path: 'spaces.employees', message: 'differs' };
    replicaSet.view = { ...replicaSet.view, declarationProblems: [problem, problem] };
    expect(await read()).toMatchObject({ declaration_problems: 2 });
  });

  test('have the package and the declaration of each reachable node, and count the others of gateways', async () => {
    expect(await read()).toMatchObject({ other_declarations: 0, release_preparing: 0 });
    const declaration = {
      hash: 'a',
      ageSeconds: 1,
      ofGateways: ['b', 'c'],
      release: null,
      needsOutline: false,
    };
    replicaSet.observeNode('instance001', {}, { packageVersion: '0.5.0', declaration });
    replicaSet.observeNode(
      'instance002',
      {},
      { declaration: { ...declaration, ofGateways: ['b', 'd'], ofCommands: ['d'], isPreparing: true } },
    );
    replicaSet.observeNode('instance003', { reach: 'unreachable' });
    const lines = await read();
    expect(lines).toMatchObject({ other_declarations: 2, release_preparing: 1 });
    expect(Object.keys(lines).filter((line) => line.startsWith('node_info'))).toEqual([
      'node_info{node="instance001",version="0.5.0",declaration="a"}',
      'node_info{node="instance002",version="",declaration="a"}',
    ]);
  });

  test('have the used memory and the clock skew of each node', async () => {
    const clocksAhead = { monotonicMs: 5, wallMs: -1_500 };
    replicaSet.observeNode('instance002', { clocksAhead }, { memory: { used: 30, limit: 40 } });
    const lines = await read();
    expect(lines).toMatchObject({
      'node_memory_used_ratio{node="instance002"}': 0.75,
      'node_clock_skew_seconds{node="instance002"}': -1.5,
    });
    expect(lines).not.toHaveProperty('node_memory_used_ratio{node="instance001"}');
  });

  test('have the failures of all fibers of a node, unless it is too old to count them', async () => {
    const failure = { fiber: 'shard', count: 2, message: 'failed', ageSeconds: 1 };
    replicaSet.observeNode('instance002', {}, { fiberFailures: [failure, { ...failure, fiber: 'survey' }] });
    const lines = await read();
    expect(lines).toMatchObject({ 'node_fiber_failures_total{node="instance002"}': 4 });
    expect(lines).not.toHaveProperty('node_fiber_failures_total{node="instance001"}');
  });

  test('have the archive of each shard as its leader reports it', async () => {
    useSharding();
    replicaSet.observeNode('instance002', {}, { archive: { ageSeconds: 900, isRunning: false } });
    expect(await readArchive()).toEqual([]);

    replicaSet.observeNode('instance001', {}, { archive: { ageSeconds: 1.5, isRunning: true } });
    expect(await readArchive()).toEqual([
      ['archive_age_seconds{shard="a"}', 1.5],
      ['archive_running{shard="a"}', 1],
    ]);

    replicaSet.loseLeader();
    expect(await readArchive()).toEqual([]);

    replicaSet.elect('instance002');
    expect(await readArchive()).toEqual([
      ['archive_age_seconds{shard="a"}', 900],
      ['archive_running{shard="a"}', 0],
    ]);
  });

  test('count failed calls by node and reason, and retries by function', async () => {
    const lost = new NodeError('CONNECTION_LOST', { outcome: 'unknown', node: 'instance001', message: '' });
    for (const listener of calls) {
      const call = { fn: 'records.write', durationMs: 4 };
      listener({ ...call, node: 'instance001', attempt: 1, failure: lost });
      listener({ ...call, node: 'instance002', attempt: 2, failure: null });
    }
    expect(await read()).toMatchObject({
      'node_call_failures_total{node="instance001",reason="CONNECTION_LOST"}': 1,
      'retries_total{function="records.write"}': 1,
    });
  });

  test('have the durations of calls by node and function', async () => {
    for (const listener of calls) {
      listener({ node: 'instance001', fn: 'records.get', attempt: 1, failure: null, durationMs: 4 });
      listener({ node: 'instance001', fn: 'records.get', attempt: 2, failure: null, durationMs: 40 });
    }
    expect(await read()).toMatchObject({
      'node_call_duration_seconds_bucket{le="0.005",node="instance001",function="records.get"}': 1,
      'node_call_duration_seconds_sum{node="instance001",function="records.get"}': 0.044,
      'node_call_duration_seconds_count{node="instance001",function="records.get"}': 2,
    });
  });

  test('have a label for each shard while it exists, and only with sharding', async () => {
    expect(await metrics.text()).not.toMatch(/shard|gateway_buckets/);
    const shards = useSharding();
    const other = measured(new FakeReplicaSet(clock));
    shards.add('b', other);
    other.loseLeader();
    for (const listener of calls)
      listener({ node: 'n', fn: 'records.get', attempt: 2, failure: null, durationMs: 4 });
    expect(await read()).toMatchObject({
      'leadership_changes_total{shard="a",kind="lost"}': 0,
      'leadership_changes_total{shard="b",kind="lost"}': 1,
      'node_call_duration_seconds_count{shard="b",node="n",function="records.get"}': 1,
      'retries_total{shard="b",function="records.get"}': 1,
    });
    shards.remove('b');
    expect(await read()).not.toHaveProperty('term{shard="b"}');
    expect(other.listenerCount).toBe(0);
  });

  test('remove their listeners on stop()', () => {
    metrics.stop();
    expect(replicaSet.listenerCount + calls.size).toBe(0);
  });
});

describe('metrics of health', () => {
  const resignations = 'resignations_total{node="instance001",reason="slow-disk"}';

  test('name a sick node with the reason and the obstacle, while it is reachable', async () => {
    const delays = { pauseSeconds: 0.7, diskSeconds: 3, longPauses: 4 };
    replicaSet.observeNode('instance001', {}, sick({ obstacle: 'cooldown' }, delays));
    replicaSet.observeNode('instance002', {}, healthy());
    expect(await read()).toMatchObject({
      'node_sick{node="instance001",reason="slow-disk"}': 1,
      'node_sick{node="instance001",reason="starved"}': 0,
      'node_sick{node="instance002",reason="slow-disk"}': 0,
      'sick_leader_stays{node="instance001",reason="slow-disk",obstacle="cooldown"}': 1,
      'node_longest_pause_seconds{node="instance001"}': 0.7,
      'node_longest_disk_wait_seconds{node="instance001"}': 3,
      'node_long_pauses{node="instance001"}': 4,
    });
    replicaSet.observeNode('instance001', { reach: 'unreachable' });
    expect(await metrics.text()).not.toMatch(/(node_sick|sick_leader_stays){node="instance00[13]"/);
  });

  test('count each resignation between two scrapes once, though several nodes report it', async () => {
    expect(await read()).toMatchObject({ [resignations]: 0 });
    for (const term of [1, 3])
      for (const node of ['instance001', 'instance002'])
        replicaSet.observeNode(node, {}, afterResignation('instance001', { term }));
    replicaSet.observeNode('instance003', {}, afterResignation('instance001', { term: 1 }));
    expect(await read()).toMatchObject({ [resignations]: 2 });
  });

  test('count no resignation from before the start of the gateway', async () => {
    const old = afterResignation('instance001', { ageSeconds: 60 });
    replicaSet.observeNode('instance002', {}, old);
    now = 120_000;
    replicaSet.observeNode('instance003', {}, old);
    expect(await read()).toMatchObject({ [resignations]: 0 });
  });

  test('count elections by their cause, and only the unplanned ones as failovers', async () => {
    replicaSet.elect('instance002', { reason: 'starved' });
    replicaSet.elect('instance003', { cause: 'transferred' });
    replicaSet.elect('instance001', { cause: 'shut-down' });
    replicaSet.elect('instance002', { cause: 'silent' });
    expect(await read()).toMatchObject({
      failovers_total: 2,
      'elections_total{cause="resigned"}': 1,
      'elections_total{cause="transferred"}': 1,
      'elections_total{cause="died"}': 0,
    });
  });

  test('name a detour while it lasts, and count it as no election', async () => {
    replicaSet.reachLeader('instance002');
    expect(await read()).toMatchObject({ 'node_detour{node="instance001",via="instance002"}': 1 });
    replicaSet.reachLeader();
    expect(await metrics.text()).not.toContain('node_detour{');
    expect(await read()).toMatchObject({ failovers_total: 0, 'leadership_changes_total{kind="elected"}': 0 });
  });
});

const begin = (transport: OperationTransport): OperationTracker =>
  new OperationTracker({
    transport,
    requestId: '1',
    subject: 'a',
    clock,
    observers: [metrics.operations],
  });
const admit = (tracker: OperationTracker, text: string): void => {
  tracker.definition = getOperationAST(parse(text)) ?? null;
  tracker.admit();
};
const error = (code: string) => [{ message: '', extensions: { code } }];

describe('metrics of operations', () => {
  test('have the number and duration of operations by transport and type', async () => {
    const tracker = begin('http');
    admit(tracker, '{ a }');
    now = 2;
    tracker.reportResult(undefined);
    // Only the first end of a tracker counts.
    tracker.end(error('BAD_REQUEST'));
    expect(await read()).toMatchObject({
      'operations_total{transport="http",kind="query"}': 1,
      'operation_duration_seconds_bucket{le="0.001",transport="http",kind="query"}': 0,
      'operation_duration_seconds_bucket{le="0.0025",transport="http",kind="query"}': 1,
      'operation_duration_seconds_sum{transport="http",kind="query"}': 0.002,
      'errors_total{code="BAD_REQUEST"}': 0,
    });
  });

  test('count errors by code; a rejected operation has no duration', async () => {
    begin('sse').end([...error('FORBIDDEN'), ...error('FORBIDDEN'), ...error('OVERLOADED')]);
    const lines = await read();
    expect(lines).toMatchObject({
      'operations_total{transport="sse",kind="unknown"}': 1,
      'errors_total{code="FORBIDDEN"}': 2,
      'errors_total{code="OVERLOADED"}': 1,
    });
    expect(Object.keys(lines).filter((name) => name.startsWith('operation_duration'))).toEqual([]);
  });

  test.each([
    [[], 'applied'],
    [['FORBIDDEN', 'FORBIDDEN'], 'applied'],
    [['EMPLOYEE_EXISTS'], 'rejected'],
    [['BAD_USER_INPUT', 'FORBIDDEN'], 'rejected'],
    [['EMPLOYEE_EXISTS', 'CLUSTER_UNAVAILABLE'], 'not_applied'],
    [['CLUSTER_UNAVAILABLE', 'OUTCOME_UNKNOWN'], 'unknown'],
    [['INTERNAL_SERVER_ERROR'], 'failed'],
  ])('count a mutation with the errors %j as %s', async (codes, outcome) => {
    const tracker = begin('http');
    admit(tracker, 'mutation { a }');
    tracker.endWith(codes);
    const outcomes = Object.entries(await read()).filter(([name]) => name.startsWith('mutations_total'));
    expect(outcomes).toHaveLength(5);
    expect(outcomes.filter(([, value]) => value > 0)).toEqual([[`mutations_total{outcome="${outcome}"}`, 1]]);
  });

  test('count no outcome for a rejected mutation', async () => {
    const tracker = begin('http');
    tracker.definition = getOperationAST(parse('mutation { a }')) ?? null;
    tracker.endWith(['FORBIDDEN']);
    expect((await read())['mutations_total{outcome="applied"}']).toBe(0);
  });

  test('have the open subscriptions, and count the errors in their events', async () => {
    const [one, other] = [begin('graphql-ws'), begin('graphql-ws')];
    for (const tracker of [one, other]) admit(tracker, 'subscription { a }');
    one.reportResult(error('FORBIDDEN'));
    expect(await read()).toMatchObject({
      'subscriptions{transport="graphql-ws"}': 2,
      'errors_total{code="FORBIDDEN"}': 1,
    });
    one.end();
    one.end();
    const refused = begin('graphql-ws');
    refused.definition = other.definition;
    refused.end(error('RATE_LIMITED'));
    expect(await read()).toMatchObject({
      'subscriptions{transport="graphql-ws"}': 1,
      'operations_total{transport="graphql-ws",kind="subscription"}': 2,
    });
  });
});

const rule = z.looseObject({ alert: z.string(), expr: z.string() });
const rules = z.object({ groups: z.tuple([z.looseObject({ rules: z.array(rule) })]) });
const dashboard = z.looseObject({
  panels: z.array(z.looseObject({ targets: z.array(z.looseObject({ expr: z.string() })) })),
});

const { groups } = rules.parse((await readYaml('prometheus/alerts.yaml'))[0]);
const { panels } = dashboard.parse(JSON.parse(await readDeployed('grafana/dashboard.json')));

/** The names of metrics in a PromQL expression: all names except functions, keywords and labels. */
function namesIn(expression: string): readonly string[] {
  const bare = expression.replace(
    /\b(?:by|on|without|group_left) \([^)]*\)|\b[a-z_]+(?=\()|\{[^}]*\}|\[[^\]]*\]/g,
    ' ',
  );
  return bare.match(/\b[a-z]+(?:_[a-z0-9]+)+\b|\bup\b/g) ?? [];
}

describe('deploy/prometheus and deploy/grafana', () => {
  beforeEach(() => void useSharding());

  test('use only metrics that the gateway has', async () => {
    const existing = new Set(
      [...(await metrics.text()).matchAll(/^# TYPE (\S+) (\S+)$/gm)].flatMap(([, name, type]) =>
        type === 'histogram' ? ['bucket', 'sum', 'count'].map((part) => `${name}_${part}`) : [name],
      ),
    );
    const expressions = [
      ...groups[0].rules.map(({ expr }) => expr),
      ...panels.flatMap(({ targets }) => targets.map(({ expr }) => expr)),
    ];
    const used = new Set(expressions.flatMap(namesIn));
    // Prometheus itself adds it.
    used.delete('up');
    expect([...used].filter((name) => !existing.has(name))).toEqual([]);
    expect(used.size).toBeGreaterThan(10);
  });

  test('use every metric of the gateway', async () => {
    const names = [...(await metrics.text()).matchAll(/^# HELP (employee_gateway_\S+) (?!Deprecated)/gm)];
    const used = JSON.stringify([groups, panels]);
    expect(names.map(([, name = '']) => name).filter((name) => !used.includes(name))).toEqual([]);
  });

  test('have the alerts that docs/runbook.md explains', async () => {
    const runbook = await readFile(join(packageRoot, 'docs/runbook.md'), 'utf8');
    const chapters = [...runbook.matchAll(/^### (\w+)$/gm)].map(([, name]) => name);
    expect(new Set(chapters)).toEqual(new Set(groups[0].rules.map(({ alert }) => alert)));
  });
});
