import { expect, test } from 'vitest';
import { checkExplanations, explainFaults } from '../../../../tools/chaos/faults/check-leadership.js';
import type { ReceivedEvent } from '../../../../tools/chaos/checks/check-subscribers.js';
import { measureWriteGaps } from '../../../../tools/chaos/faults/write-gaps.js';
import { injected, received } from './run-fixture.js';

/** The leader freezes at 1,000 ms, and the next is elected at 2,000 ms. The writer has a reply every 10 ms before and after. */
function check(elected: Partial<ReceivedEvent>): string[] {
  const fault = injected(1_000, { kind: 'freeze', durationMs: 1_500 }, { recoveredAt: 2_500 });
  const times = Array.from({ length: 300 }, (_, index) => 10 * index);
  const acknowledgedAt = times.filter((at) => at <= 1_000 || at > 2_000);
  const events = [
    received(0, { sequence: 1, kind: 'CURRENT', term: 5, leader: 'a' }),
    received(2_000, { sequence: 2, kind: 'LOST', term: 5, leader: null }),
    received(2_000, { sequence: 3, kind: 'ELECTED', term: 6, leader: 'b', ...elected }),
  ];
  return [...checkExplanations(explainFaults(measureWriteGaps([fault], acknowledgedAt, 3_000), events))];
}

test('the check of leadership accepts the cause of the fault, and a time near the pause', () => {
  expect(check({ cause: 'SILENT', leaderlessMs: 1_150 })).toEqual([]);
});

test('the check of leadership finds a wrong cause, and a time that is too short', () => {
  expect(check({ cause: 'DIED', leaderlessMs: 0 })).toEqual([
    'fault 1 (freeze a): the cause is DIED',
    'fault 1 (freeze a): 0 ms without a leader, but the writer has waited for 1000 ms',
  ]);
});

test('the cause is also checked if the longest pause of the writer comes after the election', () => {
  const fault = injected(1_000, {}, { recoveredAt: 2_500 });
  const events = [
    received(0, { sequence: 1, kind: 'CURRENT', term: 5, leader: 'a' }),
    received(1_010, { sequence: 3, kind: 'ELECTED', term: 6, leader: 'b', cause: 'SILENT', leaderlessMs: 9 }),
  ];
  const explained = explainFaults(measureWriteGaps([fault], [1_012, 2_900], 3_000), events);
  expect([...checkExplanations(explained)]).toEqual(['fault 1 (kill a): the cause is SILENT']);
});
