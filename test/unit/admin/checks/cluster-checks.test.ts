import { describe, expect, test } from 'vitest';
import type {
  ClusterFacts,
  ConnectionFailure,
  NodeFacts,
  NodeReply,
} from '../../../../src/admin/checks/cluster-facts.js';
import { clusterChecks } from '../../../../src/admin/checks/cluster-checks.js';
import { runChecks } from '../../../../src/admin/checks/findings.js';
import { healthChecks } from '../../../../src/admin/checks/health-checks.js';
import { releaseChecks } from '../../../../src/admin/checks/release-checks.js';
import { shardingChecks } from '../../../../src/admin/checks/sharding-checks.js';
import { storageChecks } from '../../../../src/admin/checks/storage-checks.js';
import { timingChecks } from '../../../../src/admin/checks/timing-checks.js';
import { calledFunctions, nodeConfigChecks } from '../../../../src/admin/checks/node-config-checks.js';
import { readClusterConfig } from '../../../../src/config/cluster-config.js';
import { packageRoot } from '../../../../src/base/package-root.js';
import { parseSettings } from '../../../../src/config/settings.js';
import { NodeError, type NodeErrorCode } from '../../../../src/tarantool/errors.js';
import type { NodeDiagnosis } from '../../../../src/tarantool/node-diagnosis.js';
import type { NodeStatus, ReplicationLinkStatus } from '../../../../src/tarantool/node-status.js';
import { protocolVersion } from '../../../../src/tarantool/protocol-version.js';
import { afterResignation, healthy, sick } from '../../../support/fakes/node-health.js';

const settings = parseSettings({}, { cwd: '/', packageRoot });
const cluster = await readClusterConfig(settings.clusterConfig);
const names = cluster.nodes.map(({ name }) => name);
const [first = '', second = '', third = ''] = names;

const follow = { status: 'follow', lagSeconds: 0.002, idleSeconds: 0.1, message: null };
const linkTo = (peer: string, changes: Partial<typeof follow> = {}): ReplicationLinkStatus => ({
  peer,
  upstream: { ...follow, ...changes },
  downstream: follow,
});

const { hash } = cluster.declaration;
const declaration = { hash, ageSeconds: 300, ofGateways: [], release: null, needsOutline: false };

const statusOf = (name: string, changes: Partial<NodeStatus>): NodeStatus => ({
  name,
  instanceUuid: name,
  protocol: protocolVersion,
  bootId: name,
  version: '3.10.0-0-g8e94636f7c',
  packageVersion: '0.5.0',
  declaration,
  uptimeSeconds: 60,
  schemaVersion: 1,
  clocks: null,
  memory: { used: 1, limit: 100 },
  disk: { directory: 'var', free: 2, needed: 1 },
  archive: { ageSeconds: 1, isRunning: true },
  fiberFailures: [],
  ...healthy(),
  pid: 1,
  role: name === first ? 'leader' : 'follower',
  term: 7,
  leader: first,
  writable: name === first,
  readOnlyReason: name === first ? null : 'election',
  lsn: 12,
  replication: names.filter((peer) => peer !== name).map((peer) => linkTo(peer)),
  ...changes,
});

const diagnosis: NodeDiagnosis = {
  wallTimeMs: 0,
  user: 'gateway',
  rights: [
    { object: 'universe', name: '', privileges: 'session,usage' },
    { object: 'user', name: 'gateway', privileges: 'alter' },
    ...calledFunctions.map((name) => ({ object: 'function', name, privileges: 'execute' })),
  ],
  publicRights: [],
  spaces: [
    { name: 'employees', isSynchronous: true },
    { name: 'requests', isSynchronous: true },
  ],
  schema: { version: 1, stored: 1, problems: [] },
  fencing: 'strict',
  quorum: 2,
  replicationTimeoutSeconds: 0.25,
  electionTimeoutSeconds: 1,
  netMsgMax: 16_384,
  walMode: 'fsync',
};

interface Differences {
  readonly status?: Partial<NodeStatus>;
  readonly diagnosis?: Partial<NodeDiagnosis> | NodeError;
  readonly aheadMs?: number;
}

const replyOf = (name: string, differences: Differences = {}): NodeReply => ({
  kind: 'reply',
  roundTripMs: 1,
  status: statusOf(name, differences.status ?? {}),
  diagnosis:
    differences.diagnosis instanceof NodeError
      ? differences.diagnosis
      : { ...diagnosis, ...differences.diagnosis },
  skew: { aheadMs: differences.aheadMs ?? 0, withinMs: 2 },
});

