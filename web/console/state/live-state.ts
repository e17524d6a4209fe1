import type { WriteOutage } from '../../write-outage.js';
import type { Snapshot } from '../graphql/operations.js';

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

/** True if the current snapshot shows that each replica set accepts writes. */
export const hasWritableLeaders = ({ link, snapshot }: LiveState): boolean =>
  link === 'live' && snapshot?.topologies.every(({ writable }) => writable) === true;
