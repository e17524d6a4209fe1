import { describe, expect, test } from 'vitest';
import { explainNotWritable, type NodeView, type ReplicaSetView } from '../../../src/replicaset/view.js';
import type { NodeStatus, ReplicationStreamStatus } from '../../../src/tarantool/node-status.js';
import { paintWithoutColors } from '../../../src/base/terminal.js';
import { formatDuration } from '../../../src/base/format-duration.js';
import { renderSummaryLine } from '../../../src/cli/topology-summary.js';
import { renderTopology } from '../../../src/cli/topology-text.js';
import { protocolVersion } from '../../../src/tarantool/protocol-version.js';
import { afterResignation, sick } from '../../support/fakes/node-health.js';

const names = ['instance001', 'instance002', 'instance003'];
const uri = (name: string) => `127.0.0.1:33${name.slice(-2)}`;
const follow: ReplicationStreamStatus = {
  status: 'follow',
  lagSeconds: 0.0003,
  idleSeconds: 0.1,
  message: null,
};
const disconnected: ReplicationStreamStatus = {
  status: 'disconnected',
  lagSeconds: 0.0003,
  idleSeconds: 12.4,
  message: 'Connection refused',
};
const stopped: ReplicationStreamStatus = {
  status: 'stopped',
  lagSeconds: null,
  idleSeconds: null,
  message: null,
};

const declared = (hash: string) => ({
  hash,
  ageSeconds: 1,
  ofGateways: [],
  release: null,
  needsOutline: false,
});

function statusOf(name: string, changes: Partial<NodeStatus> = {}): NodeStatus {
  return {
    name,
    instanceUuid: 'c5bfd89f-0d2f-4b8d-a8a4-d5f5b7b5a001',
    protocol: protocolVersion,
    bootId: 'e2a2b3f0-6a41-4d25-9f8c-d7d8a5a3a002',
    version: '3.3.0-0-g5fc82b85d6',
    packageVersion: '0.5.0',
    declaration: declared('0123456789ab'),
    uptimeSeconds: 75,
    pid: 4711,
    role: 'follower',
    term: 7,
    leader: 'instance002',
    writable: false,
    readOnlyReason: 'election',
    lsn: 1204,
    schemaVersion: 1,
    clocks: null,
    memory: null,
    membership: {
      quorum: 2,
      members: names.map((each, index) => ({ id: index + 1, uuid: each, name: each })),
    },
    replication: names
      .filter((peer) => peer !== name)
      .map((peer) => ({ peer, upstream: follow, downstream: follow })),
    ...changes,
  };
}

const reachable = (status: NodeStatus): NodeView => ({
  name: status.name,
  uri: uri(status.name),
  reach: 'reachable',
  status,
  problem: null,
  lastSeenAt: new Date(0),
  clocksAhead: null,
});

const unreachable = (name: string, problem: string): NodeView => ({
  name,
  uri: uri(name),
  reach: 'unreachable',
  status: statusOf(name),
  problem,
  lastSeenAt: null,
  clocksAhead: null,
});

const view = (changes: Partial<ReplicaSetView>): ReplicaSetView => ({
  state: 'led',
  term: 7,
  leader: 'instance002',
  previousLeader: null,
  quorum: 2,
  nodes: names.map((name) =>
    reachable(statusOf(name, name === 'instance002' ? { role: 'leader', writable: true } : {})),
  ),
  observedAt: new Date(0),
  ...changes,
});

const summaryWith = (other: NodeView) =>
  renderSummaryLine(view({}), (style, text) => `${style}: ${text}`, {
    allNodes: [...view({}).nodes, other],
  });