const failure = (code: NodeErrorCode, systemCode?: string): ConnectionFailure => ({
  kind: 'failure',
  afterMs: 12,
  reason: new NodeError(code, {
    outcome: 'not-applied',
    node: third,
    message: 'the reason',
    cause: systemCode === undefined ? undefined : Object.assign(new Error(systemCode), { code: systemCode }),
  }),
});

/** A healthy cluster with these differences. */
function facts(
  differences: Readonly<Record<string, Differences | ConnectionFailure>> = {},
  changes: Partial<ClusterFacts['settings']> = {},
): ClusterFacts {
  const nodes = names.map((name): NodeFacts => {
    const different = differences[name] ?? {};
    return {
      name,
      uri: `${name}.example:3301`,
      result: 'kind' in different ? different : replyOf(name, different),
    };
  });
  return {
    settings: { ...settings, ...changes },
    cluster,
    login: { user: 'gateway', password: 'secret' },
    nodes,
  };
}

const publicRights = [
  { privileges: 'write', object: 'space', name: '_truncate' },
  { privileges: 'execute', object: 'function', name: 'LUA' },
  // Of Tarantool 3; cannot be revoked.
  { privileges: 'read', object: 'function', name: 'LUA' },
];

const all = {
  ...clusterChecks,
  ...healthChecks,
  ...nodeConfigChecks,
  ...storageChecks,
  ...shardingChecks,
  ...releaseChecks,
  ...timingChecks,
};

const problemsOf = (tested: ClusterFacts): readonly string[] =>
  runChecks(all, tested).flatMap(({ item, level, text, fix }) =>
    level === 'ok' ? [] : [`${item}: ${level}: ${text}: ${fix}`],
  );

/** A node that takes no rows from the leader. */
const stopped = (peer: string) => ({
  status: { replication: [linkTo(first, { status: 'stopped' }), linkTo(peer)] },
});

describe('the checks of sharding', () => {
  const share = { count: 30, active: 10, target: 10, sending: 0, receiving: 0, garbage: 0, preparing: null };
  const holding = (readable: string, changes = {}) => ({
    status: { buckets: { ...share, readable, ...changes } },
  });
  const replicaSets = cluster.nodes.map((node) => ({ name: `of-${node.name}`, nodes: [node] }));

  test.each([
    [holding('21-30'), 'ok: 30 buckets, each on one shard'],
    [holding('21-30', { target: 11 }), 'ok: 30 buckets, each on one shard'],
    [holding('21-30', { target: 13 }), 'warning: 3 of 30 buckets left to move'],
    [
      holding('21-30', { target: 15 }),
      'warning: 5 of 30 buckets left to move: the shards have different replica sets or weights in their configuration',
    ],
    [
      holding('21-30', { keys: [{ space: 'employees', text: 'sharding_key [id]' }] }),
      'error: employees has sharding_key [id] on the nodes, but no sharding_key in CLUSTER_CONFIG',
    ],
    [holding('21-30', { preparing: 'filling' }), `warning: of-${third} is preparing: filling`],
    [holding('21-30', { count: 40 }), `error: 40 buckets on ${third}, but 30 buckets in CLUSTER_CONFIG`],
    [holding('22-28'), 'error: 3 of 30 buckets on no reachable shard: 21,29-30'],
    [
      holding('22-30', { receiving: 1 }),
      'warning: 1 of 30 buckets on no reachable shard: 21 (they can be moving)',
    ],
    [holding('3,19-30'), 'error: 3 of 30 buckets on several shards: 3,19-20'],
    [failure('TIMEOUT'), 'error: 10 of 30 buckets on no reachable shard: 21-30'],
  ])('report the state of the last shard: %#', (last, expected) => {
    const tested = facts({ [first]: holding('1-10'), [second]: holding('11-20'), [third]: last });
    const [found] = runChecks(shardingChecks, {
      ...tested,
      cluster: { ...cluster, bucketCount: 30, replicaSets },
    });
    expect(`${found?.level}: ${found?.text}`).toBe(expected);
  });

  test.each([
    [{}, 'the nodes of all report no buckets, as before their restart with sharding'],
    [
      { [first]: holding('1-30', { target: 15 }), [third]: failure('TIMEOUT') },
      `5 of 30 buckets left to move: paused while ${third} cannot be reached`,
    ],
  ])('say what a step of growth waits for: %#', (nodes, text) => {
    const sharded = { ...cluster, bucketCount: 30, replicaSets: [{ name: 'all', nodes: cluster.nodes }] };
    const found = runChecks(shardingChecks, { ...facts(nodes), cluster: sharded });
    expect(found.filter(({ item }) => item === 'buckets')).toMatchObject([{ level: 'warning', text }]);
  });

  test('report the buckets of a shard that has lost its sharding as missing', () => {
    const tested = facts({ [first]: holding('1-10'), [second]: holding('11-20') });
    const sharded = { ...cluster, bucketCount: 30, replicaSets };
    const texts = runChecks(shardingChecks, { ...tested, cluster: sharded }).map(({ text }) => text);
    expect(texts).toContain('10 of 30 buckets on no reachable shard: 21-30');
  });

  test('do not advise to wait for missing buckets', () => {
    const tested = facts({
      [first]: holding('1-10'),
      [second]: holding('11-20'),
      [third]: holding('21', { active: 1 }),
    });
    const found = runChecks(shardingChecks, {
      ...tested,
      cluster: { ...cluster, bucketCount: 30, replicaSets },
    });
    expect(found.map(({ fix }) => fix)).toEqual(['see BucketsMissing in docs/runbook.md']);
  });

  test('find nothing without sharding, unless a node has it', () => {
    expect(runChecks(shardingChecks, facts())).toEqual([]);
    expect(problemsOf(facts({ [first]: holding('1-30') })).join()).toContain(
      'but no sharding in CLUSTER_CONFIG',
    );
  });
});

