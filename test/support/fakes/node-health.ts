import type { NodeDelays, NodeHealth, Resignation, Sickness } from '../../../src/tarantool/node-health.js';

/* Parts of the status of a node. */

type Reported = { readonly health: NodeHealth };

const calm: NodeDelays = { pauseSeconds: 0.02, diskSeconds: 0.004, longPauses: 0 };

export const healthy = (delays: Partial<NodeDelays> = {}): Reported => ({
  health: { sickness: null, resignation: null, delays: { ...calm, ...delays } },
});

export function sick(sickness: Partial<Sickness> = {}, delays: Partial<NodeDelays> = {}): Reported {
  const { health } = healthy(delays);
  return {
    health: { ...health, sickness: { reason: 'slow-disk', seconds: 12, obstacle: null, ...sickness } },
  };
}

export function afterResignation(leader: string, resignation: Partial<Resignation> = {}): Reported {
  const { health } = healthy();
  return {
    health: {
      ...health,
      resignation: { leader, term: 1, reason: 'slow-disk', ageSeconds: 0, ...resignation },
    },
  };
}
