import { expect, onTestFinished, test, vi } from 'vitest';
import { renderProgress, withProgressBar } from '../../../src/cli/progress-bar.js';

test.each([
  [1_200, null, 'Exporting: 1,200 rows'],
  [0, 0, 'Exporting: 0 rows'],
  [1_200, 4_000, 'Exporting [######--------------] 30% 1,200 of 4,000 rows'],
  [5, 4, 'Exporting [####################] 100% 5 of 4 rows'],
])('%d of %s rows', (done, total, text) => {
  expect(renderProgress({ label: 'Exporting', done, total })).toBe(text);
});

test('a log file gets a line of progress every 10 s, until the work ends', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  using write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  const work = new Promise((resolve) => {
    setTimeout(resolve, 15_000, 'done');
  });
  const shown = withProgressBar(() => ({ label: 'Exporting', done: 5, total: null }), work);
  await vi.advanceTimersByTimeAsync(60_000);
  expect([await shown, write.mock.calls]).toEqual(['done', [['Exporting: 5 rows\n']]]);
});