const declaring = (changes: Partial<NonNullable<NodeStatus['declaration']>>) => ({
  status: { declaration: { ...declaration, ...changes } },
});

describe('the check of the release', () => {
  const older = { status: { packageVersion: undefined, declaration: undefined } };
  const fix = 'put the same config.yaml on the hosts of the gateways, and run employee-gateway release';

  test('shows the version and the hash, and nothing for older nodes', () => {
    expect(runChecks(releaseChecks, facts({ [third]: failure('TIMEOUT') }))).toMatchObject([
      { level: 'ok', text: `package 0.5.0, declaration ${hash}` },
    ]);
    expect(runChecks(releaseChecks, facts({ [first]: older, [second]: older, [third]: older }))).toEqual([]);
  });

  test.each([
    [299, 'warning', ' (a release can be in progress)'],
    [300, 'error', ''],
  ])('finds other declarations of nodes and gateways after %d s: %s', (ageSeconds, level, note) => {
    expect(problemsOf(facts({ [third]: declaring({ hash: 'b', ageSeconds }) }))).toEqual([
      `release: ${level}: the declarations differ: ${hash} on ${first}, ${second}; b on ${third}${note}: ${fix}`,
    ]);
    const called = {
      [first]: declaring({ ofGateways: ['b'] }),
      [third]: declaring({ ofGateways: ['b', 'c'], ageSeconds }),
    };
    expect(problemsOf(facts(called))).toEqual([
      `release: ${level}: gateways have another declaration than their nodes: b, c${note}: ${fix}`,
    ]);
  });

  test('accepts the former declaration of gateways for as long as a node prepares a release', () => {
    const called = {
      [first]: declaring({ ofGateways: ['b'], isPreparing: true }),
      [third]: declaring({ ofGateways: ['b'] }),
    };
    expect(problemsOf(facts(called))).toEqual([]);
  });

  test('only warns of another version of the package', () => {
    expect(problemsOf(facts({ [first]: { status: { packageVersion: '0.5.1' } } }))).toEqual([
      expect.stringMatching(/^release: warning: the packages differ: 0.5.1 on instance001; 0.5.0 on /),
    ]);
  });

  test('warns of a file that no node has', () => {
    const other = declaring({ hash: 'b' });
    expect(problemsOf(facts({ [first]: other, [second]: other, [third]: other }))).toEqual([
      expect.stringMatching(
        /^release: warning: no node has .*employee-gateway plan.*employee-gateway release$/,
      ),
    ]);
  });
});

