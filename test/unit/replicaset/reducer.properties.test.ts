import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { LeadershipEvent } from '../../../src/replicaset/view.js';
import { describeView } from './notation.js';
import { Play } from './play.js';

/** Any sequence of observations, true or false, some of them stale, with time between them. */
const sequences = fc.constantFrom(1, 3, 5).chain((nodes) => {
  const node = fc.integer({ min: 1, max: nodes });
  const term = fc.integer({ min: 1, max: 6 });
  const word = fc.oneof(
    { weight: 3, arbitrary: fc.tuple(node, term).map(([name, t]) => `${name}:L${t}`) },
    { weight: 1, arbitrary: fc.tuple(node, term).map(([name, t]) => `${name}:L${t}ro`) },
    {
      weight: 4,
      arbitrary: fc
        .tuple(node, term, fc.integer({ min: 0, max: nodes }))
        .map(([name, t, leader]) => `${name}:F${t}>${leader}`),
    },
    { weight: 1, arbitrary: fc.tuple(node, term).map(([name, t]) => `${name}:C${t}`) },
    { weight: 2, arbitrary: node.map((name) => `${name}:X`) },
    { weight: 2, arbitrary: node.map((name) => `${name}:D`) },
    { weight: 2, arbitrary: node.map((name) => `${name}:R`) },
  );
  const lateOrNot = fc.tuple(fc.constantFrom('', '', '', '~'), word).map((parts) => parts.join(''));
  // Members are removed and added again.
  const members = fc
    .subarray(['1', '2', '3', '4', '5', '6'], { minLength: 1 })
    .map((names) => `=${names.join(',')}`);
  const pause = fc.integer({ min: 0, max: 2_000 }).map((ms) => `+${ms}`);
  const words = fc.array(
    fc.oneof(
      { weight: 18, arbitrary: lateOrNot },
      { weight: 2, arbitrary: pause },
      { weight: 1, arbitrary: members },
    ),
    {
      maxLength: 40,
    },
  );
  return fc.record({ nodes: fc.constant(nodes), words });
});

type Check = (play: Play, events: readonly LeadershipEvent[]) => void;

/** Runs sequences with a check after each observation; `begin` creates a check for each sequence. */
async function holdsAlways(begin: () => Check): Promise<void> {
  const property = fc.property(sequences, ({ nodes, words }) => {
    const play = new Play(nodes);
    const check = begin();
    for (const word of words) {
      const before = play.events.length;
      play.step(word);
      check(play, play.events.slice(before));
    }
  });
  await fc.assert(property, { numRuns: 500 });
}

describe('the reducer, with any observations', () => {
  it('has at most one leader per term', async () => {
    await holdsAlways(() => {
      const leaders = new Map<number, string>();
      return ({ state }) => {
        const { leader, term } = state.view;
        if (leader === null) return;
        expect(leaders.get(term) ?? leader).toBe(leader);
        leaders.set(term, leader);
      };
    });
  });

  it('never lowers the term, in the view or in events', async () => {
    await holdsAlways(() => {
      let term = 0;
      return ({ state }, events) => {
        for (const event of events) expect(event.term).toBe(event.kind === 'LOST' ? term : state.view.term);
        expect(state.view.term).toBeGreaterThanOrEqual(term);
        term = state.view.term;
      };
    });
  });

  it('has only a reachable, writable leader, and no leader or majority in a higher term', async () => {
    await holdsAlways(() => ({ state: { view } }) => {
      expect(view.state === 'led').toBe(view.leader !== null);
      if (view.leader === null) return;
      const words = view.nodes.flatMap(({ reach, status }) =>
        reach === 'reachable' && status ? [status] : [],
      );
      const claims = words.filter(
        ({ role, writable, term }) => role === 'leader' && writable && term === view.term,
      );
      expect(claims.map(({ name }) => name)).toEqual([view.leader]);
      expect(words.some(({ role, term }) => role === 'leader' && term > view.term)).toBe(false);
      expect(words.filter(({ term }) => term > view.term).length).toBeLessThan(view.quorum);
    });
  });

  it('numbers events without a gap, consistent with the view', async () => {
    await holdsAlways(() => {
      let last: LeadershipEvent | null = null;
      return ({ state }, events) => {
        for (const event of events) {
          expect(event.sequence).toBe((last?.sequence ?? 0) + 1);
          expect(event.kind === 'ELECTED').toBe(event.leader !== null);
          expect(event.previousLeader).toBe(last?.leader ?? last?.previousLeader ?? null);
          if (event.kind === 'LOST') expect(last).toMatchObject({ kind: 'ELECTED', term: event.term });
          else if (last?.kind === 'ELECTED') expect(event.cause).toBe('shut-down');
          expect(event.cause === undefined).toBe(last === null);
          expect(event.leaderlessMs === null).toBe(event.kind === 'LOST' || last === null);
          last = event;
        }
        const announcedLeader = state.leadershipPhase.phase === 'explaining' ? null : last?.leader;
        expect(state.view.leader).toBe(announcedLeader ?? null);
      };
    });
  });

  it('ignores stale observations', async () => {
    const property = fc.property(sequences, fc.integer({ min: 1, max: 9 }), ({ nodes, words }, term) => {
      const play = new Play(nodes);
      for (const word of words) play.step(word);
      const before = play.state;
      const heard = [...before.revisionByNode.keys()];
      for (const node of heard) play.step(`~${node}:L${term} ~${node}:D ~${node}:R`);
      expect(play.state).toBe(before);
    });
    await fc.assert(property, { numRuns: 300 });
  });

  it('finds the leader of a healthy replica set with its first status, whatever happened before', async () => {
    const property = fc.property(sequences, ({ nodes, words }) => {
      const play = new Play(nodes);
      for (const word of words) play.step(word);
      play.step(`=${Array.from({ length: nodes }, (_, index) => index + 1).join(',')}`);
      const healthy = Array.from({ length: nodes - 1 }, (_, index) => `${index + 2}:F7>1`);
      play.step(['1:L7', ...healthy].join(' '));
      expect(describeView(play.state.view)).toBe('led 1 t7');
    });
    await fc.assert(property, { numRuns: 300 });
  });
});
