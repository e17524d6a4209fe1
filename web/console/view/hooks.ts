import { useEffect, useLayoutEffect, useState } from 'preact/hooks';
import { type Abilities, fetchAbilities } from '../../fetch-spaces.js';
import { loadPageHeaders, loadServedPages, watchSchema } from '../../page-headers.js';
import { waitBeforeReconnect } from '../../socket-client.js';
import { onTokenChange, type TokenState, getTokenState } from '../../token-store.js';
import { setKnownSpaces } from '../api/known-spaces.js';
import { followRenames } from './drafts.js';

/** Returns the current time in milliseconds, and renders again every `intervalMs`. Null pauses the updates. */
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
export function useMediaQuery(query: string): boolean {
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

/** Returns the access token and whether the gateway has rejected it. Renders again when either changes, except for a renewal. */
export function useToken(): TokenState {
  const [state, setState] = useState(getTokenState);
  useLayoutEffect(() => onTokenChange(() => setState(getTokenState())), []);
  return state;
}

/** Returns a test of whether the gateway serves a page, such as `/graphiql`. Usually it serves all, so all pass until it responds. */
export function useIsPageServed(): (path: string) => boolean {
  const [servedPaths, setServedPaths] = useState<ReadonlySet<string> | null>(null);
  // With `useEffect`, a link to a missing page would be painted once, even if the response is already known.
  useLayoutEffect(() => void loadServedPages().then(setServedPaths), []);
  return (path) => servedPaths === null || servedPaths.has(path);
}

/**
 * Returns what the user may see and do, such as the readable spaces, or null until that is loaded.
 * Loads the abilities again whenever the GraphQL schema changes.
 */
export function useAbilities(): Abilities | null {
  const [abilities, setAbilities] = useState<Abilities | null>(null);
  useEffect(() => {
    const unmounted = new AbortController();

    async function loadWithRetries(): Promise<void> {
      for (let failures = 0; !unmounted.signal.aborted; failures++) {
        const fetched = await fetchAbilities();
        if (fetched !== null) {
          setKnownSpaces(fetched.spaces);
          followRenames();
          setAbilities(fetched);
          return;
        }
        await waitBeforeReconnect(failures);
      }
    }

    // `watchSchema` compares with the schema id in the page's HTTP headers. Fetching them first ensures that no change is missed.
    void loadPageHeaders()
      .then(loadWithRetries)
      .then(() => watchSchema(loadWithRetries, unmounted.signal));
    return () => unmounted.abort();
  }, []);
  return abilities;
}
