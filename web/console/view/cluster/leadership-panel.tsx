import { useEffect, useState } from 'preact/hooks';
import { queryGateway } from '../../api/query.js';
import { LeadershipHistory, type LeadershipHistoryEntry } from '../../graphql/operations.js';
import { ApiError } from '../../graphql/response.js';
import { formatTimeSpan, formatTime, splitDuration } from '../../state/format.js';
import { toLeaderIntervals, chooseTimelineSpanMs, layOutTimeline } from '../../state/leader-intervals.js';
import { findLastLeaderlessInterval } from '../../state/leaderless-interval.js';
import type { LiveState } from '../../state/live-state.js';
import { findLeaderlessStart, type ShardSnapshot } from '../../state/shard-state.js';
import { describeCause, describeError, describeLeaderRoute, isPlannedCause } from '../../state/messages.js';
import { Button } from '../button.js';
import { useNow } from '../hooks.js';

/** As many as fit beside the nodes. A button shows the others. */
const maxListedChanges = 8;
const stopwatchIntervalMs = 100;

/** Shows the leadership history of one replica set: the time without a leader, a timeline, and the recent changes. */
export function LeadershipPanel({ live }: { live: LiveState<ShardSnapshot> }) {
  const { snapshot, link } = live;
  return (
    <section class="panel leadership" aria-labelledby="leadership-title">
      <h2 id="leadership-title">
        Leadership{snapshot?.topology.shard != null && ` of ${snapshot.topology.shard}`}
      </h2>
      {snapshot === null ? (
        <p class="muted">
          {link === 'forbidden' ? 'No permission to view the leader.' : 'Waiting for the gateway…'}
        </p>
      ) : (
        <>
          <LeaderlessTime snapshot={snapshot} since={findLeaderlessStart(live)} />
          {snapshot.history.length > 0 && <Timeline snapshot={snapshot} />}
          <RecentChanges key={snapshot.topology.shard} snapshot={snapshot} />
        </>
      )}
    </section>
  );
}

interface LeaderlessTimeProps {
  readonly snapshot: ShardSnapshot;
  /** When the leader was lost, on the browser's clock. Null if there is a leader, or if the time is unknown. */
  readonly since: number | null;
}

/** Shows a running stopwatch while there is no leader, and otherwise the duration of the last gap without a leader. */
function LeaderlessTime({ snapshot: { topology, history }, since }: LeaderlessTimeProps) {
  const now = useNow(since === null ? null : stopwatchIntervalMs);
  if (topology.leader === null) {
    const duration = since === null ? { value: '–', unit: '' } : splitDuration(now - since);
    return <KeyFigure {...duration} caption="No leader. Writes cannot happen now." class="open" />;
  }

  const lastGap = findLastLeaderlessInterval(history);
  if (lastGap === null) {
    const caption = `${topology.leader.name} leads. This gateway has seen no loss of a leader.`;
    return <KeyFigure value="0" unit="interruptions" caption={caption} />;
  }

  const hasLeaderChanged = lastGap.from !== null && lastGap.from !== lastGap.to;
  const transition = hasLeaderChanged ? `${lastGap.from} to ${lastGap.to}` : `before ${lastGap.to}`;
  // A planned change can be over before the next poll.
  if (lastGap.ms === 0) {
    return (
      <KeyFigure value="No" unit="noticeable pause" caption={`Last change of the leader (${transition})`} />
    );
  }
  return <KeyFigure {...splitDuration(lastGap.ms)} caption={`Last time without a leader (${transition})`} />;
}

function KeyFigure(props: { value: string; unit: string; caption: string; class?: string }) {
  return (
    <p class={`leaderless-time ${props.class ?? ''}`} data-testid="leaderless-time">
      <span class="large">
        {props.value}
        <small> {props.unit}</small>
      </span>
      <span class="muted">{props.caption}</span>
    </p>
  );
}

/** Draws the terms of the leaders along a time axis, and on top of them the gaps without a leader. */
function Timeline({ snapshot: { history, at } }: { snapshot: ShardSnapshot }) {
  const now = Date.parse(at);
  const intervals = toLeaderIntervals(history);
  const spanMs = chooseTimelineSpanMs(intervals, now);
  const segments = layOutTimeline(intervals, now, spanMs);
  const leaderSegments = segments.filter(({ leader }) => leader !== null);
  const leaderlessSegments = segments.filter(({ leader }) => leader === null);

  return (
    <div class="timeline">
      <svg
        viewBox="0 0 100 10"
        preserveAspectRatio="none"
        role="img"
        aria-label="Leaders over time; the list below has the details"
      >
        <rect class="ground" width="100" height="10" />
        {leaderSegments.map((segment) => (
          <g key={segment.from}>
            <rect class="leader" x={segment.x} width={segment.width} height="10">
              <title>{`${segment.leader}, term ${segment.term}`}</title>
            </rect>
            <rect class="divider" x={segment.x} width="0.3" height="10" />
          </g>
        ))}
        {leaderlessSegments.map((segment) => (
          <rect key={segment.from} class="leaderless" x={segment.x} width={segment.width} height="10">
            <title>No leader</title>
          </rect>
        ))}
      </svg>
      <p class="scale muted" aria-hidden="true">
        <span>{formatTimeSpan(spanMs)} ago</span>
        <span>now</span>
      </p>
    </div>
  );
}

