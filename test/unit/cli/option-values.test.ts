import { expect, test } from 'vitest';
import { parseDuration, timeSyntax } from '../../../src/cli/option-values.js';

test('a duration can have the whole name of its unit', () => {
  const texts = ['90s', '20sec', '5 minutes', '1min', '2 hours', '7 days', '1 month', '5ms'];
  expect(texts.map(parseDuration)).toEqual([90e3, 20e3, 300e3, 60e3, 7200e3, 604_800e3, null, null]);
});

test('a time can be the output of date in UTC, but in no zone whose name is ambiguous', () => {
  expect(timeSyntax.parse('Tue Dec  1 18:41:49 UTC 2026')).toEqual(new Date('2026-12-01T18:41:49Z'));
  expect(timeSyntax.parse('Tue Dec  1 18:41:49 CST 2026')).toBeNull();
});
