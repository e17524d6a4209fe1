import { expect, test } from 'vitest';
import { RateLimiter } from '../../../../src/graphql/limits/rate-limiter.js';
import { ManualClock } from '../../../support/fakes/manual-clock.js';

const take = (limiter: RateLimiter, subject: string, times: number) =>
  Array.from({ length: times }, () => limiter.take(subject));

test('a subject can use the tokens of one second at once, then one whenever it is refilled', () => {
  const clock = new ManualClock();
  const limiter = new RateLimiter(4, clock);
  expect(take(limiter, 'a', 5)).toEqual([0, 0, 0, 0, 250]);
  clock.advance(100);
  expect(limiter.take('a')).toBe(150);
  clock.advance(150);
  expect(take(limiter, 'a', 2)).toEqual([0, 250]);
});

test('waitMsOf takes no token', () => {
  const limiter = new RateLimiter(1, new ManualClock());
  expect([limiter.peekWaitMs('a'), limiter.peekWaitMs('a'), limiter.take('a')]).toEqual([0, 0, 0]);
  expect(limiter.peekWaitMs('a')).toBe(1_000);
});

test('the bucket refills up to the tokens of one second', () => {
  const clock = new ManualClock();
  const limiter = new RateLimiter(2, clock);
  expect(take(limiter, 'a', 3)).toEqual([0, 0, 500]);
  clock.advance(60_000);
  expect(take(limiter, 'a', 3)).toEqual([0, 0, 500]);
});

test('an expensive operation takes several tokens, also below zero, for ten seconds at most', () => {
  const clock = new ManualClock();
  const limiter = new RateLimiter(4, clock);
  limiter.charge('a', 2);
  expect(take(limiter, 'a', 3)).toEqual([0, 0, 250]);
  limiter.charge('a', 3);
  expect(limiter.take('a')).toBe(1_000);
  limiter.charge('a', 1_000_000);
  expect(limiter.take('a')).toBe(10_250);
  clock.advance(10_250);
  expect(limiter.take('a')).toBe(0);
});

test('each subject has its own tokens', () => {
  const limiter = new RateLimiter(1, new ManualClock());
  expect(take(limiter, 'a', 2)).toEqual([0, 1_000]);
  expect(limiter.take('b')).toBe(0);
});

test('only the 10,000 most recent subjects are kept', () => {
  const limiter = new RateLimiter(1, new ManualClock());
  for (let index = 0; index < 10_000; index += 1) limiter.take(String(index));
  expect(limiter.take('0')).toBe(1_000);
  limiter.take('one more');
  expect(limiter.size).toBe(10_000);
  expect(limiter.take('0')).toBe(1_000);
  // The least recently used one was removed.
  expect(limiter.take('1')).toBe(0);
});
