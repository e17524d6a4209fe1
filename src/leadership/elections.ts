import type { LeadershipEvent } from '../replicaset/view.js';

/**
 * True if the event has a new leader or a new term. An ELECTED event also says that the gateway has reconnected to the same leader,
 * or reaches it another way. `history` is the one that has the event.
 */
export function isElection(event: LeadershipEvent, history: readonly LeadershipEvent[]): boolean {
  if (event.kind !== 'ELECTED') return false;
  const index = event.sequence - (history[0]?.sequence ?? 1);
  // At most one LOST event stands between two ELECTED ones.
  const preceding = history.slice(Math.max(0, index - 2), index);
  const lastElected = preceding.findLast(({ kind }) => kind === 'ELECTED');
  return lastElected?.leader !== event.leader || lastElected.term !== event.term;
}
