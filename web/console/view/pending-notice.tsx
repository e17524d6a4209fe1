import { useState } from 'preact/hooks';
import { formatTimeSpan } from '../state/format.js';
import type { LiveState } from '../state/live-state.js';
import { describeOutage, formatReasonAsSentence } from '../state/messages.js';
import { Button } from './button.js';
import { useNow } from './hooks.js';

/** The delay before the notice appears. It is long enough for the debounce of typing plus a fast request. */
const delayMs = 500;
const refreshIntervalMs = 100;

interface Props {
  readonly live: LiveState;
  readonly action: 'Loading' | `Saving${string}` | 'Removing';
  /** Adds a button that stops the wait. */
  readonly onStop?: () => void;
}

/** Shows why a request is pending, and for how long. */
export function PendingNotice({ live, action, onStop }: Props) {
  const [mountedAt] = useState(Date.now);
  const elapsedMs = useNow(refreshIntervalMs) - mountedAt;
  if (elapsedMs < delayMs) return null;

  return (
    <p class="pending" role="status" data-testid="pending">
      <span class="spinner" aria-hidden="true" />
      <span>{explainDelay(live) ?? `${action}…`}</span>
      <span class="elapsed" aria-hidden="true">
        {formatTimeSpan(elapsedMs)}
      </span>
      {onStop !== undefined && (
        <Button kind="small" onPress={onStop}>
          Stop waiting
        </Button>
      )}
    </p>
  );
}

/** Returns why requests must wait: the gateway is unreachable, or the cluster has no leader. Null if neither applies. */
function explainDelay(live: LiveState): string | null {
  if (live.link === 'lost') return live.problem;

  const outage = describeOutage(live);
  if (outage === null) return null;
  return `${formatReasonAsSentence(outage)} The request waits, and fails if that takes too long.`;
}
