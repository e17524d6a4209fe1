import type { NodeStatus, RegisteredMember } from '../tarantool/node-status.js';
import type { NodeView, ReplicaSetView } from './view.js';

type View = Pick<ReplicaSetView, 'leader' | 'nodes'>;

/** As the leader reports it, or else any reachable node. Older nodes, and those without the role, report none. */
export function membershipOf({ leader, nodes }: View): NonNullable<NodeStatus['membership']> {
  const reporting = nodes.filter(({ reach, status }) => reach === 'reachable' && status?.membership);
  const source = reporting.find(({ name }) => name === leader) ?? reporting[0];
  return source?.status?.membership ?? { members: [], quorum: null };
}

const isSame = (member: RegisteredMember, { name, status }: NodeView): boolean =>
  member.name === name || member.uuid === status?.instanceUuid;

/** Known also while the node is unreachable. */
export const memberIdOf = (node: NodeView, view: View): number | undefined =>
  membershipOf(view).members.find((member) => isSame(member, node))?.id;

/** The members that config.yaml lacks. */
export const unlistedMembersOf = (view: View): readonly RegisteredMember[] =>
  membershipOf(view).members.filter((member) => !view.nodes.some((node) => isSame(member, node)));

export function explainUnlistedMembers(view: View): readonly { text: string; fix: string }[] {
  const effect = membershipOf(view).quorum === null ? 'is registered' : 'counts for the quorum';
  return unlistedMembersOf(view).map(({ id, name, uuid }) => ({
    text: `member ${id} (${name ?? uuid}) ${effect}, but is not in config.yaml`,
    fix: `add it there, or run employee-gateway expel ${id}`,
  }));
}
