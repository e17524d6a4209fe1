import type { CauseValue } from '../../../src/leadership/cause.type.js';

/** One event of `leadershipChanged`, as a client receives it. */
export interface ReceivedEvent {
  /** Monotonic milliseconds. */
  readonly at: number;
  /** When the gateway has observed the change, on the same clock. */
  readonly observedAt: number;
  readonly sequence: number;
  readonly kind: 'CURRENT' | 'ELECTED' | 'LOST';
  readonly term: number;
  readonly leader: string | null;
  readonly cause: CauseValue | null;
  readonly leaderlessMs: number | null;
}

/** A client with the events of its successive subscriptions. */
export interface Subscriber {
  readonly name: string;
  readonly subscriptions: readonly (readonly ReceivedEvent[])[];
}

/**
 * A subscription begins with CURRENT; sequence numbers rise; terms never fall, not even between two subscriptions; LOST has
 * the term that was led, and comes before each election after a failure; the last event has the final leader. Returns the violations.
 */
export function checkSubscribers(
  subscribers: readonly Subscriber[],
  final: { readonly leader: string | null; readonly term: number },
): readonly string[] {
  return subscribers.flatMap(({ name, subscriptions }) => {
    const all = subscriptions.flat();
    const last = all.at(-1);
    const isFinal = last?.leader === final.leader && last.term === final.term;
    const received = last === undefined ? 'missing' : `${last.kind} ${last.leader} in term ${last.term}`;
    return [
      ...subscriptions.flatMap((events, index) =>
        checkStart(events).map((problem) => `subscription ${index + 1}: ${problem}`),
      ),
      ...checkOrder(all),
      ...checkLosses(all),
      ...(isFinal ? [] : [`the last event is ${received}, the leader ${final.leader} in term ${final.term}`]),
    ].map((problem) => `${name}: ${problem}`);
  });
}

function checkStart([first, ...others]: readonly ReceivedEvent[]): readonly string[] {
  return [
    ...(first === undefined || first.kind === 'CURRENT' ? [] : [`it begins with ${first.kind}`]),
    ...(others.some(({ kind }) => kind === 'CURRENT') ? ['a second CURRENT'] : []),
  ];
}

function checkOrder(events: readonly ReceivedEvent[]): readonly string[] {
  return events.flatMap((event, index) => {
    const last = events[index - 1];
    if (last === undefined) return [];
    // CURRENT repeats the number of the last change.
    const least = event.kind === 'CURRENT' ? last.sequence : last.sequence + 1;
    return [
      ...(event.term < last.term ? [`term ${event.term} after ${last.term}`] : []),
      ...(event.sequence < least
        ? [`event ${event.sequence} (${event.kind}) after event ${last.sequence}`]
        : []),
    ];
  });
}

function* checkLosses(events: readonly ReceivedEvent[]): Generator<string> {
  for (const [index, { kind, sequence, term, cause }] of events.entries()) {
    const last = events[index - 1];
    // A slow subscriber can miss events.
    const followsLeader = last?.leader != null && sequence === last.sequence + 1;
    if (!followsLeader) continue;

    if (kind === 'LOST' && term !== last.term)
      yield `LOST in term ${term}, after a leader of term ${last.term}`;
    const isPlanned = cause === 'TRANSFERRED' || cause === 'SHUT_DOWN';
    if (kind === 'ELECTED' && term !== last.term && !isPlanned) yield `ELECTED in term ${term} without LOST`;
  }
}
