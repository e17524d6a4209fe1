import type { Snapshot } from '../api/operations.js';

/** The last snapshot of the cluster, and the connection to the gateway. */
export interface LiveState {
  /** The snapshot is current only while this is `live`. */
  readonly link: 'connecting' | 'live' | 'lost' | 'forbidden';
  /** Why the link is `lost`. */
  readonly problem: string;
  readonly snapshot: Snapshot | null;
  /** When the snapshot arrived, on the clock of the browser. */
  readonly receivedAt: number;
}

export const initialLiveState: LiveState = { link: 'connecting', problem: '', snapshot: null, receivedAt: 0 };

/** Start of the current time without a leader, on the clock of the browser; null if there is a leader, or it is unknown. Pure. */
export function leaderlessSince({ link, snapshot, receivedAt }: LiveState): number | null {
  const last = snapshot?.history.at(-1);
  if (link !== 'live' || snapshot === null || last?.kind !== 'LOST') return null;
  return receivedAt - (Date.parse(snapshot.at) - Date.parse(last.at));
}
