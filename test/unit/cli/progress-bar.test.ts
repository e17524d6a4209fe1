import { expect, test } from 'vitest';
import { renderProgress } from '../../../src/cli/progress-bar.js';

test.each([
  [1_200, null, 'Exporting: 1,200 rows'],
  [0, 0, 'Exporting: 0 rows'],
  [1_200, 4_000, 'Exporting [######--------------] 30% 1,200 of 4,000 rows'],
  [5, 4, 'Exporting [####################] 100% 5 of 4 rows'],
])('%d of %s rows', (done, total, text) => {
  expect(renderProgress({ label: 'Exporting', done, total })).toBe(text);
});
