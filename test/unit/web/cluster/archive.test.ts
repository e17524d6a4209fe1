import { expect, test } from 'vitest';
import { listHealthNotices } from '../../../../web/console/state/health-notices.js';
import { topology } from './cluster-fixtures.js';

const withArchive = (ageSeconds: number, isRunning: boolean) =>
  topology(['a'], { archive: { ageSeconds, isRunning } });

test('there is no notice without an archive, or while the archive is at most a minute behind', () => {
  expect(listHealthNotices([topology(['a']), withArchive(60, false)])).toEqual([]);
});

test.each([
  [61, true, 'Archive: running, 1 min behind', false],
  [600, false, 'Archive: not running, 10 min behind', false],
  [7_200, false, 'Archive: not running, 2 h behind', true],
])('an archive with an age of %d s has a notice', (ageSeconds, isRunning, label, isSevere) => {
  expect(listHealthNotices([withArchive(ageSeconds, isRunning)])).toMatchObject([{ label, isSevere }]);
});

test('several shards have one notice, with the greatest age', () => {
  const shards = [withArchive(120, true), withArchive(300, true), withArchive(1, true)];
  expect(listHealthNotices(shards)).toMatchObject([{ label: 'Archive: running, 5 min behind' }]);
});