/** While `isWanted`, loads all changes that the gateway keeps, of which a snapshot has only the last few. Null until they have arrived. */
function useWholeHistory({ topology: { shard }, history }: ShardSnapshot, isWanted: boolean) {
  const [result, setResult] = useState<readonly LeadershipHistoryEntry[] | ApiError | null>(null);
  useEffect(() => {
    if (!isWanted) return undefined;
    const controller = new AbortController();
    queryGateway(LeadershipHistory, { shard }, controller.signal).then(
      (data) => setResult(data.history),
      (reason: unknown) => {
        // An aborted request rejects with another kind of error, which is ignored.
        if (reason instanceof ApiError) setResult(reason);
      },
    );
    return () => controller.abort();
  }, [isWanted, shard, history.at(-1)?.at]);
  return isWanted ? result : null;
}

function RecentChanges({ snapshot }: { snapshot: ShardSnapshot }) {
  const { at } = snapshot;
  const [showsAll, setShowsAll] = useState(false);
  const whole = useWholeHistory(snapshot, showsAll);
  const history = whole === null || whole instanceof ApiError ? snapshot.history : whole;
  // The changes of a replica set are numbered from 1. Those of other shards can have pushed all of them out of the snapshot.
  const oldestListed = snapshot.history.slice(-maxListedChanges)[0];
  const hasOlder = oldestListed === undefined ? snapshot.topology.shard !== null : oldestListed.sequence > 1;

  const items = history.map((change, index) => (
    <li
      key={change.sequence}
      class={`${change.kind.toLowerCase()} ${isPlannedCause(change.cause) ? 'planned' : ''}`}
    >
      <time dateTime={change.at}>{formatTime(change.at, at)}</time>
      {change.kind === 'LOST' ? (
        <LeaderLost change={change} />
      ) : (
        <LeaderFound change={change} before={history[index - 1]} />
      )}
      <span class="muted">term {change.term}</span>
    </li>
  ));
  return (
    <>
      <ol class="changes" aria-label="Changes of leadership, newest first">
        {(showsAll ? items : items.slice(-maxListedChanges)).toReversed()}
      </ol>
      {whole instanceof ApiError && (
        <p class="problem" role="alert">
          Older changes can be missing. {describeError(whole)}
        </p>
      )}
      {hasOlder && (
        <Button kind="small" onPress={() => setShowsAll(!showsAll)}>
          {showsAll ? 'Hide' : 'Show'} older changes
        </Button>
      )}
    </>
  );
}

function LeaderLost({ change }: { change: LeadershipHistoryEntry }) {
  return (
    <span>
      <strong>{change.previousLeader?.name ?? 'The leader'}</strong> {describeCause(change)}
    </span>
  );
}

interface LeaderFoundProps {
  readonly change: LeadershipHistoryEntry;
  /** The preceding entry of the history. */
  readonly before: LeadershipHistoryEntry | undefined;
}

/**
 * Describes an election, or a new route from the gateway to the same leader.
 * `via` is the node through which the gateway reaches the leader, or null for a direct connection.
 */
function LeaderFound({ change, before }: LeaderFoundProps) {
  const { leader, previousLeader, leaderlessMs, isElection, via } = change;
  const followsGap = leaderlessMs !== null && leaderlessMs > 0;
  // A planned change can come without a loss, and an election can know more than the loss before it.
  const cause = describeCause(change);
  const isCauseListed = before?.kind === 'LOST' && describeCause(before) === cause;
  // The gateway does not know when the leader that it has found at its start was elected.
  const election = previousLeader === null ? 'found as leader' : 'elected';
  return (
    <span>
      <strong>{leader?.name ?? 'A leader'}</strong> {isElection ? election : describeLeaderRoute(via)}{' '}
      {followsGap && <span class="muted">after {formatTimeSpan(leaderlessMs)}</span>}
      {isElection && via !== null && <small class="cause">{describeLeaderRoute(via)}</small>}
      {cause !== null && !isCauseListed && (
        <small class="cause">
          {previousLeader?.name} {cause}
        </small>
      )}
    </span>
  );
}
