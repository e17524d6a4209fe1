import type { NodeStatus } from '../tarantool/node-status.js';
import { isVoter, type LeadershipState, type Member, type NodeView } from './view.js';

/** What one decision needs to know of the ones before. */
interface ElectionMemory {
  /** Highest term that a leader or a majority has confirmed. */
  readonly term: number;
  /** The first leader of `term`, and the only node that can lead it; null if there was none. */
  readonly leaderOfTerm: string | null;
  readonly claimBackoff: ClaimBackoff | null;
}

export interface Leadership {
  readonly state: LeadershipState;
  readonly term: number;
  readonly leader: string | null;
  readonly leaderOfTerm: string | null;
}

/** The number of nodes that elects a leader and confirms a write: more than half of the voters. */
export const quorumOf = (nodes: readonly Member[]): number =>
  Math.floor(nodes.filter(isVoter).length / 2) + 1;

/**
 * Decides which node leads, from the last status of all reachable nodes. The term is compared first, as in Raft.
 *
 * 1. The term is the highest that a majority has reached or that any node was elected in, writable or not. It never
 *    falls: a node that lost its data cannot lower it, and voters in a higher term depose a leader that has not noticed.
 * 2. Only a node that was elected in this term *and* is writable can lead.
 * 3. A term has one leader. If a second node claims the term, elections are broken: neither is used until a higher term.
 * 4. If some node is in a higher term, the leader stays while a majority, itself included, follows it.
 * 5. Without such a contradiction the leader stays even if no follower is reachable: writes are synchronous, so it cannot
 *    acknowledge one without a quorum.
 */
export function decideLeadership(
  nodes: readonly NodeView[],
  memory: ElectionMemory,
  now: number,
): Leadership {
  const quorum = quorumOf(nodes);
  const statuses = nodes
    .filter(isVoter)
    .flatMap((node) => (node.reach === 'reachable' && node.status ? [node.status] : []));

  const term = Math.max(memory.term, termOfMajority(statuses, quorum), ...electedTerms(statuses));
  const leaderOfTerm = term === memory.term ? memory.leaderOfTerm : null;
  const state = statuses.length >= quorum ? 'electing' : 'no-quorum';
  const leaderless = { state, term, leader: null, leaderOfTerm } as const;

  const claims = statuses.filter((status) => claimsToLead(status) && status.term === term);
  const [claim] = claims;
  if (claim === undefined) return leaderless;
  if (claims.some(({ name }) => name !== (leaderOfTerm ?? claim.name)))
    return { ...leaderless, state: 'split' };
  if (isClaimIgnored(claim, memory.claimBackoff, now) || isContradicted(claim, statuses, quorum))
    return leaderless;
  return { state: 'led', term, leader: claim.name, leaderOfTerm: claim.name };
}

/** Why a node that claims to lead is not used; null if it is used or claims nothing. */
export function explainIgnoredClaim(status: NodeStatus, { state, term, leader }: Leadership): string | null {
  if (!claimsToLead(status) || status.name === leader) return null;
  if (status.term < term) return `It claims to lead term ${status.term}, but there is a term ${term}`;
  if (state === 'split') return `It claims to lead term ${term}, and so does another node`;
  return `It claims to lead term ${term}, but rejects writes or is contradicted by the other nodes`;
}

/** An elected leader is read-only at first, so being elected is not enough. */
export const claimsToLead = (status: NodeStatus): boolean => status.role === 'leader' && status.writable;

/** The highest term that at least a quorum of all nodes has reached. */
function termOfMajority(statuses: readonly NodeStatus[], quorum: number): number {
  return statuses.map(({ term }) => term).toSorted((a, b) => b - a)[quorum - 1] ?? 0;
}

function electedTerms(statuses: readonly NodeStatus[]): number[] {
  return statuses.filter(({ role }) => role === 'leader').map(({ term }) => term);
}

function isContradicted(claim: NodeStatus, statuses: readonly NodeStatus[], quorum: number): boolean {
  if (!statuses.some(({ term }) => term > claim.term)) return false;
  const followers = statuses.filter(
    (status) => status !== claim && status.term === claim.term && status.leader === claim.name,
  );
  return 1 + followers.length < quorum;
}

/**
 * A leader that rejects writes although its status says that it is writable.
 *
 * After its first rejection in a term, the next poll can trust it again. Each further one doubles the time for which its
 * claim is ignored. Otherwise each poll would elect it and each request would depose it, hundreds of times per second.
 */
export interface ClaimBackoff {
  readonly node: string;
  readonly term: number;
  readonly rejections: number;
  /** Monotonic. */
  readonly ignoredUntil: number;
}

const minBackoffMs = 50;
/** Also the longest time that a recovered leader is not used. */
const maxBackoffMs = 1_000;
/** Rejections further apart belong to separate incidents. */
const incidentMs = 10_000;

/** Adds one rejected write of a node that claims to lead. */
export function addRejection(previous: ClaimBackoff | null, claim: NodeStatus, now: number): ClaimBackoff {
  const isRepeated =
    previous !== null &&
    previous.node === claim.name &&
    previous.term === claim.term &&
    now - previous.ignoredUntil < incidentMs;
  const rejections = isRepeated ? previous.rejections + 1 : 1;
  const backoffMs = rejections === 1 ? 0 : Math.min(maxBackoffMs, minBackoffMs * 2 ** (rejections - 2));
  return { node: claim.name, term: claim.term, rejections, ignoredUntil: now + backoffMs };
}

function isClaimIgnored(claim: NodeStatus, backoff: ClaimBackoff | null, now: number): boolean {
  return (
    backoff !== null &&
    backoff.node === claim.name &&
    backoff.term === claim.term &&
    now < backoff.ignoredUntil
  );
}
