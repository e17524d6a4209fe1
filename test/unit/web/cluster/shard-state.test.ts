import { expect, test } from 'vitest';
import { findLeaderlessStart, selectShardState } from '../../../../web/console/state/shard-state.js';
import { at, lost, topology } from './cluster-fixtures.js';

const live = selectShardState(
  {
    link: 'live',
    problem: '',
    snapshot: {
      topologies: [topology(['a'], { leader: null })],
      history: [{ ...lost(1, 'a'), unnoticedMs: 500 }],
      at: at(4),
    },
    receivedAt: 10_000,
    writeOutage: null,
  },
  null,
);

test('the time without a leader begins before the loss was noticed, and does not depend on the difference between two clocks', () => {
  expect(findLeaderlessStart(live)).toBe(6_500);
});

test('the time without a leader is unknown without a connection', () => {
  expect(findLeaderlessStart({ ...live, link: 'lost' })).toBeNull();
});
