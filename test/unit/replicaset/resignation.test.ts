import { describe, expect, test } from 'vitest';
import { ReplicaSetTracker } from '../../../src/replicaset/tracker.js';
import type { NodeStatus } from '../../../src/tarantool/node-status.js';
import { ManualClock } from '../../support/fakes/manual-clock.js';
import { afterResignation, healthy, sick } from '../../support/fakes/node-health.js';
import { MemoryLog } from './memory-log.js';
import { parseNews } from './notation.js';

/** Node 1 leads term 5. */
function track() {
  const log = new MemoryLog();
  const nodes = ['1', '2', '3'].map((name) => ({ name, uri: `${name}:3301` }));
  const tracker = new ReplicaSetTracker({ nodes, clock: new ManualClock(), log });
  function hear(news: string, more: Partial<NodeStatus> = {}): void {
    const observation = parseNews(news, tracker.revision);
    if (observation.kind !== 'answered') return tracker.observe(observation);
    tracker.observe({ ...observation, status: { ...observation.status, ...more } });
  }
  for (const news of ['1:L5', '2:F5>1', '3:F5>1']) hear(news);
  log.lines.length = 0;
  const reasons = () => tracker.history.slice(1).map(({ kind, reason }) => `${kind} ${reason ?? '-'}`);
  const resignationLines = () => log.lines.filter((line) => line.includes('resigned because'));
  return { hear, reasons, resignationLines, log };
}

const resigned = afterResignation('1', { term: 5 });

describe('the reason of a resignation', () => {
  test('is in the loss and in the next election, and once in the log', () => {
    const { hear, reasons, resignationLines } = track();
    hear('1:F5>0', resigned);
    hear('2:L6');
    expect(reasons()).toEqual(['LOST slow-disk', 'ELECTED slow-disk']);
    expect(resignationLines()).toEqual(['warn 1 resigned because of a slow disk']);
  });

  test('comes from a follower if the old leader is silent', () => {
    const { hear, reasons, resignationLines } = track();
    hear('1:X');
    hear('2:L6', afterResignation('1', { term: 5, reason: 'starved' }));
    expect(reasons()).toEqual(['LOST -', 'ELECTED starved']);
    expect(resignationLines()).toEqual(['warn 1 resigned because of too little CPU time']);
  });

  test('is found after terms without a leader', () => {
    const { hear, reasons } = track();
    hear('2:L8', resigned);
    expect(reasons()).toEqual(['LOST slow-disk', 'ELECTED slow-disk']);
  });

  test('is not given to a later failure of the successor, or of the same node', () => {
    const { hear, reasons } = track();
    hear('2:L6', resigned);
    hear('2:X');
    hear('1:L7', resigned);
    hear('1:X');
    expect(reasons()).toEqual(['LOST slow-disk', 'ELECTED slow-disk', 'LOST -', 'ELECTED -', 'LOST -']);
  });
});

test('a sickness is logged when it begins, meets an obstacle and ends, and not at each poll', () => {
  const { hear, log } = track();
  hear('1:L5', healthy());
  hear('1:L5', sick({ seconds: 1 }));
  hear('1:L5', sick({ seconds: 2 }));
  hear('1:L5', sick({ seconds: 3, obstacle: 'no-healthy-majority' }));
  hear('1:L5', sick({ seconds: 4, obstacle: 'no-healthy-majority' }));
  hear('1:L5', healthy());
  expect(log.lines).toEqual([
    'warn 1 is sick: it has a slow disk',
    'warn 1 is sick: it has a slow disk, but stays the leader: the other healthy nodes do not form a majority',
    'info 1 is healthy again',
  ]);
});
