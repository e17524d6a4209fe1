import { describe, expect, test } from 'vitest';
import { type Add, type AddsResult, checkAdds } from '../../../../tools/testkit/check-adds.js';

const ok = (name: string): Add => ({ name, outcome: { kind: 'ok', value: 1 } });
const failed = (name: string): Add => ({ name, outcome: { kind: 'failed', code: 'CLUSTER_UNAVAILABLE' } });
const unknown = (name: string): Add => ({ name, outcome: { kind: 'unknown', code: 'OUTCOME_UNKNOWN' } });

const adds = [ok('a'), ok('b'), failed('c'), unknown('d'), unknown('e')];

/** The problems with the names on two nodes. */
function problemsOf(first: readonly string[], second: readonly string[]): Partial<AddsResult> {
  const { lost, duplicated, falselyRejected, diverged, unrequested } = checkAdds(
    adds,
    new Map([
      ['one', first],
      ['two', second],
    ]),
  );
  const all = { lost, duplicated, falselyRejected, diverged, unrequested };
  return Object.fromEntries(Object.entries(all).filter(([, names]) => names.length > 0));
}

describe('The check of additions', () => {
  test('passes if every acknowledged name is stored once, and those of unknown outcome at most once', () => {
    expect(problemsOf(['a', 'b', 'd'], ['b', 'd', 'a'])).toEqual({});
    expect(checkAdds(adds, new Map([['one', ['a', 'b', 'd']]]))).toMatchObject({
      acknowledged: 2,
      unknown: 2,
      unknownApplied: 1,
    });
  });

  test.each<[string, string[], string[], Partial<AddsResult>]>([
    ['lost on every node', ['a'], ['a'], { lost: ['b'] }],
    ['lost on one node', ['a', 'b'], ['a'], { lost: ['b'], diverged: ['b'] }],
    ['stored twice', ['a', 'b', 'a'], ['a', 'b', 'a'], { duplicated: ['a'] }],
    [
      'of unknown outcome and stored twice',
      ['a', 'b', 'd', 'd'],
      ['a', 'b', 'd', 'd'],
      { duplicated: ['d'] },
    ],
    [
      'stored although it was reported as not applied',
      ['a', 'b', 'c'],
      ['a', 'b', 'c'],
      { falselyRejected: ['c'] },
    ],
    ['of unknown outcome and stored on one node only', ['a', 'b', 'd'], ['a', 'b'], { diverged: ['d'] }],
    ['stored and never requested', ['a', 'b', 'x'], ['a', 'b', 'x'], { unrequested: ['x'] }],
  ])('finds a name that is %s', (_, first, second, expected) => {
    expect(problemsOf(first, second)).toEqual(expected);
  });
});
