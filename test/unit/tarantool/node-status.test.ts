import { describe, expect, test } from 'vitest';
import { parseNodeStatus } from '../../../src/tarantool/node-status.js';

/** The reply of a follower in a cluster of three nodes. */
const answer = {
  status: 'ok',
  name: 'instance002',
  instance_uuid: '0c8f3a7e-0000-4000-8000-000000000002',
  boot_id: '5b0d7f60-0000-4000-8000-000000000001',
  version: '2.6.0-0-g47aa4e01e',
  protocol: 2,
  uptime: 12.5,
  pid: 4711,
  role: 'follower',
  term: 3,
  leader: 'instance001',
  writable: false,
  read_only_reason: 'election',
  lsn: 17,
  schema_version: 1,
  monotonic_time: 2.5,
  wall_time: 1_700_000_000.25,
  memory: { used: 3, limit: 8 },
  replication: [
    {
      peer: 'instance001',
      upstream: { status: 'follow', lag: 0.0003, idle: 0.1 },
      downstream: { status: 'follow', idle: 0.2 },
    },
    {
      peer: 'instance003',
      upstream: { status: 'disconnected', idle: 9, message: 'connect, called on fd 28' },
    },
  ],
};

describe('the status of a node', () => {
  test('has units in its names, and null for missing fields', () => {
    expect(parseNodeStatus(answer)).toEqual({
      name: 'instance002',
      instanceUuid: '0c8f3a7e-0000-4000-8000-000000000002',
      bootId: '5b0d7f60-0000-4000-8000-000000000001',
      version: '2.6.0-0-g47aa4e01e',
      protocol: 2,
      uptimeSeconds: 12.5,
      pid: 4711,
      role: 'follower',
      term: 3,
      leader: 'instance001',
      writable: false,
      readOnlyReason: 'election',
      lsn: 17,
      schemaVersion: 1,
      clocks: { monotonicMs: 2_500, wallMs: 1_700_000_000_250 },
      memory: { used: 3, limit: 8 },
      replication: [
        {
          peer: 'instance001',
          upstream: { status: 'follow', lagSeconds: 0.0003, idleSeconds: 0.1, message: null },
          downstream: { status: 'follow', lagSeconds: null, idleSeconds: 0.2, message: null },
        },
        {
          peer: 'instance003',
          upstream: {
            status: 'disconnected',
            lagSeconds: null,
            idleSeconds: 9,
            message: 'connect, called on fd 28',
          },
          downstream: null,
        },
      ],
    });
  });

  test('can have no leader and no reason', () => {
    const { leader: _leader, read_only_reason: _reason, ...rest } = answer;
    for (const value of [rest, { ...rest, leader: null, read_only_reason: null }]) {
      expect(parseNodeStatus(value)).toMatchObject({ leader: null, readOnlyReason: null });
    }
  });

  test.each([
    ['is up to date', { age: 1.5, mark_age: 0.5 }, true],
    ['makes its first copy', { age: 900, mark_age: 0.5 }, true],
    ['has waited for a failover', { age: 5, mark_age: 4 }, true],
    ['has stopped', { age: 17, mark_age: 16 }, false],
  ])('tells whether an archive that %s is running', (_, archive, isRunning) => {
    expect(parseNodeStatus({ ...answer, archive }).archive).toEqual({ ageSeconds: archive.age, isRunning });
  });

  test.each(['0.10.0', undefined])('is rejected if it is of the version %s', (version) => {
    expect(() => parseNodeStatus({ ...answer, protocol: undefined, package_version: version })).toThrow(
      'instance002 is older than version 0.11.0. Upgrade through 0.11.0, or stop the cluster first',
    );
  });

  test('can have unknown fields: nodes are upgraded before gateways', () => {
    expect(parseNodeStatus({ ...answer, mood: 'good' })).toEqual(parseNodeStatus(answer));
  });

  test.each([
    ['name', { name: '' }],
    ['boot_id', { boot_id: undefined }],
    ['role', { role: 'master' }],
    ['term', { term: 1.5 }],
    ['term', { term: '3' }],
    ['term', { term: -1 }],
    ['uptime', { uptime: Number.NaN }],
    ['pid', { pid: 1.5 }],
    ['leader', { leader: 1 }],
    ['writable', { writable: 'yes' }],
    ['lsn', { lsn: null }],
    ['replication', { replication: {} }],
    ['replication.0.upstream.status', { replication: [{ peer: 'a', upstream: { lag: 1 } }] }],
  ])('is rejected with the name of its invalid field %s', (field, change) => {
    expect(() => parseNodeStatus({ ...answer, ...change })).toThrow(`Not a node status: ${field}: `);
  });

  test('S07: is rejected if it claims to lead without a term', () => {
    const { term: _, ...withoutTerm } = { ...answer, role: 'leader', writable: true };
    expect(() => parseNodeStatus(withoutTerm)).toThrow('Not a node status: term: ');
  });

  test('is rejected with all problems at once', () => {
    expect(() => parseNodeStatus({ ...answer, term: 'x', lsn: 'y' })).toThrow(/term: .*; lsn: /);
    expect(() => parseNodeStatus('leader')).toThrow('Not a node status: reply: ');
  });
});