describe('the checks of the cluster', () => {
  test('have findings, and only good ones for a healthy cluster', () => {
    expect(problemsOf(facts())).toEqual([]);
    expect(new Set(runChecks(all, facts()).map(({ item }) => item))).toEqual(
      new Set(
        Object.keys(all).filter(
          (item) =>
            !(item in shardingChecks) &&
            !['expiry', 'rebuild', 'sequences', 'start-hook', 'config-reader'].includes(item),
        ),
      ),
    );
  });

  test.each<[string, ConnectionFailure, RegExp]>([
    ['is not running', failure('CONNECTION_LOST', 'ECONNREFUSED'), /is not running .*: start it/],
    ['has an unknown host name', failure('CONNECTION_LOST', 'ENOTFOUND'), /correct its address/],
    ['is unreachable', failure('CONNECTION_LOST', 'EHOSTUNREACH'), /repair the network/],
    [
      'cannot be checked',
      failure('CONNECTION_LOST', 'EMFILE'),
      /cannot be checked .*: raise its limit with "ulimit/,
    ],
    ['is frozen', failure('TIMEOUT'), /does not respond .*: check its host, whether its process is frozen/],
    [
      'rejects the password',
      failure('ACCESS_DENIED'),
      /rejects user gateway: password refused .*TARANTOOL_PASSWORD_FILE/,
    ],
    ['is not set up', failure('NOT_READY'), /is not set up .*roles\.records/],
    ['is another program', failure('BAD_REPLY'), /is not a node of this application/],
    ['closed the connection', failure('CONNECTION_LOST'), /read its log/],
  ])('report a node that %s', (_, result, message) => {
    const [node, quorum, ...others] = problemsOf(facts({ [third]: result }));
    expect(node).toMatch(message);
    expect(node).toMatch(/^nodes: error: instance003 at instance003\.example:3301 .*the reason/);
    expect(quorum).toMatch(
      /^quorum: warning: 2 of 3 nodes are reachable, .*; no more can fail: (start the missing|correct the password)/,
    );
    expect(others).toEqual([]);
  });

  test('report a missing majority, and nothing that depends on replies of the nodes', () => {
    const down = failure('CONNECTION_LOST', 'ECONNREFUSED');
    expect(problemsOf(facts({ [first]: down, [second]: down, [third]: down })).slice(3)).toEqual([
      expect.stringMatching(/^leader: error: no writable leader: 0 of 3 nodes answer, 2 are needed/),
      expect.stringMatching(/^quorum: error: 0 of 3 nodes are reachable/),
    ]);
  });

  test.each<[string, Readonly<Record<string, Differences>>, RegExp]>([
    [
      'two leaders of one term',
      { [second]: { status: { role: 'leader', writable: true } } },
      /^leader: error: two nodes report that they lead one term/,
    ],
    [
      'a leader that is not writable',
      { [first]: { status: { writable: false } } },
      /^leader: error: no writable leader: 3 of 3/,
    ],
    [
      'a node with other members',
      { [second]: { diagnosis: { quorum: 1 } } },
      /^quorum: error: instance002 has a quorum of 1, but 2 of the 3 nodes/,
    ],
    [
      'a node that does not replicate from another',
      {
        [second]: {
          status: { replication: [linkTo(first), linkTo(third, { status: 'stopped' })] },
        },
      },
      /^replication: error: instance002 does not replicate from instance003: stopped: see ReplicationLinkDown/,
    ],
    [
      'a node with a large lag',
      { [second]: { status: { replication: [linkTo(first, { lagSeconds: 60 }), linkTo(third)] } } },
      /^replication: warning: instance002 lags 60 s behind instance001/,
    ],
    [
      'a node that does not know all others',
      { [second]: { status: { replication: [linkTo(first)] } } },
      /^replication: error: instance002 does not know instance003/,
    ],
    [
      'two versions',
      { [third]: { status: { version: '3.8.3-0-gabc' } } },
      /^version: warning: Tarantool 3\.10\.0 on instance001, instance002, 3\.8\.3 on instance003: finish/,
    ],
    [
      'a clock that is behind',
      { [second]: { aheadMs: -1_700 } },
      /^clock-skew: warning: the clock of instance002 is 2 s behind this machine's: synchronize/,
    ],
    [
      'a clock that keeps a node from joining',
      { [second]: { aheadMs: 11_000 } },
      /^clock-skew: error: the clock of instance002 is 11 s ahead of/,
    ],
    [
      'a missing privilege',
      {
        [first]: { diagnosis: { rights: diagnosis.rights.filter(({ name }) => name !== 'records.pages') } },
      },
      /^rights: error: gateway cannot call records\.pages on instance001: add them to the privileges/,
    ],
    [
      'excess privileges',
      {
        [first]: {
          diagnosis: {
            rights: [...diagnosis.rights, { object: 'universe', name: '', privileges: 'read,execute' }],
          },
        },
      },
      /^rights: error: gateway has privileges that it does not need on instance001: read and execute on universe/,
    ],
    [
      'a node that does not return its configuration',
      {
        [second]: {
          diagnosis: new NodeError('NOT_READY', {
            outcome: 'not-applied',
            node: second,
            message: 'Execute access is denied',
          }),
        },
      },
      /^rights: warning: instance002 does not return its configuration \(Execute access is denied\)/,
    ],
    [
      'soft fencing',
      { [third]: { diagnosis: { fencing: 'soft' } } },
      /^fencing: warning: soft on instance003/,
    ],
    ['no fencing', { [third]: { diagnosis: { fencing: 'off' } } }, /^fencing: error: off on instance003/],
    [
      'an asynchronous space',
      { [first]: { diagnosis: { spaces: [{ name: 'employees', isSynchronous: false }] } } },
      /^synchronous: error: writes to employees are not confirmed by a majority on instance001/,
    ],
    [
      'a node with an older application',
      { [first]: { diagnosis: { schema: { version: 2, stored: 2, problems: [] } } } },
      /^schema: warning: schema version 2, application 2 on instance001, 1 on instance002, instance003/,
    ],
    [
      'a space that differs from its declaration',
      { [first]: { diagnosis: { schema: { version: 1, stored: 1, problems: ['spaces.rooms: other'] } } } },
      /^schema: error: spaces\.rooms: other: .*change the declaration in config\.yaml/,
    ],
    [
      'rights of every user, with one statement that revokes them',
      {
        [first]: { diagnosis: { publicRights } },
        [second]: { diagnosis: { publicRights } },
      },
      /^public-rights: warning: every user has 2 privileges .*: for _, right in ipairs\(\{\{"write", "space", "_truncate"\}, \{"execute", "function", "LUA"\}\}\) do box\.schema\.role\.revoke\("public", unpack\(right\)\) end$/,
    ],
    [
      'a fiber that has failed some time ago',
      {
        [third]: {
          status: { fiberFailures: [{ fiber: 'shard', count: 1, message: 'no index', ageSeconds: 90 }] },
        },
      },
      /^fibers: warning: instance003: the fiber shard has failed once, 90 s ago: no index: see NodeFiberFailed/,
    ],
    [
      'no log',
      { [third]: { diagnosis: { walMode: 'none' } } },
      /^durability: error: wal.mode is none on instance003/,
    ],
    [
      'an older node',
      { [third]: { diagnosis: { walMode: undefined } } },
      /^durability: warning: wal.mode is unknown/,
    ],
    [
      'a node that is nearly full',
      { [third]: { status: { memory: { used: 95, limit: 100 } } } },
      /^memory: error: instance003 uses 95 % of its memory: raise memtx\.memory/,
    ],
  ])('report %s', (_, differences, message) => {
    expect(problemsOf(facts(differences))).toEqual([expect.stringMatching(message)]);
  });

  test('do not warn of a single node', () => {
    const three = facts({ [first]: { status: { replication: [] }, diagnosis: { quorum: 1 } } });
    expect(problemsOf({ ...three, nodes: three.nodes.slice(0, 1) })).toEqual([]);
  });

  test('count a member that config.yaml lacks for the quorum', () => {
    const members = [...names, 'gone'].map((uuid, index) => ({ id: index + 1, uuid, name: null }));
    expect(problemsOf(facts({ [first]: { status: { membership: { members, quorum: 3 } } } }))).toEqual([
      expect.stringContaining('3 are needed; no more can fail'),
      expect.stringMatching(/member 4 \(gone\) counts for the quorum.*expel 4$/),
    ]);
  });

  test('do not count a node that does not replicate from the leader', () => {
    expect(problemsOf(facts({ [second]: stopped(third) }))).toEqual([
      'quorum: warning: 3 of 3 nodes are reachable, 2 are needed; instance002 cannot help: no replication from the leader; ' +
        'no more can fail: see ReplicationStopped in docs/runbook.md',
      expect.stringMatching(/^replication: error: instance002 does not replicate from instance001: stopped/),
    ]);
    expect(problemsOf(facts({ [second]: stopped(third), [third]: stopped(second) }))[0]).toMatch(
      /^quorum: error: 3 of 3 nodes are reachable, 2 are needed; instance002, instance003 cannot help/,
    );
  });

  test.each([
    ['3.3.5 3.7.2 3.8.0 3.8.2', true],
    ['3.8.3 3.8.10 3.9.0 3.10.0 4.0.0', false],
  ])('refuse Tarantool %s as too old: %s', (versions, isTooOld) => {
    for (const version of versions.split(' ')) {
      const same = { status: { version: `${version}-0-gabc` } };
      const problem = `version: error: Tarantool ${version} is too old for this package: upgrade Tarantool to 3.8.3 or later first, and then the package: docs/upgrading.md`;
      expect(problemsOf(facts({ [first]: same, [second]: same, [third]: same }))).toEqual(
        isTooOld ? [problem] : [],
      );
    }
  });

  test('warn of system spaces that were not upgraded', () => {
    expect(problemsOf(facts({ [first]: { diagnosis: { needsSchemaUpgrade: true } } }))).toEqual([
      expect.stringMatching(/^version: warning: .*box\.schema\.upgrade\(\)/),
    ]);
  });

  test('warn about the target of an upgrade that has begun', () => {
    expect(problemsOf(facts({ [third]: { status: { version: '3.6.2-0-gabc' } } }))).toEqual([
      expect.stringContaining('finish the upgrade'),
      expect.stringContaining('Tarantool 3.6.2 is too old'),
    ]);
  });

  test('do not take a clock that is ahead for a replication lag', () => {
    const upstream = { status: 'follow', lagSeconds: 60, idleSeconds: 0, message: null };
    const replication = [first, third].map((peer) => ({ peer, upstream, downstream: upstream }));
    expect(problemsOf(facts({ [second]: { aheadMs: 60_000, status: { replication } } }))).toEqual([
      expect.stringMatching(/^clock-skew: /),
    ]);
  });

  test.each<[string, number, number | null, RegExp | null]>([
    ['does not exist', 1, null, /^schema: error: schema version none, application 1/],
    ['is from a newer version', 1, 2, /^schema: warning: schema version 2, application 1/],
    ['is up to date', 2, 2, null],
  ])('report a schema that %s', (_, version, stored, message) => {
    const same = { diagnosis: { schema: { version, stored, problems: [] } } };
    const found = problemsOf(facts({ [first]: same, [second]: same, [third]: same }));
    expect(found).toEqual(message === null ? [] : [expect.stringMatching(message)]);
  });

  test.each<[string, Partial<ClusterFacts['settings']>, RegExp]>([
    [
      'a request timeout that is too short',
      { requestTimeoutMs: 2_000 },
      /^timeout: warning: .* 2100 ms: raise REQUEST_TIMEOUT_MS to 3000/,
    ],
    [
      'a poll interval that is too long',
      { pollIntervalMs: 1_000 },
      /^polling: warning: .*: lower POLL_INTERVAL_MS to 525 or less/,
    ],
    [
      'a request queue that is too long',
      { maxWaitingRequests: 20_000 },
      /^request-queue: warning: .*: raise iproto\.net_msg_max .* 20000/,
    ],
    [
      'a stop timeout that is too short',
      { stopTimeoutMs: 500 },
      /^shutdown: warning: .*: raise STOP_TIMEOUT_MS to 10000/,
    ],
  ])('report %s', (_, changes, message) => {
    expect(problemsOf(facts({}, changes))).toEqual([expect.stringMatching(message)]);
  });
});

