import { useEffect, useRef, useState } from 'preact/hooks';
import { type LocalNodeInfo, hasLocalNodes, listLocalNodes } from '../../api/local-nodes.js';
import type { TopologyState } from '../../graphql/operations.js';

/**
 * Tracks the Tarantool processes that `npm start` runs on a developer's machine. `localNodes` is null until they are listed,
 * and always in other deployments. The list is fetched again when a node becomes reachable or unreachable.
 * Nothing is listed while `topology` is null.
 */
export function useLocalNodes(topology: TopologyState | null) {
  const [localNodes, setLocalNodes] = useState<readonly LocalNodeInfo[] | null>(null);
  const updateCount = useRef(0);

  const [isLocalCluster, setIsLocalCluster] = useState(false);
  useEffect(() => void hasLocalNodes().then(setIsLocalCluster), []);

  function updateLocalNodes(nodes: readonly LocalNodeInfo[]): void {
    updateCount.current += 1;
    setLocalNodes(nodes);
  }

  async function refresh(): Promise<void> {
    const updateCountBefore = updateCount.current;
    const nodes = await listLocalNodes();
    // An action such as "Kill" can have stored a newer list while this request was in flight.
    const isStale = updateCount.current !== updateCountBefore;
    if (nodes !== null && !isStale) updateLocalNodes(nodes);
  }

  const reachabilityKey = topology?.nodes.map(({ name, reachable }) => `${name} ${reachable}`).join();
  useEffect(() => {
    if (isLocalCluster && topology !== null) void refresh();
  }, [isLocalCluster, reachabilityKey]);

  return { localNodes, updateLocalNodes };
}
