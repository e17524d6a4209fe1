import { expect, test } from 'vitest';
import { decideReplicaHealth } from '../../../../src/admin/backup/archive/replica-health.js';

const follow = { status: 'follow', message: '' };
const down = { status: 'disconnected', message: 'Connection refused' };
const noLogs = { status: 'loading', message: 'Missing .xlog file between LSN 5 {1: 5} and 9 {1: 9}' };
const diskFull = { status: 'stopped', message: 'Failed to write to disk' };
const splitBrain = { status: 'stopped', message: 'Split-Brain discovered' };

test.each([
  ['all nodes are down', [down, down], 'healthy'],
  ['one node still has the logs', [noLogs, follow], 'healthy'],
  ['no reachable node has the logs', [noLogs, down], 'broken'],
  ['the disk is full', [diskFull, follow], 'stopped'],
  ['the nodes have another history', [splitBrain, splitBrain], 'broken'],
])('if %s', (_, upstreams, kind) => {
  expect(decideReplicaHealth({ markAt: 1, positions: {}, upstreams }, undefined).kind).toBe(kind);
});

test('a replica that has passed a mark without getting it is broken, and one that is behind is not', () => {
  const mark = { at: 2, nodeId: 1, lsn: 50 };
  const decideAt = (lsn: number) =>
    decideReplicaHealth({ markAt: 1, positions: { 1: lsn }, upstreams: [follow] }, mark);
  expect([decideAt(49).kind, decideAt(50).kind]).toEqual(['healthy', 'broken']);
});
