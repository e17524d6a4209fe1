import { describe, expect, it } from 'vitest';
import { createReplicaSetState, reduceReplicaSet } from '../../../src/replicaset/reducer.js';
import { parseNews } from './notation.js';
import { Play } from './play.js';
import { scenarios } from './scenarios.js';

describe('the reducer', () => {
  it.each(scenarios)('$id: $name', ({ nodes, steps }) => {
    const play = new Play(nodes);
    const seen = steps.map(([observed]) => {
      const { standing, events } = play.step(observed);
      return [observed, standing, ...events];
    });
    expect(seen).toEqual(steps);
    expect(play.events.map(({ sequence }) => sequence)).toEqual(play.events.map((_, index) => index + 1));
  });

  it('has at least thirty scenarios with different names', () => {
    expect(new Set(scenarios.map(({ name }) => name)).size).toBe(scenarios.length);
    expect(scenarios.length).toBeGreaterThanOrEqual(30);
  });

  it('counts anonymous replicas neither for the quorum nor toward it', () => {
    const members = ['1', '2', '3', '4', '5'].map((name) => ({ name, uri: name, isAnonymous: name > '3' }));
    const moment = { now: 0, date: new Date(0) };
    const viewAfter = (news: readonly string[]) =>
      news.reduce(
        (state, text) => reduceReplicaSet(state, parseNews(text, state.revision), moment).state,
        createReplicaSetState(members, moment.date),
      ).view;
    expect(viewAfter(['1:F5>0', '2:F5>0'])).toMatchObject({ quorum: 2, state: 'electing', term: 5 });
    expect(viewAfter(['1:F5>0', '4:F5>0', '5:F5>0'])).toMatchObject({
      quorum: 2,
      state: 'no-quorum',
      term: 0,
    });
  });

  it('explains why a claim to lead is ignored', () => {
    const play = new Play();
    play.step('1:L5 2:L6');
    expect(play.node('1')?.problem).toBe('It reports that it leads term 5, but there is a term 6');
    expect(play.node('2')?.problem).toBeNull();
    play.step('1:L6');
    expect(play.node('1')?.problem).toBe('It reports that it leads term 6, and so does another node');
    play.step('1:F6>2');
    expect(play.node('1')?.problem).toBeNull();
  });

  it('keeps the last status of an unreachable node', () => {
    const play = new Play();
    play.step('1:L5');
    play.step('1:X');
    expect(play.node('1')).toMatchObject({
      reach: 'unreachable',
      problem: 'no reply',
      status: { role: 'leader', term: 5 },
      lastSeenAt: new Date(1_100),
    });
    expect(play.state.view.observedAt).toEqual(new Date(1_200));
  });

  it('shows a node that rejected a write as read-only, with its reason', () => {
    const play = new Play();
    play.step('1:L5 1:R');
    expect(play.node('1')?.status).toMatchObject({
      role: 'leader',
      writable: false,
      readOnlyReason: 'read-only',
    });
  });

  it('has the previous leader in the view and in the event', () => {
    const play = new Play();
    play.step('1:L5 1:X');
    expect(play.state.view).toMatchObject({ leader: null, previousLeader: '1' });
    play.step('2:L6');
    expect(play.state.view).toMatchObject({ leader: '2', previousLeader: '1' });
    play.step('3:L7');
    expect(play.state.view).toMatchObject({ leader: '3', previousLeader: '2' });
    expect(play.events.map(({ previousLeader }) => previousLeader)).toEqual([null, '1', '1', '2', '2']);
  });

  it('returns the same state when it drops an observation', () => {
    const play = new Play();
    play.step('1:L5 1:L5 3:F5>1');
    const before = play.state;
    play.step('~1:X');
    play.step('2:R 3:R');
    play.observe({ kind: 'unreachable', node: 'stranger', asOf: 99, problem: 'unknown' });
    expect(play.state).toBe(before);
  });

  it('works with any names of nodes', () => {
    const names = ['constructor', '__proto__', 'Köln 1'];
    const nodes = names.map((name) => ({ name, uri: name }));
    let state = createReplicaSetState(nodes, new Date(0));
    for (const node of names) {
      const observation = { kind: 'unreachable', node, asOf: state.revision, problem: 'refused' } as const;
      ({ state } = reduceReplicaSet(state, observation, { now: 0, date: new Date(0) }));
    }
    expect(state.view.nodes.map(({ name, reach }) => [name, reach])).toEqual(
      names.map((name) => [name, 'unreachable']),
    );
  });
});
