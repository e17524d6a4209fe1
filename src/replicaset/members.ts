/** Compares the members that Tarantool has registered in its space `_cluster` with the nodes that config.yaml lists. */
import type { NodeStatus, RegisteredMember } from '../tarantool/node-status.js';
import type { NodeView, ReplicaSetView } from './view.js';

type LeaderAndNodes = Pick<ReplicaSetView, 'leader' | 'nodes'>;

/**
 * Returns the registered members and their quorum, as the leader reports them, or else any reachable node. The list is empty if no
 * node reports members, as with nodes that do not run our Lua role.
 */
export function getMembership({ leader, nodes }: LeaderAndNodes): NonNullable<NodeStatus['membership']> {
  const reportingNodes = nodes.filter(({ reach, status }) => reach === 'reachable' && status?.membership);
  const source = reportingNodes.find(({ name }) => name === leader) ?? reportingNodes[0];
  return source?.status?.membership ?? { members: [], quorum: null };
}

/** True if the name or the UUID matches. Either can be missing: a member needs no name, and a node that never answered has no known UUID. */
const isSameNode = (member: RegisteredMember, { name, status }: NodeView): boolean =>
  member.name === name || member.uuid === status?.instanceUuid;

/** Returns the id under which a node is registered, even while it is unreachable; undefined if no member matches. */
export function findMemberId(node: NodeView, view: LeaderAndNodes): number | undefined {
  const { members } = getMembership(view);
  return members.find((member) => isSameNode(member, node))?.id;
}

/** Returns the registered members that config.yaml does not list. */
export function findUnlistedMembers(view: LeaderAndNodes): readonly RegisteredMember[] {
  const { members } = getMembership(view);
  const isListed = (member: RegisteredMember) => view.nodes.some((node) => isSameNode(member, node));
  return members.filter((member) => !isListed(member));
}

/** Returns a warning and its fix for each registered member that config.yaml does not list. */
export function explainUnlistedMembers(view: LeaderAndNodes): readonly { text: string; fix: string }[] {
  // Tarantool 2.6 reports no quorum. In that version, only the nodes of config.yaml count for the quorum.
  const countsForQuorum = getMembership(view).quorum !== null;
  const effect = countsForQuorum ? 'counts for the quorum' : 'is registered';
  return findUnlistedMembers(view).map(({ id, name, uuid }) => ({
    text: `member ${id} (${name ?? uuid}) ${effect}, but is not in config.yaml`,
    fix: `add it there, or run employee-gateway expel ${id}`,
  }));
}