const findLevels = (tested: ClusterFacts) => problemsOf(tested).map((text) => text.split(': ', 2).join(' '));
const onAll = (node: Differences) => facts({ [first]: node, [second]: node, [third]: node });

describe('the checks of health', () => {
  test('claim no health for nodes that do not report it', () => {
    expect(runChecks(healthChecks, onAll({ status: { health: undefined } }))).toMatchObject([
      { item: 'detour' },
    ]);
  });

  test.each([
    ['no-healthy-majority', /do not form a majority: repair the disk .*; start or repair the other nodes/],
    ['asynchronous-writes', /in flight: .*; make the spaces that other programs write synchronous/],
    ['cooldown', /resigned too: .*; reduce the load on the leader/],
  ] as const)('fail for a sick leader that stays because of %s', (obstacle, advice) => {
    const problems = problemsOf(facts({ [first]: { status: sick({ obstacle }) } }));
    expect(problems).toEqual([expect.stringMatching(advice)]);
    expect(problems[0]).toContain(
      'health: error: instance001 has had a slow disk for 12 s, but stays the leader',
    );
  });

  test('name the cause if a node hangs in its join', () => {
    const leader = { status: { disturbedJoins: [{ node: third, attempts: 2 }] } };
    expect(problemsOf(facts({ [first]: leader, [third]: failure('NOT_READY') }))[0]).toMatch(
      /^nodes: error: instance003 has not joined: another program .* \(2 times\): pause the programs/,
    );
  });

  test('only warn of a short sickness, as after a pause of all nodes', () => {
    const status = sick({ reason: 'starved', seconds: 1.5 }, { pauseSeconds: 3_000, longPauses: 1 });
    expect(findLevels(onAll({ status }))).toEqual(['health warning', 'health warning', 'health warning']);
  });

  test('warn of a sick follower, and fail if the healthy nodes are no majority', () => {
    const starved = { status: sick({ reason: 'starved' }) };
    expect(problemsOf(facts({ [second]: starved }))).toEqual([
      expect.stringMatching(
        /^health: warning: instance002 has had too little CPU time for 12 s: give it more/,
      ),
    ]);
    expect(findLevels(facts({ [second]: starved, [third]: starved }))).toEqual([
      'health error',
      'health error',
    ]);
  });

  test('warn once of the last resignation, for an hour', () => {
    const status = afterResignation(second, { term: 6, ageSeconds: 180 });
    const older = afterResignation(third, { term: 2, ageSeconds: 900 });
    expect(
      problemsOf(facts({ [first]: { status: older }, [second]: { status }, [third]: { status } })),
    ).toEqual([
      expect.stringMatching(
        /^health: warning: instance002 resigned because of a slow disk, 3 min ago in term 6/,
      ),
    ]);
    expect(problemsOf(onAll({ status: afterResignation(second, { ageSeconds: 3_700 }) }))).toEqual([]);
  });

  test.each([
    { pauseSeconds: 0.51, timeout: 0.25, advice: 'replication.timeout: 0.5 in' },
    { pauseSeconds: 0.9, timeout: 0.25, advice: 'replication.timeout: 0.75 in' },
    { pauseSeconds: 0.3, timeout: 0.1, advice: 'replication.timeout: 0.25 in' },
    { pauseSeconds: 3, timeout: 1, advice: 'replication.timeout: 2 in' },
    { pauseSeconds: 3_000, timeout: 0.25, advice: 'replication.timeout: 0.5 in' },
    { pauseSeconds: 5, timeout: 2, advice: 'would make failovers too slow' },
  ])('advise for repeated pauses of $pauseSeconds s with a timeout of $timeout s', (example) => {
    const status = healthy({ pauseSeconds: example.pauseSeconds, longPauses: 9 });
    const tested = onAll({ status, diagnosis: { replicationTimeoutSeconds: example.timeout } });
    expect(problemsOf(tested)).toEqual([expect.stringContaining(example.advice)]);
  });

  test('give the same advice if one node had a much longer pause', () => {
    const text = `${first}, ${second}, ${third} have paused repeatedly in the last hour, for up to 700 ms: that causes elections`;
    const fix =
      'look for expensive requests, and for CPU limits, swapping and other load on the hosts, or set replication.timeout: 0.5 in config.yaml; a frozen leader is then noticed after 2 s instead of 1 s';
    const pausing = { status: healthy({ pauseSeconds: 0.7, longPauses: 14 }) };
    expect(problemsOf(onAll(pausing))).toEqual([`delays: warning: ${text}: ${fix}`]);
    const suspended = { status: healthy({ pauseSeconds: 600, longPauses: 15 }) };
    const tested = facts({ [first]: pausing, [second]: pausing, [third]: suspended });
    expect(problemsOf(tested)).toEqual([expect.stringContaining(fix)]);
  });

  test('advise nothing after a single long delay, or once the timeout is long enough', () => {
    expect(
      problemsOf(onAll({ status: healthy({ pauseSeconds: 3_000, diskSeconds: 3_000, longPauses: 1 }) })),
    ).toEqual([]);
    const status = healthy({ pauseSeconds: 0.7, longPauses: 14 });
    expect(problemsOf(onAll({ status, diagnosis: { replicationTimeoutSeconds: 0.5 } }))).toEqual([]);
  });

  test('name a single node that pauses, and advise no timeout', () => {
    expect(problemsOf(facts({ [third]: { status: healthy({ pauseSeconds: 0.7, longPauses: 5 }) } }))).toEqual(
      [
        'delays: warning: instance003 has paused 5 times in the last hour, for up to 700 ms: ' +
          'look for expensive requests, and for CPU limits, swapping and other load on its host; see NodeSick in docs/runbook.md',
      ],
    );
  });

  test('advise a timeout while most disks are slow, but not for one disk', () => {
    const slow = { status: sick({ seconds: 2 }, { diskSeconds: 1.1 }) };
    expect(problemsOf(onAll(slow)).at(-1)).toMatch(
      /^delays: .* faster disks, or set replication.timeout: 0.75 in/,
    );
    expect(findLevels(facts({ [third]: slow }))).toEqual(['health warning']);
  });

  test('advise no timeout for disks that hang, or that have recovered', () => {
    const hung = { status: sick({ seconds: 2 }, { diskSeconds: 22 }) };
    const recovered = { status: healthy({ diskSeconds: 22 }) };
    expect(problemsOf(onAll(hung)).at(-1)).toMatch(/^delays: .*: repair these disks$/);
    expect(findLevels(facts({ [second]: recovered, [third]: hung }))).toEqual(['health warning']);
  });

  test('tell a leader that only this host cannot reach from a missing one', () => {
    expect(problemsOf(facts({ [first]: failure('TIMEOUT') }))).toEqual(
      expect.arrayContaining([
        expect.stringMatching(
          /^leader: error: this host cannot reach instance001, the leader of instance002, instance003/,
        ),
        expect.stringMatching(/^quorum: warning: .*: instance001 runs: repair the network to it$/),
        expect.stringMatching(
          /^detour: warning: .* detour to instance001, through instance002 or instance003: repair/,
        ),
      ]),
    );
  });

  test.each([
    ['has exited', failure('TIMEOUT'), { status: 'disconnected' }],
    ['is frozen', failure('TIMEOUT'), { idleSeconds: 0.8 }],
    ['refuses the password', failure('ACCESS_DENIED'), {}],
  ])('name no detour to a leader that %s', (_, leader, link) => {
    const follower = (peer: string) => ({ status: { replication: [linkTo(first, link), linkTo(peer)] } });
    const tested = facts({ [first]: leader, [second]: follower(third), [third]: follower(second) });
    expect(findLevels(tested)).toEqual(['nodes error', 'leader error', 'quorum warning']);
    expect(problemsOf(tested)[1]).toContain('no writable leader');
  });
});

