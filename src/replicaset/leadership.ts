/**
 * Decides which node the gateway treats as the leader. The nodes hold the Raft elections themselves, and the gateway only reads
 * their statuses. A claim is the status of a node that says that it is the writable leader.
 */
import { computeBackoffMs } from '../client/backoff.js';
import type { NodeStatus } from '../tarantool/node-status.js';
import {
  isVoter,
  listCurrentStatuses,
  type LeadershipState,
  type ReplicaSetMember,
  type NodeView,
} from './view.js';

/** What the gateway remembers from its earlier decisions. */
export interface ElectionMemory {
  /** Highest term that a leader or a majority has confirmed. */
  readonly term: number;
  /** The first leader of `term`, and the only node that can lead it; null if there was none. */
  readonly leaderOfTerm: string | null;
  readonly claimBackoff: ClaimBackoff | null;
}

export interface Leadership {
  readonly state: LeadershipState;
  readonly term: number;
  /** The writable leader; null unless `state` is `led`. */
  readonly leader: string | null;
  /** The first leader of `term`, even if it was lost since; null if the term has had no leader. */
  readonly leaderOfTerm: string | null;
}

/** Returns the number of nodes that elects a leader and confirms a write: more than half of the voters. */
export function computeQuorum(nodes: readonly ReplicaSetMember[]): number {
  const voterCount = nodes.filter(isVoter).length;
  return Math.floor(voterCount / 2) + 1;
}

/**
 * Decides which node leads, from the last status of all reachable nodes. The term is compared first, as in Raft.
 *
 * 1. The term is the highest that a majority has reached or that any node was elected in, writable or not. It never
 *    falls, even if a node has lost its data. So a majority in a higher term deposes a leader that has not noticed that term yet.
 * 2. Only a node that was elected in this term *and* is writable can lead.
 * 3. A term has one leader. If a second node claims the term, elections are broken: neither is used until a higher term.
 * 4. If some node is in a higher term, the leader stays while a majority, itself included, follows it.
 * 5. If no node is in a higher term, the leader stays even if no follower is reachable. That is safe: writes are synchronous, so
 *    the leader cannot acknowledge a write without a quorum.
 */
export function decideLeadership(
  nodes: readonly NodeView[],
  memory: ElectionMemory,
  now: number,
): Leadership {
  const quorum = computeQuorum(nodes);
  const statuses = listCurrentStatuses(nodes.filter(isVoter));

  const term = Math.max(memory.term, findMajorityTerm(statuses, quorum), ...listElectedTerms(statuses));
  const leaderOfTerm = term === memory.term ? memory.leaderOfTerm : null;
  const state = statuses.length >= quorum ? 'electing' : 'no-quorum';
  const leaderless = { state, term, leader: null, leaderOfTerm } as const;

  const claims = statuses.filter((status) => claimsToLead(status) && status.term === term);
  const [claim] = claims;
  if (claim === undefined) return leaderless;

  const firstClaimant = leaderOfTerm ?? claim.name;
  const hasRival = claims.some(({ name }) => name !== firstClaimant);
  if (hasRival) return { ...leaderless, state: 'split' };

  if (isInBackoff(claim, memory.claimBackoff, now)) return leaderless;
  if (isContradicted(claim, statuses, quorum)) return leaderless;
  return { state: 'led', term, leader: claim.name, leaderOfTerm: claim.name };
}

/** Explains why a node that claims to lead is not used. Returns null if the node is used or claims nothing. */
export function explainIgnoredClaim(status: NodeStatus, { state, term, leader }: Leadership): string | null {
  if (!claimsToLead(status) || status.name === leader) return null;
  if (status.term < term) return `It reports that it leads term ${status.term}, but there is a term ${term}`;
  if (state === 'split') return `It reports that it leads term ${term}, and so does another node`;
  return `It reports that it leads term ${term}, but rejects writes or is contradicted by the other nodes`;
}

/** True if the node says that it is the writable leader. A new leader is read-only at first, so being elected is not enough. */
export const claimsToLead = (status: NodeStatus): boolean => status.role === 'leader' && status.writable;

/** Returns the highest term that at least `quorum` nodes have reached; 0 if fewer nodes are reachable. */
function findMajorityTerm(statuses: readonly NodeStatus[], quorum: number): number {
  const descendingTerms = statuses.map(({ term }) => term).toSorted((a, b) => b - a);
  return descendingTerms[quorum - 1] ?? 0;
}

function listElectedTerms(statuses: readonly NodeStatus[]): number[] {
  return statuses.filter(({ role }) => role === 'leader').map(({ term }) => term);
}

/** True if some node is in a higher term than the claim, and no majority supports the claim. */
function isContradicted(claim: NodeStatus, statuses: readonly NodeStatus[], quorum: number): boolean {
  const hasHigherTerm = statuses.some(({ term }) => term > claim.term);
  return hasHigherTerm && countSupporters(claim, statuses) < quorum;
}

/** Counts the claiming node itself, and the nodes that name it as their leader in the same term. */
export function countSupporters(claim: NodeStatus, statuses: readonly NodeStatus[]): number {
  const followers = statuses.filter(
    (status) => status !== claim && status.term === claim.term && status.leader === claim.name,
  );
  return 1 + followers.length;
}

/**
 * The record of a leader that rejects writes although its status says that it is writable.
 *
 * After the first rejection in a term, the gateway trusts the next status of that leader again. After each further rejection, it
 * ignores the leader's claim for twice as long. Without this backoff, each poll would make the node the leader and each rejected write
 * would depose it, hundreds of times per second.
 */
export interface ClaimBackoff {
  readonly node: string;
  readonly term: number;
  readonly rejections: number;
  /** The monotonic time until which the claim is ignored. */
  readonly ignoredUntil: number;
}

/** The longest backoff is the longest time for which a recovered leader is not used. */
const backoffLimits = { firstMs: 50, maxMs: 1_000 };
/** A rejection this long after the end of the last backoff counts as a first rejection again. */
const incidentGapMs = 10_000;

/** Returns the backoff after one more rejected write of a node that claims to lead. */
export function addRejection(previous: ClaimBackoff | null, claim: NodeStatus, now: number): ClaimBackoff {
  const isRepeated =
    previous !== null && isSameClaim(previous, claim) && now - previous.ignoredUntil < incidentGapMs;
  const rejections = isRepeated ? previous.rejections + 1 : 1;
  const backoffMs = rejections === 1 ? 0 : computeBackoffMs(rejections - 2, backoffLimits);
  return { node: claim.name, term: claim.term, rejections, ignoredUntil: now + backoffMs };
}

function isInBackoff(claim: NodeStatus, backoff: ClaimBackoff | null, now: number): boolean {
  if (backoff === null) return false;
  return isSameClaim(backoff, claim) && now < backoff.ignoredUntil;
}

const isSameClaim = (backoff: ClaimBackoff, claim: NodeStatus): boolean =>
  backoff.node === claim.name && backoff.term === claim.term;
