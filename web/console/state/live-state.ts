import type { WriteOutage } from '../../write-outage.js';
import type { Snapshot, TopologyState } from '../graphql/operations.js';

/** The last snapshot of the cluster, and the connection to the gateway. */
export interface LiveState<S = Snapshot> {
  /** The state of the connection. The snapshot is current only while the connection is `live`. */
  readonly link: 'connecting' | 'live' | 'lost' | 'forbidden';
  /** The message that says why the connection is `lost`. */
  readonly problem: string;
  /** Null until the first snapshot arrives, and if the user may not view the cluster. */
  readonly snapshot: S | null;
  /** When the snapshot arrived, on the clock of the browser. */
  readonly receivedAt: number;
  /** Why writes cannot happen; null while they can. Also known to a user who may not view the cluster. */
  readonly writeOutage: WriteOutage | null;
}

export const initialLiveState: LiveState = {
  link: 'connecting',
  problem: '',
  snapshot: null,
  receivedAt: 0,
  writeOutage: null,
};

/** The part of a snapshot that is about one replica set. */
export interface ShardSnapshot extends Omit<Snapshot, 'topologies'> {
  readonly topology: TopologyState;
}

/** Narrows the state to the shard with this name, or to the first replica set if there is no such shard. */
export function selectShardState(state: LiveState, shardName: string | null): LiveState<ShardSnapshot> {
  const { snapshot } = state;
  const namedTopology = snapshot?.topologies.find(({ shard }) => shard === shardName);
  const topology = namedTopology ?? snapshot?.topologies[0];
  if (snapshot === null || topology === undefined) return { ...state, snapshot: null };

  const history = snapshot.history.filter(({ shard }) => shard === topology.shard);
  return { ...state, snapshot: { at: snapshot.at, topology, history } };
}

/** Returns when the leader was lost, on the clock of the browser. Null if there is a leader, or the current state is unknown. */
export function findLeaderlessStart({ link, snapshot, receivedAt }: LiveState<ShardSnapshot>): number | null {
  if (link !== 'live' || snapshot === null) return null;
  const lastChange = snapshot.history.at(-1);
  if (lastChange?.kind !== 'LOST') return null;

  // The clocks of the gateway and the browser can differ, so only a duration is taken from the gateway.
  const leaderlessMs = Date.parse(snapshot.at) - Date.parse(lastChange.at);
  return receivedAt - leaderlessMs;
}
