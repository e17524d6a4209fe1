import { useEffect, useState } from 'preact/hooks';
import type { LiveState } from '../../state/live-state.js';
import { describeMarks } from '../../state/marked-rows.js';
import { describeLeaderless } from '../../state/messages.js';
import type { RecordsState } from './use-records.js';

/** Screen readers hear of changes at most this often. */
const announcementIntervalMs = 10_000;

/** Says whether the rows follow their changes, and announces those. */
export function FeedStatus({ live, records }: { live: LiveState; records: RecordsState }) {
  const reason = interruptionOf(live) ?? records.interruption;
  const announcement = useAnnouncement(describeMarks(records.rows));
  return (
    <>
      <span class={reason === null ? 'feed' : 'feed interrupted'} role="status" data-testid="feed">
        {records.page !== null && (reason === null ? 'Live' : `Not live: ${reason}`)}
      </span>
      <span class="visually-hidden" role="status" data-testid="marks">
        {announcement}
      </span>
    </>
  );
}

/** A subscription to changes does not report these: it waits. */
function interruptionOf({ link, snapshot }: LiveState): string | null {
  if (link === 'lost') return 'no connection';
  return describeLeaderless(snapshot);
}

/** Holds a text for the interval, and skips those that come and go meanwhile. */
function useAnnouncement(text: string): string {
  const [held, setHeld] = useState('');
  useEffect(() => {
    if (held === '') setHeld(text);
  }, [held, text]);
  useEffect(() => {
    const timer = setTimeout(() => setHeld(''), announcementIntervalMs);
    return () => clearTimeout(timer);
  }, [held]);
  return held;
}
