import { useEffect, useRef, useState } from 'preact/hooks';
import { type Abilities, fetchAbilities } from '../../fetch-spaces.js';
import { pageHeaders, watchSchema } from '../../page-headers.js';
import { backoff } from '../../socket-client.js';
import { onTokenChange, type TokenState, tokenState } from '../../token-store.js';
import { setKnownSpaces } from '../api/known-spaces.js';
import { type LocalNode, hasLocalNodes, listLocalNodes } from '../api/local-nodes.js';
import type { TopologyState } from '../graphql/operations.js';

/** The current time, updated every `intervalMs`; not updated while that is null. */
export function useNow(intervalMs: number | null): number {
  const [now, setNow] = useState(Date.now);
  useEffect(() => {
    if (intervalMs === null) return undefined;
    setNow(Date.now());
    const timer = window.setInterval(() => setNow(Date.now()), intervalMs);
    return () => window.clearInterval(timer);
  }, [intervalMs]);
  return now;
}

/** True while the media query matches. */
export function useMedia(query: string): boolean {
  const [matches, setMatches] = useState(() => window.matchMedia(query).matches);
  useEffect(() => {
    const list = window.matchMedia(query);
    const update = () => setMatches(list.matches);
    update();
    list.addEventListener('change', update);
    return () => list.removeEventListener('change', update);
  }, [query]);
  return matches;
}

export function useToken(): TokenState {
  const [state, setState] = useState(tokenState);
  useEffect(() => onTokenChange(() => setState(tokenState())), []);
  return state;
}

/** The node processes under `npm start`, else null. Listed again when the reachability of a node changes. */
export function useLocalNodes(topology: TopologyState | null) {
  const [nodes, setNodes] = useState<readonly LocalNode[] | null>(null);
  const [isLocal, setIsLocal] = useState(false);
  const updates = useRef(0);
  const update = (found: readonly LocalNode[]): void => {
    updates.current += 1;
    setNodes(found);
  };
  useEffect(() => void hasLocalNodes().then(setIsLocal), []);
  const reachability = topology?.nodes.map(({ name, reachable }) => `${name} ${reachable}`).join() ?? null;
  useEffect(() => {
    if (!isLocal || reachability === null) return;
    const before = updates.current;
    // The response can be older than the result of an action that arrived first.
    void listLocalNodes().then((found) => found !== null && updates.current === before && update(found));
  }, [isLocal, reachability]);
  return [nodes, update] as const;
}

/** Null while they are loaded. */
export function useAbilities(): Abilities | null {
  const [abilities, setAbilities] = useState<Abilities | null>(null);
  useEffect(() => {
    const unmounted = new AbortController();
    async function load(): Promise<void> {
      for (let failures = 0; !unmounted.signal.aborted; failures++) {
        const found = await fetchAbilities();
        if (found !== null) {
          setKnownSpaces(found.spaces);
          return setAbilities(found);
        }
        await backoff(failures);
      }
    }
    void pageHeaders()
      .then(load)
      .then(() => watchSchema(load, unmounted.signal));
    return () => unmounted.abort();
  }, []);
  return abilities;
}
