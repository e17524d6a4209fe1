import type { NodeView, ReplicaSetView } from '../view.js';

/**
 * The nodes through which the gateway can try to reach `leader`: it reaches them directly, and they follow that leader in the
 * highest known term. A node can still name a leader that has died, so following means replicating from it. Pure.
 */
export function findRelays({ nodes, term }: ReplicaSetView, leader: string): readonly string[] {
  const canRelay = ({ reach, via, status }: NodeView): boolean => {
    if (reach !== 'reachable' || via !== undefined || status?.canRelay !== true) return false;
    if (status.leader !== leader || status.term < term) return false;
    return status.replication.some(({ peer, upstream }) => peer === leader && upstream?.status === 'follow');
  };
  return nodes.filter(canRelay).map(({ name }) => name);
}