const withArchive = (ageSeconds: number, isRunning: boolean) => ({
  status: { archive: { ageSeconds, isRunning } },
});
const checkArchive = (tested: ClusterFacts) =>
  runChecks(all, tested).filter(({ item }) => item === 'archive');

describe('the check of the archive', () => {
  test.each([
    [1.2, true, 'ok', 'running, 1 s behind', null],
    [60, false, 'ok', 'not running, 60 s behind', null],
    [61, true, 'warning', 'running, 61 s behind', expect.stringMatching(/^wait /)],
    [600, false, 'warning', 'not running, 10 min behind', expect.stringMatching(/^start .* --retire /)],
    [601, true, 'error', 'running, 10 min behind', expect.stringMatching(/^wait /)],
    [86_400, false, 'error', 'not running, 24 h behind', expect.stringMatching(/^start .* --retire /)],
  ])('judges an age of %d s, running: %s, as %s', (ageSeconds, isRunning, level, text, fix) => {
    const tested = facts({ [first]: withArchive(ageSeconds, isRunning) });
    expect(checkArchive(tested)).toEqual([{ item: 'archive', level, text, fix }]);
  });

  test('has no line without an archive', () => {
    expect(checkArchive(facts({ [first]: { status: { archive: undefined } } }))).toEqual([]);
  });

  test('ignores the outdated mark of a follower, also while there is no leader', () => {
    const follower = { [second]: withArchive(900, false) };
    expect(checkArchive(facts({ ...follower, [first]: withArchive(1, true) }))).toMatchObject([
      { level: 'ok' },
    ]);
    expect(checkArchive(facts({ ...follower, [first]: failure('TIMEOUT') }))).toEqual([]);
  });
});

