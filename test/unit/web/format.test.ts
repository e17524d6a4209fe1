import { expect, test } from 'vitest';
import { formatTimeSpan, formatLag, formatUptime, splitDuration } from '../../../web/console/state/format.js';
import { truncateMiddle } from '../../../web/console/state/truncate-middle.js';

test.each([
  [-3, '0 ms'],
  [0.4, '0 ms'],
  [14, '14 ms'],
  [1_000, '1.0 s'],
  [9_949, '9.9 s'],
  [9_950, '10 s'],
  [59_499, '59 s'],
  [59_500, '1 min'],
  [250_000, '4 min 10 s'],
  [7_500_000, '2 h 5 min'],
  [273_600_000, '3 d 4 h'],
])('a duration of %s ms is %s', (ms, text) => {
  expect(formatTimeSpan(ms)).toBe(text);
});

test('splitDuration separates the number from its unit', () => {
  expect(splitDuration(184)).toEqual({ value: '184', unit: 'ms' });
  expect(splitDuration(250_000)).toEqual({ value: '4', unit: 'min 10 s' });
});

test.each([
  [0.000_05, '0 ms'],
  [0.002_8, '2.8 ms'],
  // Clock skew can make a lag negative.
  [-0.002_8, '2.8 ms'],
  [0.25, '250 ms'],
  [3, '3.0 s'],
])('a lag of %s s is %s', (seconds, text) => {
  expect(formatLag(seconds)).toBe(text);
});

test.each([
  [0, '1 s'],
  [74, '1 min'],
  [7_500, '2 h'],
])('an uptime of %s s is %s', (seconds, text) => {
  expect(formatUptime(seconds)).toBe(text);
});

test('a long name is shortened in its middle', () => {
  expect(truncateMiddle('instance001', 11)).toBe('instance001');
  expect(truncateMiddle('storage-east-1a-replica-003', 12)).toBe('storag…a-003');
  expect(truncateMiddle('😀'.repeat(20), 5)).toBe('😀😀…😀😀');
});
