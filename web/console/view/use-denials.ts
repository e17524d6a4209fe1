import { useEffect, useMemo, useState } from 'preact/hooks';
import type { SpaceDescription } from '../../spaces.js';
import { type DenialsById, fetchDenials } from '../api/denials.js';
import type { ApiRow } from '../graphql/records.js';
import { markDenials } from '../state/denials.js';

interface LoadedDenials {
  readonly spaceName: string;
  /** The rows that were asked about. */
  readonly rows: readonly ApiRow[];
  readonly denials: DenialsById;
}

/**
 * Asks what rules deny in these rows, and again whenever a row is a new object. Only one request is in flight, however fast the rows
 * change. Returns the function that adds the marks of state/denials.ts to a row.
 */
export function useDenials(space: SpaceDescription, rows: readonly ApiRow[]): (row: ApiRow) => ApiRow {
  const [loaded, setLoaded] = useState<LoadedDenials | null>(null);
  const [isLoading, setIsLoading] = useState(false);
  const current = space.hasDenials && loaded?.spaceName === space.many ? loaded : null;
  const isOutdated = space.hasDenials === true && rows.some((row) => current?.rows.includes(row) !== true);

  async function load(): Promise<void> {
    setIsLoading(true);
    const ids = rows.map(({ id }) => id);
    setLoaded({ spaceName: space.many, rows, denials: await fetchDenials(space, ids) });
    setIsLoading(false);
  }

  useEffect(() => {
    if (isOutdated && !isLoading) void load();
  }, [isOutdated, isLoading]);

  // A table renders the cells of a row again if the row is a new object.
  const markedRows = useMemo(() => new WeakMap<ApiRow, ApiRow>(), [current]);
  return (row) => {
    const actions = current?.denials.get(row.id) ?? [];
    if (actions.length === 0) return row;
    const marked = markedRows.get(row) ?? markDenials(row, actions);
    markedRows.set(row, marked);
    return marked;
  };
}

/** Returns one row with the marks of its denials. */
export function useRowWithDenials(space: SpaceDescription, row: ApiRow | null): ApiRow | null {
  const withDenials = useDenials(space, row === null ? [] : [row]);
  return row && withDenials(row);
}
