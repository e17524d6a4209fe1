import { expect, test } from 'vitest';
import type { BroadcastListener } from '../../../../src/leadership/broadcaster.js';
import { conflate } from '../../../../src/leadership/conflate.js';

/** A source of numbers from 0 with one reader. */
function setUp() {
  const listeners = new Set<BroadcastListener<number>>();
  const values = conflate(
    () => 0,
    (push) => {
      listeners.add(push);
      return () => listeners.delete(push);
    },
  );
  const emitTogether = (...numbers: number[]): void => {
    for (const push of listeners) push(numbers);
  };
  const emit = (...numbers: number[]): void => {
    for (const number of numbers) emitTogether(number);
  };
  return { values, emit, emitTogether, listeners };
}
const yields = (value: number) => ({ done: false, value });
const end = { done: true, value: undefined };

test('a reader gets the first value, then every one that it waits for', async () => {
  const { values, emit } = setUp();
  expect(await values.next()).toEqual(yields(0));
  for (const number of [1, 2, 3]) {
    const next = values.next();
    emit(number);
    expect(await next).toEqual(yields(number));
  }
});

test('a waiting reader gets both of two simultaneous values', async () => {
  const { values, emit } = setUp();
  await values.next();
  const next = values.next();
  emit(1, 2);
  expect(await next).toEqual(yields(1));
  expect(await values.next()).toEqual(yields(2));
});

test('a waiting reader gets all simultaneous values, unless newer ones arrive before it reads them', async () => {
  const { values, emit, emitTogether } = setUp();
  await values.next();
  const first = values.next();
  emitTogether(1, 2, 3);
  for (const number of [1, 2, 3])
    expect(await (number === 1 ? first : values.next())).toEqual(yields(number));
  const next = values.next();
  emitTogether(4, 5, 6);
  expect(await next).toEqual(yields(4));
  emit(7);
  expect(await values.next()).toEqual(yields(7));
});

test('a busy reader gets only the newest value', async () => {
  const { values, emit, emitTogether } = setUp();
  await values.next();
  emit(1, 2);
  emitTogether(2, 3);
  expect(await values.next()).toEqual(yields(3));
  const next = values.next();
  emit(4);
  expect(await next).toEqual(yields(4));
});

test('there is no subscription before the first read', async () => {
  const { values, listeners } = setUp();
  expect(listeners.size).toBe(0);
  await values.return(undefined);
  expect(await values.next()).toEqual(end);
  expect(listeners.size).toBe(0);
});

test('no value is lost between the first read and the subscription', async () => {
  const { values, emit } = setUp();
  const first = values.next();
  emit(1);
  expect(await first).toEqual(yields(0));
  expect(await values.next()).toEqual(yields(1));
});

test('return() unsubscribes immediately while the reader waits', async () => {
  const { values, emit, listeners } = setUp();
  await values.next();
  const waiting = values.next();
  const returned = values.return(undefined);
  expect(listeners.size).toBe(0);
  expect(await waiting).toEqual(end);
  expect(await returned).toEqual(end);
  emit(1);
  expect(await values.next()).toEqual(end);
});

test('return() unsubscribes a busy reader and drops its missed value', async () => {
  const { values, emit, listeners } = setUp();
  await values.next();
  emit(1);
  await values.return(undefined);
  expect(listeners.size).toBe(0);
  expect(await values.next()).toEqual(end);
});

test('breaking a loop unsubscribes', async () => {
  const { values, listeners } = setUp();
  for await (const value of values) {
    expect(value).toBe(0);
    break;
  }
  expect(listeners.size).toBe(0);
});

test('throw() rejects with its error and unsubscribes', async () => {
  const { values, listeners } = setUp();
  await values.next();
  await expect(values.throw(new Error('enough'))).rejects.toThrow('enough');
  expect(listeners.size).toBe(0);
});

test('concurrent reads are rejected', async () => {
  const { values, emit } = setUp();
  await values.next();
  const waiting = values.next();
  await expect(values.next()).rejects.toThrow('one value can be read at a time');
  emit(1);
  expect(await waiting).toEqual(yields(1));
});
