import { useEffect, useRef, useState } from 'preact/hooks';
import { type LocalNodeInfo, hasLocalNodes, listLocalNodes } from '../../api/local-nodes.js';
import type { TopologyState } from '../../graphql/operations.js';

/**
 * Tracks the Tarantool processes that `npm start` runs on a developer's machine. `localNodes` is null until they are listed,
 * and always in other deployments. The list is fetched again with each new `topology`, which arrives at least every second: a
 * process can change without a change of the topology, as when another tab kills a frozen node.
 * Nothing is listed while `topology` is null.
 */
export function useLocalNodes(topology: TopologyState | null) {
  const [localNodes, setLocalNodes] = useState<readonly LocalNodeInfo[] | null>(null);
  const updateCount = useRef(0);
  const isRefreshing = useRef(false);

  const [isLocalCluster, setIsLocalCluster] = useState(false);
  useEffect(() => void hasLocalNodes().then(setIsLocalCluster), []);

  function updateLocalNodes(nodes: readonly LocalNodeInfo[]): void {
    updateCount.current += 1;
    setLocalNodes(nodes);
  }

  async function refresh(): Promise<void> {
    const updateCountBefore = updateCount.current;
    isRefreshing.current = true;
    const nodes = await listLocalNodes().finally(() => {
      isRefreshing.current = false;
    });
    // An action such as "Kill" can have stored a newer list while this request was in flight.
    const isStale = updateCount.current !== updateCountBefore;
    if (nodes !== null && !isStale) updateLocalNodes(nodes);
  }

  useEffect(() => {
    if (isLocalCluster && topology !== null && !isRefreshing.current) void refresh();
  }, [isLocalCluster, topology]);

  return { localNodes, updateLocalNodes };
}
