import { useState } from 'preact/hooks';
import { formatDuration } from '../state/format.js';
import type { LiveState } from '../state/live-state.js';
import { describeLeaderless, sentence } from '../state/messages.js';
import { useNow } from './hooks.js';

/** Fast requests show no notice, also after the pause for typing. */
const delayMs = 500;

interface Props {
  readonly live: LiveState;
  readonly action: 'Loading' | `Saving${string}` | 'Removing';
}

/** Shows why a request is pending, and for how long. */
export function PendingNotice({ live, action }: Props) {
  const [since] = useState(Date.now);
  const elapsedMs = useNow(100) - since;
  if (elapsedMs < delayMs) return null;
  return (
    <p class="pending" role="status" data-testid="pending">
      <span class="spinner" aria-hidden="true" />
      <span>{reasonOf(live) ?? `${action}…`}</span>
      <span class="elapsed" aria-hidden="true">
        {formatDuration(elapsedMs)}
      </span>
    </p>
  );
}

function reasonOf({ link, problem, snapshot }: LiveState): string | null {
  if (link === 'lost') return problem;
  const leaderless = describeLeaderless(snapshot);
  return leaderless && `${sentence(leaderless)} The request is queued.`;
}
