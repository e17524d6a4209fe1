import type { Paint } from '../../src/base/terminal.js';
import type { TimelineEvent } from './run-context.js';
import type { Run } from './run.js';
import { measurePauses } from './faults/write-gaps.js';

const signals = { kill: 'SIGKILL', stop: 'SIGTERM', freeze: 'SIGSTOP' } as const;

/** What the drill, its clients and its subscribers have seen of the first fault under load, in order. */
export function findEvents(run: Run): readonly TimelineEvent[] {
  const { clients, endedAt, faults, degradedView } = run;
  const [gap] = measurePauses(run);
  if (gap === undefined) return [];
  const { leader, injectedAt, recoveredAt, planned } = gap.fault;
  const until = faults[1]?.injectedAt ?? endedAt;
  const { kind } = planned;
  const signal = kind === 'kill' || kind === 'stop' || kind === 'freeze' ? signals[kind] : kind;
  const pid = degradedView?.nodes.find(({ name }) => name === leader)?.status?.pid ?? null;
  const received = clients.subscribers[0]?.subscriptions.flat() ?? [];
  const events: readonly TimelineEvent[] = [
    {
      at: injectedAt,
      what: `${signal} for the leader, ${leader}${pid === null ? '' : ` (process ${pid})`}`,
      severity: 'bad',
    },
    {
      at: gap.endedAt,
      what: `writes are acknowledged again: write gap of ${Math.round(gap.gapMs)} ms`,
      severity: 'good',
    },
    ...received.map(({ at, kind: change, leader: next, term }): TimelineEvent => ({
      at,
      what: `subscribers receive ${change}: ${next ?? 'no leader'} in term ${term}`,
      severity: change === 'ELECTED' ? 'good' : 'neutral',
    })),
    ...(recoveredAt === null
      ? []
      : [
          {
            at: recoveredAt,
            what: kind === 'freeze' ? `SIGCONT for ${leader}` : `${leader} is started again`,
            severity: 'neutral' as const,
          },
        ]),
    ...run.events,
  ];
  return events.filter(({ at }) => at >= injectedAt && at <= until).toSorted((a, b) => a.at - b.at);
}

/** One line per event: milliseconds since the first, right-aligned. */
export function renderTimeline(events: readonly TimelineEvent[], paint: Paint): string {
  const paints = { neutral: null, bad: 'red', good: 'green' } as const;
  const times = events.map(({ at }) => `+${Math.round(at - (events[0]?.at ?? at)).toLocaleString('en-US')}`);
  const width = Math.max(2, ...times.map(({ length }) => length));
  const lines = events.map(({ what, severity }, index) => {
    const style = paints[severity];
    const time = paint('dim', (times[index] ?? '').padStart(width));
    return `  ${time}  ${style === null ? what : paint(style, what)}`;
  });
  return [paint('dim', `  ${'ms'.padStart(width)}  event`), ...lines].join('\n');
}
