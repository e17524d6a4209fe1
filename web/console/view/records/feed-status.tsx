import { useEffect, useState } from 'preact/hooks';
import type { LiveState } from '../../state/live-state.js';
import { describeMarks } from '../../state/marked-rows.js';
import { describeOutage } from '../../state/messages.js';
import type { RecordsState } from './use-records.js';

/** The minimum time between two announcements to screen readers. */
const announcementIntervalMs = 10_000;

/** Shows whether a list receives live updates, and tells screen readers how many rows are new, changed or gone. */
export function FeedStatus({ live, records }: { live: LiveState; records: RecordsState }) {
  // The subscription of the list does not report an outage: it only waits.
  const interruption = describeOutage(live) ?? records.interruption;
  const statusText = interruption === null ? 'Live' : `Not live: ${interruption}`;
  const announcement = useThrottledAnnouncement(describeMarks(records.rows));

  return (
    <>
      <span class={interruption === null ? 'feed' : 'feed interrupted'} role="status" data-testid="feed">
        {records.page !== null && statusText}
      </span>
      <span class="visually-hidden" role="status" data-testid="marks">
        {announcement}
      </span>
    </>
  );
}

/** Returns the text to announce, or ''. An announcement stays for the interval; texts that come and go meanwhile are skipped. */
function useThrottledAnnouncement(latestText: string): string {
  const [announcement, setAnnouncement] = useState('');

  useEffect(() => {
    if (announcement === '') setAnnouncement(latestText);
  }, [announcement, latestText]);

  useEffect(() => {
    const timer = setTimeout(() => setAnnouncement(''), announcementIntervalMs);
    return () => clearTimeout(timer);
  }, [announcement]);

  return announcement;
}
