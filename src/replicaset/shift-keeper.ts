import type { Clock } from '../base/clock.js';
import type { ReplicaSet, ReplicaSetObserver } from './replica-set.js';

/** `take` ends the shift of a gateway, and waits for its next one. `keep` prolongs it, and waits a little for a request of another gateway. */
export type ShiftAction = 'take' | 'keep' | 'end';

interface ShiftRequest {
  readonly action: ShiftAction;
  readonly gateway: string;
  readonly space: string;
}

/** Gives out the shifts of all gateways. `mayKeep` is true if the gateway holds the shift, and no other wants it. Never rejects. */
export type ShiftKeeper = (request: ShiftRequest) => Promise<{ readonly mayKeep: boolean }>;

/** Longer than the longest wait in write/shifts.lua. */
export const timeoutMs = 1_000;

/** Asks the leader of a replica set: write/shifts.lua. Without its reply, the calls run anyway, and can only conflict more often. */
export function createShiftKeeper(
  getReplicaSet: () => ReplicaSet & ReplicaSetObserver,
  clock: Clock,
): ShiftKeeper {
  return async (request) => {
    const replicaSet = getReplicaSet();
    // The calls can be for another shard.
    if (replicaSet.view.leader === null) return { mayKeep: false };
    try {
      const reply = await replicaSet.read(
        { op: 'shift', ...request },
        { target: { kind: 'leader' }, deadlineAt: clock.now() + timeoutMs, isBackground: true },
      );
      return { mayKeep: reply['may_keep'] === true };
    } catch {
      return { mayKeep: false };
    }
  };
}
