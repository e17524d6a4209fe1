import { followsItsLeader, type NodeView, type ReplicaSetView } from '../view.js';

/**
 * The nodes through which the gateway can try to reach `leader`: it reaches them directly, and they follow that leader in the
 * highest known term. Pure.
 */
export function findRelays({ nodes, term }: ReplicaSetView, leader: string): readonly string[] {
  const canRelay = ({ reach, via, status }: NodeView): boolean => {
    if (reach !== 'reachable' || via !== undefined || status?.canRelay !== true) return false;
    return status.leader === leader && status.term >= term && followsItsLeader(status);
  };
  return nodes.filter(canRelay).map(({ name }) => name);
}
