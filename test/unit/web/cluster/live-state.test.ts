import { expect, test } from 'vitest';
import { findLeaderlessStart, selectShardState } from '../../../../web/console/state/live-state.js';
import { at, lost, topology } from './cluster-fixtures.js';

const live = selectShardState(
  {
    link: 'live',
    problem: '',
    snapshot: { topologies: [topology(['a'], { leader: null })], history: [lost(1, 'a')], at: at(4) },
    receivedAt: 10_000,
    writeOutage: null,
  },
  null,
);

test('the time without a leader does not depend on the difference between two clocks', () => {
  expect(findLeaderlessStart(live)).toBe(7_000);
});

test('the time without a leader is unknown without a connection', () => {
  expect(findLeaderlessStart({ ...live, link: 'lost' })).toBeNull();
});
