import type { TopologyState } from '../../graphql/operations.js';
import { formatTimeSpan } from '../../state/format.js';
import { hasQuorum } from '../../state/messages.js';
import { useNow } from '../hooks.js';

const stopwatchIntervalMs = 100;

interface Props {
  readonly topology: TopologyState;
  /** When the leader was lost, on the browser's clock. Null if the time is unknown. */
  readonly leaderlessSince: number | null;
}

/** A badge that says why there is no leader, and for how long. */
export function NoLeaderNotice({ topology, leaderlessSince }: Props) {
  const now = useNow(stopwatchIntervalMs);
  const isElecting = hasQuorum(topology);

  return (
    <p class={`no-leader ${isElecting ? 'electing' : 'no-quorum'}`} data-testid="no-leader">
      <strong>{isElecting ? 'Election in progress' : 'Quorum lost'}</strong>{' '}
      {leaderlessSince === null ? 'no leader yet' : `no leader for ${formatTimeSpan(now - leaderlessSince)}`}
    </p>
  );
}
