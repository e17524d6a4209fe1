import { setTimeout as delay } from 'node:timers/promises';
import { z } from 'zod';
import type { GraphQLClient } from '../../testkit/graphql-client.js';
import type { ReceivedEvent, Subscriber } from '../checks/check-subscribers.js';

const query = 'subscription { leadershipChanged { sequence kind term leader { name } } }';

/** Subscribes to changes of leadership and records the events. */
export class SubscriptionRecorder implements Subscriber {
  readonly name: string;
  readonly subscriptions: ReceivedEvent[][] = [];
  /** Reasons why the gateway ended subscriptions. */
  readonly disconnects: string[] = [];
  readonly #client: GraphQLClient;

  constructor(name: string, client: GraphQLClient) {
    this.name = name;
    this.#client = client;
  }

  /** Runs until the signal; subscribes again every `periodMs`, if given. */
  async run(signal: AbortSignal, periodMs: number | null): Promise<void> {
    while (!signal.aborted) {
      const events: ReceivedEvent[] = [];
      this.subscriptions.push(events);
      const ended = new AbortController();
      const stop = this.#client.subscribe(query, {
        onEvent: (value) => events.push(parseEvent(value)),
        onEnd: (problem) => {
          if (!signal.aborted && !ended.signal.aborted) this.disconnects.push(problem ?? 'completed');
          ended.abort();
        },
      });
      const end = AbortSignal.any([signal, ended.signal]);
      await delay(periodMs ?? 2 ** 31 - 1, undefined, { signal: end }).catch(() => undefined);
      ended.abort();
      await stop();
    }
  }
}

const eventFields = z.object({
  sequence: z.number(),
  kind: z.enum(['CURRENT', 'ELECTED', 'LOST']),
  term: z.number(),
  leader: z.object({ name: z.string() }).nullable(),
});

function parseEvent(value: unknown): ReceivedEvent {
  const { sequence, kind, term, leader } = eventFields.parse(value);
  return { at: performance.now(), sequence, kind, term, leader: leader?.name ?? null };
}
