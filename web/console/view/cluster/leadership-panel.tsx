import type { Change } from '../../graphql/operations.js';
import { formatDuration, formatTime, splitDuration } from '../../state/format.js';
import {
  lastLeaderlessInterval,
  leaderIntervalsOf,
  timelineSpanOf,
  timelineOf,
} from '../../state/leader-intervals.js';
import { leaderlessSince, type LiveState, type ShardSnapshot } from '../../state/live-state.js';
import { describeWay, sicknessLabels } from '../../state/messages.js';
import { useNow } from '../hooks.js';

/** Number of changes in the list. */
const listLength = 8;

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
          <LeaderlessTime snapshot={snapshot} since={leaderlessSince(live)} />
          {snapshot.history.length > 0 && <Timeline snapshot={snapshot} />}
          <ol class="changes" aria-label="Changes of leadership, newest first">
            {snapshot.history
              .slice(-listLength)
              .toReversed()
              .map((change) => (
                <Entry key={change.sequence} change={change} now={snapshot.at} />
              ))}
          </ol>
        </>
      )}
    </section>
  );
}

function LeaderlessTime({
  snapshot: { topology, history },
  since,
}: {
  snapshot: ShardSnapshot;
  since: number | null;
}) {
  const now = useNow(since === null ? null : 100);
  if (topology.leader === null) {
    const duration = since === null ? { value: '–', unit: '' } : splitDuration(now - since);
    return <Large {...duration} caption="No leader. Requests are queued." class="open" />;
  }
  const last = lastLeaderlessInterval(history);
  if (last === null) {
    return (
      <Large
        value="0"
        unit="interruptions"
        caption={`${topology.leader.name} leads. This gateway has seen no loss of a leader.`}
      />
    );
  }
  const { value, unit } = splitDuration(last.ms);
  const isOtherLeader = last.from !== null && last.from !== last.to;
  const nodes = isOtherLeader ? `${last.from} to ${last.to}` : `before ${last.to}`;
  return <Large value={value} unit={unit} caption={`Last time without a leader (${nodes})`} />;
}

function Large(props: { value: string; unit: string; caption: string; class?: string }) {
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

function Timeline({ snapshot: { history, at } }: { snapshot: ShardSnapshot }) {
  const now = Date.parse(at);
  const intervals = leaderIntervalsOf(history);
  const spanMs = timelineSpanOf(intervals, now);
  const segments = timelineOf(intervals, now, spanMs);
  return (
    <div class="timeline">
      <svg
        viewBox="0 0 100 10"
        preserveAspectRatio="none"
        role="img"
        aria-label="Leaders over time; the list below has the details"
      >
        <rect class="ground" width="100" height="10" />
        {segments
          .filter(({ leader }) => leader !== null)
          .map((segment) => (
            <g key={segment.from}>
              <rect class="leader" x={segment.x} width={segment.width} height="10">
                <title>{`${segment.leader}, term ${segment.term}`}</title>
              </rect>
              <rect class="divider" x={segment.x} width="0.3" height="10" />
            </g>
          ))}
        {segments
          .filter(({ leader }) => leader === null)
          .map((segment) => (
            <rect key={segment.from} class="leaderless" x={segment.x} width={segment.width} height="10">
              <title>No leader</title>
            </rect>
          ))}
      </svg>
      <p class="scale muted" aria-hidden="true">
        <span>{formatDuration(spanMs)} ago</span>
        <span>now</span>
      </p>
    </div>
  );
}

function Entry({ change, now }: { change: Change; now: string }) {
  const { kind, leader, previousLeader, term, at, leaderlessMs, isElection, via, reason } = change;
  const time = <time dateTime={at}>{formatTime(at, now)}</time>;
  if (kind === 'LOST') {
    return (
      <li class="lost">
        {time}
        <span>
          <strong>{previousLeader?.name ?? 'The leader'}</strong>{' '}
          {reason === null ? 'lost' : `resigned: ${sicknessLabels[reason]}`}
        </span>
        <span class="muted">term {term}</span>
      </li>
    );
  }
  const hasPause = leaderlessMs !== null && (isElection || leaderlessMs > 0);
  return (
    <li class="elected">
      {time}
      <span>
        <strong>{leader?.name ?? 'A leader'}</strong> {isElection ? 'elected' : describeWay(via)}{' '}
        {hasPause && <span class="muted">after {formatDuration(leaderlessMs)}</span>}
        {isElection && via !== null && <small class="cause">{describeWay(via)}</small>}
        {reason !== null && (
          <small class="cause">
            {previousLeader?.name} resigned: {sicknessLabels[reason]}
          </small>
        )}
      </span>
      <span class="muted">term {term}</span>
    </li>
  );
}