test('the privileges are not called correct while no node is reachable', () => {
  const unreachable = Object.fromEntries(names.map((name) => [name, failure('NOT_CONNECTED')]));
  const items = runChecks(all, facts(unreachable)).map(({ item }) => item);
  expect(items).not.toContain('rights');
});

const listPassed = (tested: ClusterFacts) =>
  runChecks(all, tested).flatMap(({ item, level, text }) => (level === 'ok' ? `${item}: ${text}` : []));

describe('a check with nothing to look at', () => {
  const down = failure('TIMEOUT');

  test('does not say that a lone node replicates', () => {
    expect(listPassed(facts({ [second]: down, [third]: down }))).toContain(
      `replication: nothing examined: only ${first} is reachable`,
    );
    expect(listPassed({ ...facts(), nodes: facts().nodes.slice(0, 1) })).toContain(
      'replication: nothing examined: there is only one node',
    );
  });

  test('passes only settings if no node is reachable, and says so', () => {
    expect(listPassed(facts({ [first]: down, [second]: down, [third]: down }))).toEqual([
      expect.stringMatching(/^timeout: .+ by CLUSTER_CONFIG; no node examined$/),
      expect.stringMatching(/^polling: .+ by CLUSTER_CONFIG; no node examined$/),
      expect.stringMatching(/^shutdown: STOP_TIMEOUT_MS/),
    ]);
  });
});
