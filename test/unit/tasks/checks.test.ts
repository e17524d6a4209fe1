import { expect, test } from 'vitest';
import { runChecks } from '../../../src/admin/checks/findings.js';
import { taskChecks } from '../../../src/admin/checks/task-checks.js';
import type { KindSummary } from '../../../src/tasks/admin/model.js';

const healthy: KindSummary = {
  name: 'mail',
  waiting: 3,
  running: 1,
  failed: 0,
  oldestDueSeconds: 2,
  isFull: false,
  backlog: null,
  backlogShare: 0,
  isKnown: true,
  unrecordedSpace: null,
};

function check(changes: Partial<KindSummary>, { isPaused = false } = {}): readonly string[] {
  const summary = { isPaused, kinds: [{ ...healthy, ...changes }] };
  const findings = runChecks(taskChecks, { kind: 'summary', summary, unrecorded: [] });
  return findings.map(({ level, text }) => `${level}: ${text}`);
}

test.each<[Partial<KindSummary>, string]>([
  [{}, 'ok: 3 waiting, 1 running, 0 failed'],
  [{ isFull: true }, 'warning: mail: the queue is full'],
  [{ oldestDueSeconds: 600 }, 'warning: mail: a task has been due for 10 min'],
  [
    { oldestDueSeconds: 600, isKnown: false },
    'warning: mail: 3 waiting, and no running gateway knows this name',
  ],
])('%o is judged', (changes, finding) => {
  expect(check(changes)).toEqual([finding]);
});

test('a pause explains overdue tasks', () => {
  expect(check({ oldestDueSeconds: 600 }, { isPaused: true })).toEqual([
    expect.stringContaining('are paused'),
  ]);
});
