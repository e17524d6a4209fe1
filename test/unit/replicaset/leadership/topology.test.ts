import { beforeEach, expect, test } from 'vitest';
import { findClusterNode, toTopology } from '../../../../src/leadership/topology.js';
import { FakeReplicaSet } from '../../../support/fakes/fake-replica-set.js';
import { ManualClock } from '../../../support/fakes/manual-clock.js';

let replicaSet: FakeReplicaSet;
beforeEach(() => {
  replicaSet = new FakeReplicaSet(new ManualClock());
});

test('the leader is the only writable node', () => {
  // It does not know yet that another node was elected.
  replicaSet.observeNode('instance003', {}, { role: 'leader', writable: true });
  const { leader, writable, quorum, nodes } = toTopology(replicaSet.view);
  expect({ leader: leader?.name, writable, quorum }).toEqual({
    leader: 'instance001',
    writable: true,
    quorum: 2,
  });
  expect(nodes.map((node) => [node.name, node.role, node.writable])).toEqual([
    ['instance001', 'LEADER', true],
    ['instance002', 'FOLLOWER', false],
    ['instance003', 'LEADER', false],
  ]);
});

test('without a leader no node is writable, whatever the nodes report', () => {
  replicaSet.observe({ state: 'electing', leader: null });
  const { leader, writable, nodes } = toTopology(replicaSet.view);
  expect({ leader, writable }).toEqual({ leader: null, writable: false });
  expect(nodes.some((node) => node.writable)).toBe(false);
});

test('an unreachable node keeps its last term and version, but not its role and replication', () => {
  replicaSet.observeNode('instance002', {
    reach: 'unreachable',
    problem: 'connect ECONNREFUSED 127.0.0.1:3302',
  });
  const node = toTopology(replicaSet.view).nodes[1];
  expect(node).toMatchObject({
    role: 'UNREACHABLE',
    reachable: false,
    writable: false,
    readOnlyReason: null,
    term: 1,
    lsn: 100,
    version: '3.3.0',
    uptimeSeconds: null,
    replication: [],
  });
  expect(node?.lastSeenAt).toBeInstanceOf(Date);
});

test('a node without an observation has a name and an address', () => {
  replicaSet.observeNode('instance002', { reach: 'unknown', lastSeenAt: null });
  const nodes = replicaSet.view.nodes.map((node) => ({
    ...node,
    status: node.name === 'instance002' ? null : node.status,
  }));
  replicaSet.observe({ nodes });
  expect(toTopology(replicaSet.view).nodes[1]).toMatchObject({
    name: 'instance002',
    uri: '127.0.0.1:3302',
    role: 'UNREACHABLE',
    term: null,
    lsn: null,
    lastSeenAt: null,
  });
});

test('a node that has not joined has no log position', () => {
  replicaSet.observeNode('instance002', {}, { lsn: -1 });
  expect(findClusterNode('instance002', replicaSet.view)?.lsn).toBeNull();
});

test('nodeNamed() returns null for null and for unknown names', () => {
  expect(findClusterNode(null, replicaSet.view)).toBeNull();
  expect(findClusterNode('instance009', replicaSet.view)).toBeNull();
});
