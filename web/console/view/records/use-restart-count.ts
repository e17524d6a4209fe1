import { useEffect, useRef, useState } from 'preact/hooks';
import type { LiveState } from '../../state/live-state.js';

/**
 * Returns a number that grows whenever the live updates of a view should restart:
 * - after an election or a reconnect, because another node may answer then;
 * - after an outage, because a failed read is otherwise repeated only after a pause;
 * - when the browser tab is hidden or shown, because a hidden tab gets no updates.
 */
export function useRestartCount({ link, snapshot, writeOutage }: LiveState): number {
  const [restartCount, setRestartCount] = useState(0);
  const restart = () => setRestartCount((count) => count + 1);

  useEffect(() => {
    document.addEventListener('visibilitychange', restart);
    return () => document.removeEventListener('visibilitychange', restart);
  }, []);

  // `link` is the state of the connection to the gateway. `leaderNames` is '' without a connection or without a leader.
  const leaderNames = link === 'live' ? joinLeaderNames(snapshot) : '';
  // The first connection causes no restart: the list has only just started.
  const isFirstConnection = useRef(true);
  useEffect(() => {
    const canReachLeader = leaderNames !== '';
    if (canReachLeader && !isFirstConnection.current) restart();
    if (link !== 'connecting') isFirstConnection.current = false;
  }, [leaderNames, link]);

  // The cleanup runs when the outage ends.
  useEffect(() => (writeOutage === null ? undefined : restart), [writeOutage]);

  return restartCount;
}

/** Returns the names of the leaders of all shards as one string, or undefined if the state of the cluster is unknown. */
function joinLeaderNames(snapshot: LiveState['snapshot']): string | undefined {
  const names = snapshot?.topologies.flatMap(({ leader }) => (leader ? [leader.name] : []));
  return names?.join();
}
