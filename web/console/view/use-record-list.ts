import { useEffect, useRef, useState } from 'preact/hooks';
import type { SpaceDescription } from '../../spaces.js';
import { type FilterText, type ListRequest, firstRequest } from '../state/list-request.js';
import type { LiveState } from '../state/live-state.js';
import { useRecords } from './use-records.js';

export type ListState = ReturnType<typeof useRecordList>;

/** The list that the user has chosen, and its current page. */
export function useRecordList(first: SpaceDescription, live: LiveState) {
  const [request, setRequest] = useState<ListRequest>(() => firstRequest(first));
  const [bookmark, setBookmark] = useState<string | null>(null);
  const [revision, setRevision] = useState(0);
  const reload = () => setRevision((before) => before + 1);
  useReloadOnChange(live, reload);
  const records = useRecords({ request, bookmark, revision });

  const change = (changes: Partial<ListRequest>) =>
    setRequest((before) => ({ ...before, start: { kind: 'start' }, ...changes }));
  const order = (field: string) =>
    change({ field, direction: request.field === field && request.direction === 'ASC' ? 'DESC' : 'ASC' });
  const show = (space: SpaceDescription, filter: FilterText) =>
    setRequest({ ...firstRequest(space), source: request.source, filter });

  return { request, records, reload, show, change, order, setBookmark };
}

/** Reloads the list after a leader change and after a reconnect. */
function useReloadOnChange({ topology, link }: LiveState, reload: () => void): void {
  const leader = topology?.leader?.name ?? null;
  const isLost = link.phase === 'lost';
  const before = useRef({ leader: null as string | null, wasLed: false, isLost });
  useEffect(() => {
    const { wasLed, leader: last } = before.current;
    const isAnother = wasLed && leader !== null && leader !== last;
    const isBack = before.current.isLost && !isLost;
    before.current = { leader, wasLed: wasLed || leader !== null, isLost };
    if (isAnother || isBack) reload();
  }, [leader, isLost]);
}
