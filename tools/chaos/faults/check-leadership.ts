/** Compares the events of `leadershipChanged` with the faults that were injected, and with the pauses of the timed writer. */
import type { CauseValue } from '../../../src/leadership/cause.type.js';
import type { InjectedFault } from './injector.js';
import type { WriteGap } from './write-gaps.js';
import type { ReceivedEvent } from '../checks/check-subscribers.js';

/** A fault that has deposed the leader, with what a subscriber was told. */
export interface ExplainedFault {
  readonly gap: WriteGap;
  readonly cause: CauseValue | null;
  readonly leaderlessMs: number;
  /**
   * The pause of the writer until the election. What follows is the latency of its first write on the new leader. Null if the
   * longest pause of the writer was at another time, as after a failover that was shorter than the delays of a busy machine.
   */
  readonly pauseMs: number | null;
}

/** The default of POLL_INTERVAL_MS. */
const pollIntervalMs = 100;
const toleratedShare = 0.2;
/** A leader can outlast a shorter freeze or partition, so an election after it can have another cause. */
const minDeposingMs = 750;

/** Returns the causes that fit a fault; null if the fault alone deposes no leader. */
function listFittingCauses({ planned, reelectedAt }: InjectedFault): readonly CauseValue[] | null {
  const { kind, victim, link, durationMs } = planned;
  const cutsLeaderOff = link !== null && link.includes('leader') && link.includes('peers');
  // On a busy machine, a leader can also be late with its answers to the gateway.
  if (cutsLeaderOff && kind !== 'delay' && durationMs >= minDeposingMs) return ['QUORUM_LOST', 'SILENT'];
  if (kind === 'killall') return ['DIED', 'QUORUM_LOST'];
  if (victim !== 'leader') return null;

  if (kind === 'kill') return ['DIED'];
  if (kind === 'stop') return ['SHUT_DOWN'];
  // The drill keeps a leader frozen until the election.
  if (kind === 'freeze' && (durationMs >= minDeposingMs || reelectedAt !== null)) return ['SILENT'];
  return null;
}

/** Returns the faults that have ended the term of a healthy leader, each with the first leader after it. */
export function explainFaults(gaps: readonly WriteGap[], events: readonly ReceivedEvent[]): ExplainedFault[] {
  return gaps.flatMap((gap) => {
    const { wasHealthy, leader, injectedAt, recoveredAt } = gap.fault;
    if (!wasHealthy || listFittingCauses(gap.fault) === null) return [];

    // `observedAt` is rounded to milliseconds, and so can put an immediate effect of the fault before the fault.
    const before = events.findLast(({ at }) => at < injectedAt);
    const elected = events.find(({ kind, at }) => kind === 'ELECTED' && at >= injectedAt);
    if (before?.leader !== leader || elected?.leaderlessMs == null) return [];

    const pauseStart = gap.endedAt - gap.gapMs;
    const isInPause = pauseStart < elected.observedAt && elected.observedAt <= gap.endedAt;
    const isRouteChange = elected.sequence === before.sequence + 1 && elected.term === before.term;
    const hasOutlastedFault = gaps.some(
      ({ fault }) => injectedAt < fault.injectedAt && fault.injectedAt < elected.observedAt,
    );
    const isDuringFault = recoveredAt !== null && elected.observedAt <= recoveredAt;
    if (!(isInPause || isDuringFault) || isRouteChange || hasOutlastedFault) return [];

    const { cause, leaderlessMs } = elected;
    return [{ gap, cause, leaderlessMs, pauseMs: isInPause ? elected.observedAt - pauseStart : null }];
  });
}

/** Returns by how much `leaderlessMs` may differ from a pause. `noiseMs` is the longest pause that the writer has had without a fault. */
export function computeToleranceMs(pauseMs: number, noiseMs: number): number {
  // The load of the machine can delay both ends of the pause.
  return Math.max(toleratedShare * pauseMs, pollIntervalMs) + 2 * noiseMs;
}

/** Returns the events with a wrong cause, or a wrong time without a leader. */
export function* checkExplanations(explained: readonly ExplainedFault[]): Generator<string> {
  for (const { gap, cause, leaderlessMs, pauseMs } of explained) {
    const { planned, target } = gap.fault;
    const name = `fault ${planned.number} (${planned.kind} ${target})`;
    if (cause === null || listFittingCauses(gap.fault)?.includes(cause) !== true) {
      yield `${name}: the cause is ${cause}`;
    }

    if (pauseMs === null) continue;
    const toleranceMs = computeToleranceMs(pauseMs, Math.max(gap.baselineMs, gap.recoveryMs));
    if (Math.abs(leaderlessMs - pauseMs) > toleranceMs) {
      yield `${name}: ${leaderlessMs} ms without a leader, but the writer has waited for ${Math.round(pauseMs)} ms`;
    }
  }
}
