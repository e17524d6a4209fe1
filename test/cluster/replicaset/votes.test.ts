import { beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { useCluster } from '../../support/cluster.js';
import { needs } from '../../support/needs.js';

/* The rules for votes (Raft 5.2 and 5.4.1). One node runs, and the test sends the requests of the other two. */

describe('a node of Tarantool 2.6', needs('Tarantool 2'), () => {
  const cluster = useCluster();
  let voter: string;
  let first: string;
  let second: string;
  /** The term after that of the voter. */
  let term: number;
  /** The end of the voter's log. */
  let log: { readonly term: number; readonly length: number };

  beforeAll(async () => {
    voter = await cluster().waitForLeader();
    [first = '', second = ''] = cluster().names.filter((name) => name !== voter);
    await restartAlone();
  });
  beforeEach(async () => {
    term = (await cluster().status(voter)).term + 1;
    log = Object(await cluster().evaluate(voter, `return require('tarantool2.log_position').now()`));
  });

  async function restartAlone(): Promise<void> {
    await cluster().killAll();
    await cluster().restart(voter);
    await waitFor(`${voter} takes part in elections`, () =>
      cluster().evaluate(voter, 'return election.state().has_started'),
    );
    await waitFor(`${voter} reports its status`, () => cluster().status(voter));
  }

  const votesFor = (candidate: string, changes: object = {}) =>
    cluster().evaluate(voter, 'return election.vote(...).granted', { candidate, term, log, ...changes });

  test.each([
    ['is shorter', () => ({ term: log.term, length: log.length - 1 })],
    ['ends in an earlier term', () => ({ term: log.term - 1, length: log.length + 1 })],
  ])('votes for no candidate whose log %s', async (_, outdated) => {
    expect({
      preVote: await votesFor(first, { log: outdated(), is_trial: true }),
      newTerm: await votesFor(first, { log: outdated() }),
      sameTerm: await votesFor(first, { log: outdated() }),
    }).toEqual({ preVote: false, newTerm: false, sameTerm: false });
    expect(await votesFor(second)).toBe(true);
  });

  test('votes for one candidate in a term, also after a restart', async () => {
    expect([await votesFor(first), await votesFor(second)]).toEqual([true, false]);
    await restartAlone();
    expect([await votesFor(second), await votesFor(first)]).toEqual([false, true]);
  });

  test('votes neither for a node that is not a member nor in an earlier term', async () => {
    expect(await votesFor('instance009')).toBe(false);
    expect(await votesFor(first)).toBe(true);
    expect(await votesFor(first, { term: term - 1 })).toBe(false);
  });
});
