import { expect, test } from 'vitest';
import type { NodeStatus } from '../../../src/tarantool/node-status.js';
import { followerOf, leaderOf } from './notation.js';
import { Play } from './play.js';

/** Node 1 has led term 7, and all nodes have stopped. */
function stoppedCluster(): Play {
  const play = new Play();
  play.step('1:L7 2:F7>1 3:F7>1');
  play.step('1:X 2:X 3:X');
  return play;
}

function answerAfterRestart(play: Play, status: NodeStatus, bootId = 'second'): void {
  play.observe({
    kind: 'answered',
    node: status.name,
    asOf: play.state.revision,
    status: { ...status, bootId },
  });
}

test.each([3, 7])(
  'restarted nodes that elect a leader in the used term %i are another replica set',
  (term) => {
    const play = stoppedCluster();
    answerAfterRestart(play, leaderOf('2', term));
    expect(play.state.view).toMatchObject({ leader: null, term: 7 });
    answerAfterRestart(play, followerOf('2', '3', { term }));
    expect(play.state.view).toMatchObject({ state: 'led', leader: '2', term });
    expect(play.events.at(-1)).toMatchObject({ kind: 'ELECTED', leader: '2', term, sequence: 3 });
  },
);

test('a second restore is noticed like the first', () => {
  const play = stoppedCluster();
  for (const [leader, bootId] of [
    ['2', 'second'],
    ['1', 'third'],
  ] as const) {
    play.step('1:X 2:X 3:X');
    answerAfterRestart(play, leaderOf(leader, 3), bootId);
    answerAfterRestart(play, followerOf(leader, '3', { term: 3 }), bootId);
    expect(play.state.view).toMatchObject({ leader, term: 3 });
  }
});

test('a former leader that has not restarted does not lower the term, whoever follows it', () => {
  const play = stoppedCluster();
  play.step('2:L3');
  answerAfterRestart(play, followerOf('2', '1', { term: 3 }));
  answerAfterRestart(play, followerOf('2', '3', { term: 3 }));
  expect(play.state.view).toMatchObject({ leader: null, term: 7 });
});
