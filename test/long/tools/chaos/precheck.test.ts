import { describe, expect, test } from 'vitest';
import type { NodeView, ReplicaSetView } from '../../../../src/replicaset/view.js';
import { findKillBlocker } from '../../../../tools/chaos/precheck.js';

const now = new Date(1_000_000);
const node = (name: string, changes: Partial<NodeView> = {}): NodeView => ({
  name,
  uri: `${name}:3301`,
  reach: 'reachable',
  status: null,
  problem: null,
  lastSeenAt: now,
  clocksAhead: null,
  ...changes,
});
const unreachable = (name: string) => node(name, { reach: 'unreachable', lastSeenAt: null });

function view(nodes: readonly NodeView[], changes: Partial<ReplicaSetView> = {}): ReplicaSetView {
  const quorum = Math.floor(nodes.length / 2) + 1;
  const healthy = { state: 'led', term: 3, leader: 'a', previousLeader: null } as const;
  return { ...healthy, quorum, nodes, observedAt: now, ...changes };
}

describe('The leader', () => {
  const all = [node('a'), node('b'), node('c')];

  test('may be killed while all nodes are reachable', () => {
    expect(findKillBlocker(view(all))).toBeNull();
  });

  test.each([
    ['a node is down', view([node('a'), node('b'), unreachable('c')]), 'c of 3 nodes is unreachable'],
    ['two nodes are down', view([node('a'), unreachable('b'), unreachable('c')]), 'b and c of 3 nodes are'],
    ['a node has not been polled yet', view([...all.slice(1), node('a', { reach: 'unknown' })]), 'a of 3'],
    ['there is no leader', view(all, { state: 'electing', leader: null }), 'no writable leader'],
    ['two nodes report that they lead', view(all, { state: 'split', leader: null }), 'two nodes report'],
    ['the others would have no quorum', view([node('a'), node('b')]), 'with 2 nodes'],
    [
      'a node has not responded for a while, although it counts as reachable',
      view([node('a'), node('b'), node('c', { lastSeenAt: new Date(+now - 1_500) })]),
      'c has not responded for a second',
    ],
  ])('must not be killed if %s', (_, seen, reason) => {
    expect(findKillBlocker(seen)).toContain(reason);
  });
});
