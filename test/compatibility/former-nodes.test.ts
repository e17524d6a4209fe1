import { beforeAll, describe, expect, test } from 'vitest';
import { waitForSchema } from '../../tools/testkit/wait-for-schema.js';
import { waitFor } from '../../tools/testkit/wait-for.js';
import { useCluster } from '../support/cluster.js';
import { needs } from '../support/needs.js';
import { waitForReplication } from '../support/replication.js';
import { withConfigOf } from './releases.js';

/* During an upgrade, nodes of version 0.1 call functions that have other names and replies today. Tarantool 2.6 elects by others. */

const measureLog = `return require('replicaset.candidate_backoff').log_length()`;

describe('a node of version 0.1', needs('Tarantool 3'), () => {
  const cluster = useCluster({ adjust: withConfigOf('0.1.0', 'tarantool3') });
  let leader: string;
  let term: number;
  let followers: readonly string[];
  beforeAll(async () => {
    leader = await cluster().waitForLeader();
    await waitForSchema(cluster());
    await waitForReplication(cluster());
    ({ term } = await cluster().status(leader));
    followers = cluster().names.filter((name) => name !== leader);
  });

  /** Calls a function of version 0.1 on a follower. */
  const call = (name: string, argument: unknown, follower = followers[0] ?? '') =>
    cluster().evaluate(follower, `return replicaset.${name}(...)`, argument);

  test('learns from a follower whether the process of the leader has exited', async () => {
    expect(await call('sees_leader_gone', leader)).toEqual({
      status: 'ok',
      gone: false,
      progress: expect.any(Number),
      term,
    });
  });

  test.each([
    { progress: 0, lets: false },
    { progress: 1_000_000, lets: true },
  ])('is let stand for election if its log is long enough: $progress rows', async ({ progress, lets }) => {
    const request = { candidate: 'instance000', term, progress };
    expect(await call('let_stand', request, followers[1])).toEqual({ status: 'ok', lets });
  });

  test('transfers leadership to a node of today', async () => {
    expect(await call('may_succeed', { leader, term })).toMatchObject({ status: 'ok', has_stopped: false });
    const request = { leader, term };
    expect(await call('stand_for_election', request)).toEqual({ status: 'ok', is_elected: false });
    const isHandingOver = 'replicaset.is_handing_over = function() return {is_wanted = true} end';
    await cluster().evaluate(leader, isHandingOver);
    // As a leader does before a transfer: a node that is behind gets no votes.
    await waitFor('all nodes have the same log', async () => {
      const lengths = cluster().names.map((name) => cluster().evaluate(name, measureLog));
      return new Set(await Promise.all(lengths)).size === 1;
    });
    expect(await call('stand_for_election', request)).toEqual({ status: 'ok', is_elected: true });
    expect(await cluster().waitForLeader({ not: leader })).toBe(followers[0]);
  });
});
