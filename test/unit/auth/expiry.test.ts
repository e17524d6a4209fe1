import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { onExpiry, type Identity } from '../../../src/auth/identity.js';
import { systemClock } from '../../../src/base/clock.js';

const day = 86_400_000;

let expired: number;
let closed: AbortController;
beforeEach(() => {
  vi.useFakeTimers();
  expired = 0;
  closed = new AbortController();
});
afterEach(() => {
  vi.useRealTimers();
});

function watch(expiresAt: number | null): void {
  const identity: Identity = { subject: 'ada', permissions: new Set(), claims: {}, expiresAt };
  onExpiry(identity, () => (expired += 1), { clock: systemClock, signal: closed.signal });
}

test('the callback runs at the expiry', () => {
  watch(Date.now() + 1_000);
  vi.advanceTimersByTime(999);
  expect(expired).toBe(0);
  vi.advanceTimersByTime(1);
  expect(expired).toBe(1);
  expect(vi.getTimerCount()).toBe(0);
});

test('an expiry can be later than the maximum of a timer, 25 days', () => {
  watch(Date.now() + 100 * day);
  vi.advanceTimersByTime(100 * day - 1);
  expect(expired).toBe(0);
  vi.advanceTimersByTime(1);
  expect(expired).toBe(1);
});

test('a system clock that is set forward is noticed within 10 minutes', () => {
  watch(Date.now() + 100 * day);
  vi.setSystemTime(Date.now() + 101 * day);
  vi.advanceTimersByTime(600_000);
  expect(expired).toBe(1);
});

test('the callback runs immediately for an expired identity, and never without an expiry', () => {
  watch(Date.now());
  expect(expired).toBe(1);
  watch(null);
  expect(vi.getTimerCount()).toBe(0);
});

test('an aborted signal clears the timer', () => {
  watch(Date.now() + 1_000);
  closed.abort();
  expect(vi.getTimerCount()).toBe(0);
  watch(Date.now() - 1);
  expect(expired).toBe(0);
});