describe('the topology as text', () => {
  test('names sick nodes, a detour and the last resignation', () => {
    const leader = statusOf('instance002', {
      role: 'leader',
      writable: true,
      ...sick({ obstacle: 'cooldown' }),
    });
    const nodes = [
      reachable(statusOf('instance001', sick({ reason: 'starved', seconds: 3 }))),
      { ...reachable(leader), via: 'instance003' },
      reachable(statusOf('instance003', afterResignation('instance001', { term: 6, ageSeconds: 20 }))),
    ];
    expect(renderTopology('replicaset001', view({ nodes }), paintWithoutColors)).toContain(`
!  instance001 is sick: it has had too little CPU time for 3 s
!  instance002 is sick: it has had a slow disk for 12 s, but stays the leader: the previous leader has just resigned too
!  no direct connection from this host: detour to instance002 through instance003
   instance001 resigned because of a slow disk, 20 s ago in term 6
`);
    expect(renderSummaryLine(view({ nodes }), (style, text) => `${style}: ${text}`)).toBe(
      'red: Writes are slow or fail: leader instance002, 3 of 3 nodes reachable, replication healthy, ' +
        'sick: instance001, instance002, detour to instance002 through instance003',
    );
  });

  test('shows a healthy replica set', () => {
    expect(`\n${renderTopology('replicaset001', view({}), paintWithoutColors)}\n`).toBe(`
replicaset001  term 7, quorum 2 of 3, leader instance002, writable

   node         uri             role      id  term  lsn   version  package  declaration   uptime
   instance001  127.0.0.1:3301  follower  1   7     1204  3.3.0    0.5.0    0123456789ab  75 s
*  instance002  127.0.0.1:3302  leader    2   7     1204  3.3.0    0.5.0    0123456789ab  75 s
   instance003  127.0.0.1:3303  follower  3   7     1204  3.3.0    0.5.0    0123456789ab  75 s

   node         peer         upstream (from peer)  downstream (to peer)
   instance001  instance002  follow, lag 0.3 ms    follow, lag 0.3 ms
   instance001  instance003  follow, lag 0.3 ms    follow, lag 0.3 ms
   instance002  instance001  follow, lag 0.3 ms    follow, lag 0.3 ms
   instance002  instance003  follow, lag 0.3 ms    follow, lag 0.3 ms
   instance003  instance001  follow, lag 0.3 ms    follow, lag 0.3 ms
   instance003  instance002  follow, lag 0.3 ms    follow, lag 0.3 ms
`);
  });

  test('has a summary line', () => {
    expect(renderSummaryLine(view({}), paintWithoutColors)).toBe(
      'Writable: leader instance002, 3 of 3 nodes reachable, replication healthy',
    );
    expect(renderSummaryLine(view({ state: 'no-quorum', leader: null }), paintWithoutColors)).toBe(
      'No writable leader: 3 of 3 nodes answer, 2 are needed to elect one',
    );
  });

  test.each<[Partial<NodeStatus>, string]>([
    [{ packageVersion: '0.5.1' }, 'package'],
    [{ declaration: declared('ba9876543210') }, 'declaration'],
    [{ packageVersion: undefined, declaration: undefined }, 'package and declaration'],
  ])('has no green summary while a reachable node of any shard differs: %#', (changes, what) => {
    const other = reachable(statusOf('instance004', changes));
    expect(summaryWith(other)).toMatch(new RegExp(`^yellow: .*, nodes differ in ${what}$`));
    expect(summaryWith({ ...other, reach: 'unreachable' })).toMatch(/^green: /);
  });

  test('marks a dead node, which is disconnected and stopped at the others', () => {
    const dead = { peer: 'instance001', upstream: disconnected, downstream: stopped };
    const links = (other: string) => [dead, { peer: other, upstream: follow, downstream: follow }];
    const nodes = [
      unreachable('instance001', 'connect ECONNREFUSED 127.0.0.1:3301'),
      reachable(
        statusOf('instance002', { role: 'leader', writable: true, replication: links('instance003') }),
      ),
      reachable(statusOf('instance003', { replication: links('instance002') })),
    ];
    expect(`\n${renderTopology('replicaset001', view({ nodes }), paintWithoutColors)}\n`).toBe(`
replicaset001  term 7, quorum 2 of 3, leader instance002, writable

   node         uri             role         id  term  lsn   version  package  declaration   uptime
   instance001  127.0.0.1:3301  unreachable  1   -     -     -        -        -             -       connect ECONNREFUSED 127.0.0.1:3301
*  instance002  127.0.0.1:3302  leader       2   7     1204  3.3.0    0.5.0    0123456789ab  75 s
   instance003  127.0.0.1:3303  follower     3   7     1204  3.3.0    0.5.0    0123456789ab  75 s

   node         peer         upstream (from peer)         downstream (to peer)
!  instance002  instance001  disconnected, idle for 12 s  stopped               Connection refused (check instance001 first)
   instance002  instance003  follow, lag 0.3 ms           follow, lag 0.3 ms
!  instance003  instance001  disconnected, idle for 12 s  stopped               Connection refused (check instance001 first)
   instance003  instance002  follow, lag 0.3 ms           follow, lag 0.3 ms
`);
    expect(renderSummaryLine(view({ nodes }), paintWithoutColors)).toBe(
      'Writable: leader instance002, 2 of 3 nodes reachable, replication broken in 2 of 4 rows',
    );
  });

  test('marks an orphan, which replicates but cannot lead yet', () => {
    const nodes = names.map((name) => {
      if (name === 'instance002') return reachable(statusOf(name, { role: 'leader', writable: true }));
      return reachable(statusOf(name, name === 'instance001' ? { readOnlyReason: 'orphan' } : {}));
    });
    expect(renderTopology('set', view({ nodes }), paintWithoutColors)).toContain(
      'follower, not ready (orphan)',
    );
    expect(renderSummaryLine(view({ nodes }), paintWithoutColors)).toBe(
      'Writable: leader instance002, 3 of 3 nodes reachable, replication healthy, cannot lead yet: instance001',
    );
  });

  test('has no lag of 100 years for a node that has not received a row yet', () => {
    const upstream = { ...follow, status: 'sync', lagSeconds: 100 * 365 * 24 * 3600 };
    const replication = [{ peer: 'instance002', upstream, downstream: follow }];
    const nodes = [reachable(statusOf('instance001', { replication }))];
    expect(renderTopology('set', view({ nodes }), paintWithoutColors)).toMatch(/instance002 +sync +follow/);
  });

  test('has the problems of declared spaces', () => {
    const message = 'title is unique, but rows 7 and 9 have equal values';
    const declarationProblems = [{ space: 'rooms', path: 'spaces.rooms.fields[1]', message }];
    expect(renderTopology('set', view({ declarationProblems }), paintWithoutColors)).toMatch(
      /\n\n {3}problems of the spaces in config\.yaml\n! {2}spaces\.rooms\.fields\[1\]: title is unique, but rows 7 and 9 have equal values$/,
    );
    expect(renderSummaryLine(view({ declarationProblems }), (style, text) => `${style}: ${text}`)).toBe(
      'yellow: Writable: leader instance002, 3 of 3 nodes reachable, replication healthy, problems of declared spaces: 1',
    );
  });

  test('has the reason if no node is reachable', () => {
    const nodes = names.map((name) => unreachable(name, 'connect ECONNREFUSED'));
    const text = renderTopology(
      'set',
      view({ state: 'no-quorum', leader: null, term: 0, nodes }),
      paintWithoutColors,
    );
    expect(text).toContain('no writable leader: 0 of 3 nodes answer, 2 are needed to elect one');
    expect(text).toContain('Replication unknown: no node reports it');
  });

  test('calls missing replication healthy only if there is one node', () => {
    const leader = reachable(statusOf('instance001', { role: 'leader', replication: [] }));
    const alone = view({ leader: 'instance001', nodes: [leader] });
    const growing = { ...alone, nodes: [leader, unreachable('instance002', 'connect ECONNREFUSED')] };

    expect(renderTopology('set', alone, paintWithoutColors)).toContain('No replication: there is one node');
    expect(renderSummaryLine(alone, paintWithoutColors)).toContain('replication healthy');
    expect(renderSummaryLine(growing, paintWithoutColors)).toContain('replication unknown');
  });

  test('marks an elected leader that is not writable', () => {
    const nodes = [reachable(statusOf('instance001', { role: 'leader', readOnlyReason: 'synchro' }))];
    expect(
      renderTopology('set', view({ state: 'electing', leader: null, nodes }), paintWithoutColors),
    ).toContain('leader, not writable (synchro)');
  });

  test('has the leader in green and unreachable nodes in red', () => {
    const nodes = [
      unreachable('instance001', 'gone'),
      reachable(statusOf('instance002', { role: 'leader', replication: [] })),
    ];
    const marked = renderTopology('set', view({ nodes }), (style, text) => `<${style}>${text}`);
    expect(marked).toMatch(/<red>.*instance001/);
    expect(marked).toMatch(/<green>\* .*instance002/);
  });

  test.each([
    ['led', null],
    ['electing', 'no writable leader: 3 of 3 nodes answer, none of them is elected and writable'],
    ['no-quorum', 'no writable leader: 3 of 3 nodes answer, 2 are needed to elect one'],
    [
      'split',
      'two nodes report that they lead one term: neither is used until an operator repairs the cluster',
    ],
  ] as const)('has the reason if there is no writable leader: %s', (state, reason) => {
    expect(explainNotWritable(view({ state }))).toBe(reason);
  });
});

test.each([
  [-0.00001, '0.0 ms'],
  [0.0003, '0.3 ms'],
  [0.25, '250 ms'],
  [12.4, '12 s'],
  [119, '119 s'],
  [600, '10 min'],
  [86_400, '24 h'],
  [864_000, '10 d'],
])('%d seconds are %s', (seconds, text) => {
  expect(formatDuration(seconds)).toBe(text);
});
