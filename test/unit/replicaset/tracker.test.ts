import { describe, expect, it } from 'vitest';
import { ReplicaSetTracker } from '../../../src/replicaset/tracker.js';
import { ManualClock } from '../../support/fakes/manual-clock.js';
import { MemoryLog } from './memory-log.js';
import { describeEvent, describeView, parseNews } from './notation.js';

function track() {
  const log = new MemoryLog();
  const nodes = ['1', '2', '3'].map((name) => ({ name, uri: `${name}:3301` }));
  const tracker = new ReplicaSetTracker({ nodes, clock: new ManualClock(), log });
  const hear = (...news: string[]): void => {
    for (const text of news) tracker.observe(parseNews(text, tracker.revision));
  };
  return { tracker, hear, log };
}

describe('the tracker', () => {
  it('publishes every new view, and events only if leadership has changed', () => {
    const { tracker, hear } = track();
    const told: string[] = [];
    tracker.onView((view) => told.push(describeView(view)));
    tracker.onLeadership(({ sequence, kind }) => told.push(`${sequence} ${kind}`));
    hear('1:L5', '1:L5', '1:X');
    expect(told).toEqual(['led 1 t5', '1 ELECTED', 'led 1 t5', 'no-quorum t5', '2 LOST']);
  });

  it('has the new view and the new event when it calls listeners', () => {
    const { tracker, hear } = track();
    const seen: unknown[] = [];
    tracker.onView((view) => seen.push([tracker.view === view, tracker.history.length]));
    tracker.onLeadership((event) => seen.push([tracker.view.leader, tracker.history.at(-1) === event]));
    hear('1:L5');
    expect(seen).toEqual([
      [true, 1],
      ['1', true],
    ]);
  });

  it('calls listeners in the order of their subscription, until they are removed', () => {
    const { tracker, hear } = track();
    const called: string[] = [];
    const leave = tracker.onView(() => called.push('first'));
    tracker.onView(() => called.push('second'));
    hear('2:X');
    leave();
    leave();
    hear('2:X');
    expect(called).toEqual(['first', 'second', 'second']);
  });

  it('treats two subscriptions of one function separately', () => {
    const { tracker, hear } = track();
    let calls = 0;
    const listener = (): void => void (calls += 1);
    const leave = tracker.onView(listener);
    tracker.onView(listener);
    leave();
    hear('2:X');
    expect(calls).toBe(1);
  });

  it('notifies the other listeners if one throws', () => {
    const { tracker, hear, log } = track();
    const heard: string[] = [];
    tracker.onLeadership(() => {
      throw new Error('broken');
    });
    tracker.onLeadership((event) => heard.push(describeEvent(event)));
    hear('1:L5');
    expect(heard).toEqual(['ELECTED 1 t5 first']);
    expect(log.lines).toContain('error Replica set listener threw');
  });

  it('publishes nothing for stale observations', () => {
    const { tracker, hear } = track();
    hear('1:L5');
    const { view } = tracker;
    let told = 0;
    tracker.onView(() => (told += 1));
    tracker.observe(parseNews('1:X', 0));
    expect([tracker.view, told]).toEqual([view, 0]);
  });

  it('keeps the last 1,000 events', () => {
    const { tracker, hear } = track();
    for (let term = 1; term <= 600; term += 1) hear(`1:L${term}`, '1:X');
    expect(tracker.history).toHaveLength(1_000);
    expect(tracker.history.at(0)?.sequence).toBe(201);
    expect(tracker.history.at(-1)?.sequence).toBe(1_200);
  });

  it('never changes a returned history', () => {
    const { tracker, hear } = track();
    hear('1:L5');
    const { history } = tracker;
    hear('1:X');
    expect(history).toHaveLength(1);
  });

  it('logs changes of the leader and of reachability, and no polls', () => {
    const { hear, log } = track();
    hear('1:L5', '1:L5', '1:L5', '2:F5>1', '3:X', '3:X', '1:X', '2:L6', '1:L6');
    expect(log.lines).toEqual([
      'info 1 is reachable',
      'info New leader 1 in term 5',
      'info 2 is reachable',
      'warn 3 is unreachable',
      'warn 1 is unreachable',
      'warn Lost leader 1 of term 5: it fell silent',
      'info New leader 2 in term 6, after 0 ms without a leader: 1 fell silent',
      'info 1 is reachable',
      'warn Lost leader 2 of term 6: it lost its quorum',
      'error Two nodes report that they lead term 6: neither is used until the term rises',
    ]);
  });

  it('logs a change with its own term, cause and leaderless time', () => {
    const { hear, log } = track();
    hear('1:L5', '2:F5>1', '1:F5>0', '2:L6', '1:F6>2', '2:X');
    const changes = log.details.filter((details) => 'cause' in details);
    expect(changes).toEqual([
      { term: 5, leader: '1', previousLeader: null, cause: null, leaderlessMs: null },
      {
        term: 5,
        leader: null,
        previousLeader: '1',
        cause: 'quorum-lost',
        leaderlessMs: null,
      },
      {
        term: 6,
        leader: '2',
        previousLeader: '1',
        cause: 'quorum-lost',
        leaderlessMs: 0,
      },
      {
        term: 6,
        leader: null,
        previousLeader: '2',
        cause: 'silent',
        leaderlessMs: null,
      },
    ]);
  });
});
