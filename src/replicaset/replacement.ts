import type { NodeStatus } from '../tarantool/node-status.js';
import { claimsToLead, quorumOf } from './leadership.js';
import { isVoter, type NodeView } from './view.js';

/** By node: the `bootId` that it had when the gateway learned the current term or its leader. */
export type KnownBoots = ReadonlyMap<string, string>;

interface Memory {
  readonly term: number;
  readonly leaderOfTerm: string | null;
  readonly boots: KnownBoots;
}

/** Adds the nodes that `boots` lacks. */
export function addBoots(boots: KnownBoots, nodes: readonly NodeView[]): KnownBoots {
  const added = nodes.flatMap(({ name, status }) =>
    status === null || boots.has(name) ? [] : [[name, status.bootId] as const],
  );
  return added.length === 0 ? boots : new Map([...boots, ...added]);
}

/**
 * True if the nodes are another replica set than the one in memory, as after a restore.
 *
 * A majority has stored the known term, so a node that restarts can only be elected in a later one. If a majority has restarted
 * and follows a restarted leader of a term that was used up, the nodes have lost that history. UUIDs cannot tell this: they stay the
 * same on Tarantool 2.6, with UUIDs in config.yaml, and between two restores of one backup.
 */
export function isReplaced(nodes: readonly NodeView[], memory: Memory): boolean {
  const restarted = nodes.filter(isVoter).flatMap(({ name, reach, status }) => {
    const knownBoot = memory.boots.get(name);
    if (reach !== 'reachable' || status === null || knownBoot === undefined) return [];
    return status.bootId === knownBoot ? [] : [status];
  });
  const isUsedUp = (term: number): boolean =>
    term < memory.term || (term === memory.term && memory.leaderOfTerm !== null);
  const hasMajority = (claim: NodeStatus): boolean => {
    const followers = restarted.filter(
      (status) => status !== claim && status.term === claim.term && status.leader === claim.name,
    );
    return 1 + followers.length >= quorumOf(nodes);
  };
  return restarted.some((status) => claimsToLead(status) && isUsedUp(status.term) && hasMajority(status));
}
