import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { createBroadcaster } from '../../../../src/leadership/broadcaster.js';

/** A source of numbers with a number of listeners and the values that each has received. */
function setUp(count: number, { maxPending = 10 } = {}) {
  const sources = new Set<(value: number) => void>();
  const subscribe = createBroadcaster<number>({
    source: (tell) => {
      sources.add(tell);
      return () => sources.delete(tell);
    },
    maxPending,
  });
  const heard: number[][] = [];
  /** The number of calls by listener. */
  const calls: number[] = [];
  const listen = () => {
    const values: number[] = [];
    const index = heard.push(values) - 1;
    calls.push(0);
    return subscribe((missed) => {
      values.push(...missed);
      calls[index] = (calls[index] ?? 0) + 1;
    });
  };
  const leaves = Array.from({ length: count }, listen);
  return {
    heard,
    calls,
    listen,
    leaves,
    sources,
    tell: (value: number) => sources.forEach((tell) => tell(value)),
  };
}
const howManyHeard = (heard: readonly (readonly number[])[], value: number) =>
  heard.filter((values) => values.includes(value)).length;

async function untilAllHeard(heard: readonly (readonly number[])[], value: number): Promise<void> {
  while (howManyHeard(heard, value) < heard.length) await setImmediate();
}

test('a few listeners are notified synchronously, over one subscription to the source', () => {
  const { heard, tell, sources } = setUp(3);
  tell(7);
  expect(heard).toEqual([[7], [7], [7]]);
  expect(sources.size).toBe(1);
});

test('many listeners are notified over several event-loop iterations, with other work in between', async () => {
  const { heard, tell } = setUp(1_000);
  tell(7);
  const atOnce = howManyHeard(heard, 7);
  expect(atOnce).toBeGreaterThan(0);
  expect(atOnce).toBeLessThan(250);
  await setImmediate();
  expect(howManyHeard(heard, 7)).toBe(2 * atOnce);
  await untilAllHeard(heard, 7);
});

test('every listener gets all values in order, also those published during a notification', async () => {
  const { heard, tell } = setUp(1_000);
  for (const value of [1, 2, 3]) tell(value);
  await untilAllHeard(heard, 3);
  expect(new Set(heard.map((values) => values.join()))).toEqual(new Set(['1,2,3']));
});

test('a listener gets several pending values in one call', async () => {
  const { tell, calls, heard } = setUp(1_000);
  for (const value of [1, 2, 3]) tell(value);
  await untilAllHeard(heard, 3);
  // Some listeners got the first value synchronously.
  expect(new Set(calls)).toEqual(new Set([1, 2]));
  expect(calls.filter((count) => count === 1).length).toBeGreaterThan(750);
});

test('beyond the limit of pending values, the oldest are dropped', async () => {
  const { heard, tell } = setUp(1_000, { maxPending: 2 });
  for (const value of [1, 2, 3, 4, 5]) tell(value);
  await untilAllHeard(heard, 5);
  expect(new Set(heard.map((values) => values.join()))).toEqual(new Set(['1,4,5', '4,5']));
});

test('a listener added during a notification gets the next value; a removed one gets nothing', async () => {
  const { heard, tell, listen, leaves } = setUp(1_000);
  tell(1);
  listen();
  leaves[999]?.();
  tell(2);
  while (howManyHeard(heard, 2) < 1_000) await setImmediate();
  expect(heard[999]).toEqual([]);
  expect(heard[1_000]).toEqual([2]);
});

test('the source is unsubscribed with the last listener, and subscribed again by the next one', async () => {
  const { leaves, sources, listen, tell, heard } = setUp(2);
  leaves[0]?.();
  expect(sources.size).toBe(1);
  leaves[1]?.();
  expect(sources.size).toBe(0);
  listen();
  tell(7);
  expect(heard).toEqual([[], [], [7]]);
});
