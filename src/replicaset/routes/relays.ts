import { followsItsLeader, type NodeView, type ReplicaSetView } from '../view.js';

/**
 * Returns the names of the followers that can relay a connection from the gateway to `leader`. The gateway must reach a relay
 * directly, and the relay must replicate from that leader in the highest known election term.
 */
export function findRelays({ nodes, term }: ReplicaSetView, leader: string): readonly string[] {
  const canRelay = ({ reach, via, status }: NodeView): boolean => {
    const isReachedDirectly = reach === 'reachable' && via === undefined;
    if (!isReachedDirectly || status === null) return false;

    const acceptsLeader = status.leader === leader && status.term >= term;
    return acceptsLeader && followsItsLeader(status);
  };
  return nodes.filter(canRelay).map(({ name }) => name);
}
