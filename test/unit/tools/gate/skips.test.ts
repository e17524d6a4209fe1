import { expect, test } from 'vitest';
import { describeSkips, type FileResult, findSkips } from '../../../../tools/gate/test-results.js';

/** The outcome of one run of a test: it ran, or it was skipped for lack of these needs. */
type Outcome = 'ran' | string[];

const toResult = (outcome: Outcome): FileResult => ({
  file: 'a.test.ts',
  durationMs: 1,
  tests: [{ name: 'works', isSkipped: outcome !== 'ran', missingNeeds: outcome === 'ran' ? [] : outcome }],
});

const findSkipsOf = (...outcomes: Outcome[]) => findSkips(outcomes.map(toResult), ['vshard']);

test('a test that has run with one version is not skipped', () => {
  expect(findSkipsOf(['Tarantool 3'], 'ran')).toEqual({ expected: [], unexpected: [] });
});

test('a skip is expected if one run lacked only what is excused', () => {
  expect(findSkipsOf(['Tarantool 3', 'vshard'], ['vshard'])).toMatchObject({
    expected: [{ name: 'works', missingNeeds: ['vshard'] }],
    unexpected: [],
  });
});

test.each<[string, Outcome[]]>([
  ['has run with neither version', [['Tarantool 3'], ['Tarantool 2']]],
  ['also lacks something that is not excused', [['vshard', 'Chromium']]],
  ['gives no reason, even if it has run with another version', [[], 'ran']],
])('a skip is unexpected if the test %s', (_, outcomes) => {
  const { expected, unexpected } = findSkipsOf(...outcomes);
  expect(expected).toEqual([]);
  expect(unexpected[0]).toMatchObject({ file: 'a.test.ts', name: 'works' });
});

test('skips are listed by reason and file', () => {
  const skips = [
    { file: 'a.test.ts', name: 'first', missingNeeds: ['Chromium'] },
    { file: 'b.test.ts', name: 'first', missingNeeds: ['vshard', 'IPv6'] },
    { file: 'a.test.ts', name: 'second', missingNeeds: ['Chromium'] },
  ];
  expect(describeSkips(skips)).toEqual([
    'Skipped for lack of Chromium. Install chromium-headless-shell, or set CHROMIUM to the path of a Chromium or Chrome.',
    '  a.test.ts (2 tests)',
    'Skipped for lack of vshard and IPv6. Install that module where Tarantool 3 finds it.',
    '  b.test.ts (1 test)',
  ]);
});
