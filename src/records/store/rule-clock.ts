import { readProjectDate, type Clock } from '../../base/clock.js';
import type { ReplicaSetView } from '../../replicaset/view.js';
import type { NodeClocks, NodeStatus } from '../../tarantool/node-status.js';

/** Within one tick, equal rules give equal filters, so callers still share their reads. The rest of a second is left to polls and runs. */
export const ruleTickMs = 250;

/** A late reply to a poll makes the leader's clock seem behind. So a clock counts as set back only when it has seemed so for this long. */
const setBackAfterMs = 10_000;

/** The parts of a `ReplicaSetView` that tell the leader's time. */
export interface ClockView extends Pick<ReplicaSetView, 'leader' | 'previousLeader'> {
  readonly nodes: readonly {
    readonly name: string;
    readonly clocksAhead: Pick<NodeClocks, 'monotonicMs'> | null;
    readonly status: Pick<NodeStatus, 'trustedTimeAheadMs'> | null;
  }[];
}

interface ClockSources {
  readonly clock: Clock;
  readonly home: { readonly view: ClockView };
}

/**
 * The time at which rules treat related rows as expired: query/expiry.ts. It follows the trusted time of the home shard's leader, by which
 * rows are removed, so a wrong clock of the gateway's host changes no access. Between polls, and without a leader, it runs on.
 */
export class RuleClock {
  readonly #sources: ClockSources;
  /** The leader's time minus the monotonic clock of this process, and when a poll has last confirmed it. */
  #offset: { readonly ms: number; readonly confirmedAt: number } | null = null;

  constructor(sources: ClockSources) {
    this.#sources = sources;
  }

  /** Returns the end of the present tick. It is rounded up, so that a row whose time was just set to the present grants nothing more. */
  read(): number {
    const { clock } = this.#sources;
    const now = clock.now();
    this.#followLeader(now);
    if (this.#offset === null) return roundUpToTick(readProjectDate(clock).getTime());

    const testOffsetMs = clock.projectTime?.offsetMs ?? 0;
    return roundUpToTick(now + this.#offset.ms + testOffsetMs);
  }

  #followLeader(now: number): void {
    const { nodes, leader, previousLeader } = this.#sources.home.view;
    const node = nodes.find(({ name }) => name === (leader ?? previousLeader));
    const trustedAheadMs = node?.status?.trustedTimeAheadMs;
    if (node?.clocksAhead == null || trustedAheadMs === undefined) return;

    const ms = node.clocksAhead.monotonicMs + trustedAheadMs;
    const known = this.#offset;
    if (known === null || ms >= known.ms || now - known.confirmedAt > setBackAfterMs)
      this.#offset = { ms, confirmedAt: now };
  }
}

const roundUpToTick = (timeMs: number): number => Math.ceil(timeMs / ruleTickMs) * ruleTickMs;
