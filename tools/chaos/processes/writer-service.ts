/** The script of a `TimedWriter`. */
import { randomUUID } from 'node:crypto';
import { EmployeesApi } from '../../testkit/employees-api.js';
import { GraphQLClient } from '../../testkit/graphql-client.js';
import type { Outcome } from '../../testkit/history.js';
import { repeatUntilAborted } from '../../testkit/repeat-until-aborted.js';
import { retryUntilKnown } from '../clients/client-context.js';
import { serve, toSystemTime } from './messages.js';

export interface TimedWrite {
  readonly sentAt: number;
  readonly answeredAt: number;
  readonly outcome: Outcome;
}

interface WriterOptions {
  readonly url: string;
  readonly requestTimeoutMs: number;
  /** The id of the employee whose salary is incremented. */
  readonly id: number;
}

/** Shorter than any failover, so that a write is always waiting when the new leader is ready. */
const pauseMs = 5;

const ended = new AbortController();
const writes: TimedWrite[] = [];
let writing: Promise<EmployeesApi['responses']> | undefined;

async function writeUntilEnd({ url, requestTimeoutMs, id }: WriterOptions) {
  const api = new EmployeesApi(new GraphQLClient(url), requestTimeoutMs);
  await repeatUntilAborted(ended.signal, pauseMs, async () => {
    const input = { id, increment: { salary: 1 }, idempotencyKey: randomUUID() };
    const sentAt = toSystemTime(performance.now());
    const outcome = await retryUntilKnown(() => api.mutate('updateEmployee', 'employee { salary }', input));
    writes.push({ sentAt, answeredAt: toSystemTime(performance.now()), outcome });
  });
  return api.responses;
}

const service = {
  start(options: WriterOptions): void {
    writing = writeUntilEnd(options);
  },

  countAcknowledged: (): number => writes.filter(({ outcome }) => outcome.kind === 'ok').length,

  /** Waits for the write in progress. */
  async finish() {
    if (writing === undefined) throw new Error('The writer has not been started');
    ended.abort();
    return { responses: await writing, writes };
  },
};

export type WriterService = typeof service;

serve(service);
