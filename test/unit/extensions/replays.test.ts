import { expect, test } from 'vitest';
import { Replays } from '../../../src/records/store/transaction/replays.js';

const rounds = 100;

/** Reads after each step, on a leader that leaves each open run in `state`. Replaying a step takes 1 ms. */
function runLoop(state: 'open' | 'closed' | 'unsupported') {
  const replays = new Replays();
  let replayedSteps = 0;
  for (let stepCount = 1; stepCount <= rounds; stepCount += 1) {
    const place = replays.choosePlace(stepCount);
    if (place === null || place.from === 0) {
      replays.noteReplay(stepCount, stepCount);
      replayedSteps += stepCount;
    }
    if (place !== null) replays.noteOpenRun(place, state);
  }
  return { replays, replayedSteps };
}

test('a loop stops replaying once its dry run stays open', () => {
  const { replays, replayedSteps } = runLoop('open');
  expect(replayedSteps).toBeLessThan(rounds);
  expect(replays.explainTimeout(rounds, replayedSteps)).toBeNull();
});

test('a read before the last step of the open run gets a dry run of its own', () => {
  expect(runLoop('open').replays.choosePlace(rounds - 1)).toBeNull();
});

test.each([
  ['unsupported', 'only on Tarantool 3'],
  ['closed', 'Other transactions'],
] as const)('if open runs are %s, replays explain a timeout only if they took the time', (state, reason) => {
  const { replays, replayedSteps } = runLoop(state);
  expect(replays.explainTimeout(rounds, 2 * replayedSteps)).toContain(reason);
  expect(replays.explainTimeout(rounds, 10 * replayedSteps)).toBeNull();
});
