import type { Snapshot, TopologyState } from '../graphql/operations.js';
import type { LiveState } from './live-state.js';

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

/** Returns when the leader stopped serving writes, on the clock of the browser. Null if there is a leader, or the current state is unknown. */
export function findLeaderlessStart({ link, snapshot, receivedAt }: LiveState<ShardSnapshot>): number | null {
  if (link !== 'live' || snapshot === null) return null;
  const lastChange = snapshot.history.at(-1);
  if (lastChange?.kind !== 'LOST') return null;

  // The clocks of the gateway and the browser can differ, so only a duration is taken from the gateway.
  const noticedForMs = Date.parse(snapshot.at) - Date.parse(lastChange.at);
  return receivedAt - noticedForMs - (lastChange.unnoticedMs ?? 0);
}
