import { randomUUID } from 'node:crypto';
import { repeatUntilAborted } from '../../testkit/repeat-until-aborted.js';
import { type ClientContext, retryUntilKnown } from './client-context.js';

const pauseMs = 20;
/** Longer, so that a compare-and-set of the same counter can still succeed. */
const incrementPauseMs = 80;

export const counterPosition = 'Counter';

/** Creates a counter at zero; resolves to its id. Rejects if that fails. */
export async function createCounter(name: string, { api }: ClientContext): Promise<number> {
  const key = randomUUID();
  const outcome = await retryUntilKnown(() => api.add({ name, position: counterPosition, salary: 0 }, key));
  if (outcome.kind === 'ok' && outcome.value !== null) return outcome.value;
  throw new Error(`${name} could not be created`);
}

/**
 * Reads the counter and increments it by compare-and-set, until the signal. A step of unknown outcome is retried with its
 * key: the check notices if it was applied twice, or rejected although it had been applied.
 */
export async function runCounter(
  client: string,
  { id, name }: { id: number; name: string },
  { api, history, signal }: ClientContext,
): Promise<void> {
  await repeatUntilAborted(signal, pauseMs, async () => {
    const read = await api.salaryOf(id, { consistency: 'LEADER' });
    if (read.kind !== 'ok' || read.value === null) return;
    const expected = read.value;
    const idempotencyKey = randomUUID();
    const complete = history.begin(client, { workload: 'counter', counter: name });
    complete(
      await retryUntilKnown(() => api.setSalary(id, { salary: expected + 1, expected, idempotencyKey })),
    );
  });
}

/** Like `runCounter`, with `increment` instead of compare-and-set. */
export async function runIncrements(
  client: string,
  { id, name }: { id: number; name: string },
  { api, history, signal }: ClientContext,
): Promise<void> {
  await repeatUntilAborted(signal, incrementPauseMs, async () => {
    const input = { id, increment: { salary: 1 }, idempotencyKey: randomUUID() };
    const complete = history.begin(client, { workload: 'counter', counter: name });
    complete(await retryUntilKnown(() => api.mutate('updateEmployee', 'employee { salary }', input)));
  });
}
