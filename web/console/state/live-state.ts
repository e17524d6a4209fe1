import type { Snapshot, TopologyState } from '../graphql/operations.js';

/** The last snapshot of the cluster, and the connection to the gateway. */
export interface LiveState<S = Snapshot> {
  /** The snapshot is current only while this is `live`. */
  readonly link: 'connecting' | 'live' | 'lost' | 'forbidden';
  /** Why the link is `lost`. */
  readonly problem: string;
  readonly snapshot: S | null;
  /** When the snapshot arrived, on the clock of the browser. */
  readonly receivedAt: number;
}

export const initialLiveState: LiveState = { link: 'connecting', problem: '', snapshot: null, receivedAt: 0 };

/** The part of a snapshot that is about one replica set. */
export interface ShardSnapshot extends Omit<Snapshot, 'topologies'> {
  readonly topology: TopologyState;
}

/** The state of the shard with this name, or else of the first replica set. Pure. */
export function ofShard({ snapshot, ...live }: LiveState, name: string | null): LiveState<ShardSnapshot> {
  const topology = snapshot?.topologies.find(({ shard }) => shard === name) ?? snapshot?.topologies[0];
  if (snapshot === null || topology === undefined) return { ...live, snapshot: null };
  const history = snapshot.history.filter(({ shard }) => shard === topology.shard);
  return { ...live, snapshot: { at: snapshot.at, topology, history } };
}

/** Start of the current time without a leader, on the clock of the browser; null if there is a leader, or it is unknown. Pure. */
export function leaderlessSince({ link, snapshot, receivedAt }: LiveState<ShardSnapshot>): number | null {
  const last = snapshot?.history.at(-1);
  if (link !== 'live' || snapshot === null || last?.kind !== 'LOST') return null;
  return receivedAt - (Date.parse(snapshot.at) - Date.parse(last.at));
}
