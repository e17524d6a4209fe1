import type { ComponentChildren } from 'preact';
import { useLayoutEffect } from 'preact/hooks';
import { type ConsoleAddress, serializeSearchAndFilter } from '../../state/address.js';
import type { LiveState } from '../../state/live-state.js';
import { describeOutage } from '../../state/messages.js';
import { PendingNotice } from '../pending-notice.js';
import { FeedStatus } from './feed-status.js';
import type { RecordsState } from './use-records.js';

/** What the groups or the page of a row report about their own requests. */
export interface ViewActivity {
  readonly isLoading: boolean;
  /** Why live updates have stopped. Null if they have not. */
  readonly interruption: string | null;
}

export const noActivity: ViewActivity = { isLoading: false, interruption: null };

/** Reports the activity of a view for as long as the view is shown. */
export function useActivityReport(report: (activity: ViewActivity) => void, activity: ViewActivity): void {
  useLayoutEffect(() => {
    report(activity);
    return () => report(noActivity);
  }, [activity.isLoading, activity.interruption]);
}

interface Props {
  readonly address: ConsoleAddress;
  readonly live: LiveState;
  /** The state of the rows or of their groups. Null on the page of a row. */
  readonly list: RecordsState | null;
  readonly activity: ViewActivity;
  /** The message about the user's last action. */
  readonly status: ComponentChildren;
  /** The facts at the start of the line, such as the number of rows. */
  readonly children: ComponentChildren;
}

/** The line for the messages that come and go. It is always there and has a fixed height, so a message moves nothing. */
export function StatusLine({ address, live, list, activity, status, children }: Props) {
  const isLoading = list?.isLoading ?? activity.isLoading;
  const rowInterruption = describeOutage(live) ?? activity.interruption;
  return (
    <div class="status-line">
      {children}
      {list !== null && <FeedStatus live={live} records={list} />}
      {list === null && rowInterruption !== null && (
        <span class="feed interrupted">Not live: {rowInterruption}</span>
      )}
      <p class="muted success" role="status">
        {status}
      </p>
      {/* The key restarts the notice with each character that is typed into the search or a filter. */}
      {isLoading && <PendingNotice key={serializeSearchAndFilter(address)} live={live} action="Loading" />}
    </div>
  );
}
