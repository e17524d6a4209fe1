import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { systemClock } from '../../../src/base/clock.js';
import { NodeOutdatedError } from '../../../src/replicaset/errors.js';
import {
  type ReportedDeclarationProblem,
  type NodeStatus,
  parseNodeStatus,
} from '../../../src/tarantool/node-status.js';
import { FakeCluster } from './fake-cluster.js';
import { statusReply } from './fake-node.js';
import { followerOf, leaderOf } from './notation.js';

const unknownDepartment: ReportedDeclarationProblem = {
  space: 'employees',
  path: 'spaces.employees.fields[4]',
  message: 'department_id of rows 7, 9 and 12 refers to no row of departments',
};
const equalTitles: ReportedDeclarationProblem = {
  space: 'rooms',
  path: 'spaces.rooms.fields[1]',
  message: 'title is unique, but rows 1 and 2 have equal values',
};
const both = [unknownDepartment, equalTitles];

const withProblems = (status: NodeStatus, ...declarationProblems: readonly ReportedDeclarationProblem[]) => ({
  ...status,
  ...(declarationProblems.length > 0 && { declarationProblems }),
});

const parseProblems = (...problems: readonly ReportedDeclarationProblem[]) =>
  parseNodeStatus(statusReply(withProblems(leaderOf('a', 1), ...problems))).declarationProblems;

describe('the status of a node', () => {
  test('has its problems in the order of their paths, whatever the order in Lua', () => {
    expect(parseProblems(equalTitles, unknownDepartment)).toEqual(both);
    expect(parseProblems(...both)).toEqual(both);
  });

  test('has no list of problems if it is missing or empty', () => {
    for (const given of [undefined, null, []])
      expect(
        parseNodeStatus({ ...statusReply(leaderOf('a', 1)), declaration_problems: given })
          .declarationProblems,
      ).toBeUndefined();
  });

  test('can have more problems than agreed: the node stays reachable', () => {
    const many = Array.from({ length: 30 }, () => unknownDepartment);
    expect(parseProblems(...many)).toHaveLength(20);
  });
});

describe('the problems of the replica set', () => {
  let cluster: FakeCluster;
  beforeEach(() => {
    vi.useFakeTimers();
    cluster = new FakeCluster();
  });
  afterEach(async () => {
    await cluster.replicaSet.stop();
    vi.useRealTimers();
  });

  const seen = () => cluster.replicaSet.view.declarationProblems;
  const warnings = () => cluster.log.lines.filter((line) => line.includes('declared spaces'));

  test('are those that the leader reports, and are logged once', async () => {
    await cluster.start(
      withProblems(leaderOf('a', 1), ...both),
      withProblems(followerOf('a', 'b'), equalTitles),
      followerOf('a', 'c'),
    );
    await vi.advanceTimersByTimeAsync(1_000);
    expect(seen()).toEqual(both);
    expect(warnings()).toEqual([
      'warn Problems of the declared spaces: ' +
        'spaces.employees.fields[4]: department_id of rows 7, 9 and 12 refers to no row of departments; ' +
        'spaces.rooms.fields[1]: title is unique, but rows 1 and 2 have equal values',
    ]);
  });

  test('do not change by a failover, although a new leader reports only some until it has looked at the rows', async () => {
    await cluster.start(withProblems(leaderOf('a', 1), ...both), followerOf('a', 'b'), followerOf('a', 'c'));
    const before = seen();
    cluster.kill('a');
    await cluster.say(leaderOf('b', 2), followerOf('b', 'c', { term: 2 }));
    expect(cluster.replicaSet.view.leader).toBe('b');
    expect(seen()).toBe(before);
    await cluster.say(withProblems(leaderOf('b', 2), equalTitles));
    expect(seen()).toBe(before);
    await cluster.say(withProblems(leaderOf('b', 2), ...both));
    await vi.advanceTimersByTimeAsync(10_000);
    expect(seen()).toBe(before);
    expect(warnings()).toHaveLength(1);
  });

  test('end when the leader reports none any more, a new leader after some seconds', async () => {
    await cluster.start(
      withProblems(leaderOf('a', 1), equalTitles),
      followerOf('a', 'b'),
      followerOf('a', 'c'),
    );
    await vi.advanceTimersByTimeAsync(6_000);
    await cluster.say(leaderOf('a', 1));
    await vi.advanceTimersByTimeAsync(1_000);
    expect(seen()).toBeUndefined();
    expect(warnings().at(-1)).toBe('info The declared spaces have no problems any more');
  });

  test('are in the error of a request for their space, within milliseconds', async () => {
    await cluster.start(withProblems(leaderOf('a', 1), ...both), followerOf('a', 'b'), followerOf('a', 'c'));
    cluster.node('a').onCall = (call) => call.fail('UNSUPPORTED');
    const read = async (space: string): Promise<unknown> => {
      const pages = [{ space, limit: 1 }];
      const deadlineAt = systemClock.now() + 60_000;
      const result = cluster.replicaSet
        .read({ op: 'read', reads: pages }, { target: { kind: 'leader' }, deadlineAt })
        .catch((error: unknown) => error);
      await vi.advanceTimersByTimeAsync(100);
      return result;
    };
    expect(await read('employees')).toEqual(new NodeOutdatedError('a', { problems: [unknownDepartment] }));
    expect(new NodeOutdatedError('a', { problems: [unknownDepartment] }).message).toBe(
      'a cannot serve part of this request: it cannot apply spaces.employees.fields[4]',
    );
    expect(await read('offices')).toMatchObject({ message: expect.stringContaining('older version') });
  });
});
