import { setTimeout as delay } from 'node:timers/promises';
import { z } from 'zod';
import { causeEnumValues } from '../../../src/leadership/cause.type.js';
import type { GraphQLClient } from '../../testkit/graphql-client.js';
import type { ReceivedEvent, Subscriber } from '../checks/check-subscribers.js';

const query =
  'subscription { leadershipChanged { at sequence kind term cause leaderlessMs leader { name } } }';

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
  at: z.string(),
  sequence: z.number(),
  kind: z.enum(['CURRENT', 'ELECTED', 'LOST']),
  term: z.number(),
  cause: z.enum(causeEnumValues).nullable(),
  leaderlessMs: z.number().nullable(),
  leader: z.object({ name: z.string() }).nullable(),
});

function parseEvent(value: unknown): ReceivedEvent {
  const { at, leader, ...otherFields } = eventFields.parse(value);
  const receivedAt = performance.now();
  const ageMs = Date.now() - Date.parse(at);
  return { ...otherFields, at: receivedAt, observedAt: receivedAt - ageMs, leader: leader?.name ?? null };
}
