import { expect, test } from 'vitest';
import { RuleClock, type ClockView } from '../../../src/records/store/rule-clock.js';
import { ManualClock } from '../../support/fakes/manual-clock.js';

const leaderTime = Date.UTC(2027, 0, 1);

/** `poll` stands for a status of the leader that has just arrived. */
function createRuleClock() {
  const clock = new ManualClock();
  const home: { view: ClockView } = {
    view: { leader: null, previousLeader: null, nodes: [] },
  };
  const poll = (trustedMs: number) => {
    const clocksAhead = { monotonicMs: -clock.now() };
    const node = { name: 'a1', clocksAhead, status: { trustedTimeAheadMs: trustedMs } };
    home.view = { leader: 'a1', previousLeader: null, nodes: [node] };
  };
  return { clock, poll, ruleClock: new RuleClock({ clock, home }) };
}

test("rules have the leader's time, also if the clock of the gateway is wrong", () => {
  const { clock, poll, ruleClock } = createRuleClock();
  expect(ruleClock.read()).toBe(clock.date().getTime());
  poll(leaderTime);
  expect(ruleClock.read()).toBe(leaderTime);
  clock.advance(60_001);
  expect(ruleClock.read()).toBe(leaderTime + 60_250);
});

test('a late status gives no expired row back, but a corrected clock is followed', () => {
  const { clock, poll, ruleClock } = createRuleClock();
  poll(leaderTime);
  ruleClock.read();
  clock.advance(5_000);
  poll(leaderTime);
  expect(ruleClock.read()).toBe(leaderTime + 5_000);
  clock.advance(6_000);
  expect(ruleClock.read()).toBe(leaderTime + 6_000);
});
