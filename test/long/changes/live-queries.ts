import { expect, onTestFinished } from 'vitest';
import { Subscriber } from '../../../tools/testkit/subscriber.js';

export const patience = { timeout: 30_000, interval: 20 };

/** Keeps a live query open until the end of the test. */
export function openLive<Data>({ url }: { readonly url: string }, selection: string) {
  const subscriber = Subscriber.live<Data>([url], `query @live { ${selection} }`);
  onTestFinished(() => subscriber.stop());
  /** Waits until the last result has this data, or the query has failed with this code. */
  const expectLast = async (expected: unknown): Promise<void> => {
    await expect.poll(() => subscriber.failure ?? subscriber.events.at(-1)?.data, patience).toEqual(expected);
    expect(subscriber.reconnects).toBe(0);
  };
  return Object.assign(subscriber, { expectLast });
}
