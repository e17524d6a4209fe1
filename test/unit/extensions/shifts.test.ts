import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { Shifts } from '../../../src/extensions/contention/shifts.js';
import type { ShiftAction } from '../../../src/replicaset/shift-keeper.js';

let sent: ShiftAction[];
let resolveCall: (reply: { mayKeep: boolean }) => void;
let shifts: Shifts;

beforeEach(() => {
  vi.useFakeTimers();
  sent = [];
  shifts = new Shifts(
    ({ action }) => {
      sent.push(action);
      return new Promise((resolve) => (resolveCall = resolve));
    },
    { gateway: 'a', space: 'accounts' },
  );
});
afterEach(async () => {
  await vi.runAllTimersAsync();
  vi.useRealTimers();
});

const pass = (ms = 1) => vi.advanceTimersByTimeAsync(ms);

async function reply(mayKeep: boolean): Promise<void> {
  resolveCall({ mayKeep });
  await pass();
}

test('calls share one request for a shift, and a lone gateway admits later calls at once', async () => {
  const seats = [shifts.join(), shifts.join()];
  expect(seats.map((seat) => seat.isAdmitted())).toEqual([false, false]);
  await reply(true);
  await Promise.all(seats.map((seat) => seat.admitted));
  expect(shifts.join().isAdmitted()).toBe(true);
  await reply(true);
  expect(shifts.join().isAdmitted()).toBe(true);
  expect(sent).toEqual(['take', 'keep', 'keep']);
});

test('a gateway hands over when its admitted calls have ended, and its later calls wait', async () => {
  const running = shifts.join();
  await reply(true);
  await reply(false);
  const later = shifts.join();
  await pass(100);
  expect(sent).toEqual(['take', 'keep']);

  running.leave();
  await pass();
  expect(sent).toEqual(['take', 'keep', 'take']);
  expect(later.isAdmitted()).toBe(false);
  await reply(false);
  expect(later.isAdmitted()).toBe(true);
});

test('a wanted shift admits the successors of its calls, but only for a short time', async () => {
  let seat = shifts.join();
  await reply(false);
  let admittedCount = 0;
  for (; seat.isAdmitted(); admittedCount += 1) {
    await pass(5);
    seat.leave();
    seat = shifts.join();
  }
  expect(admittedCount).toBe(10);
});

test('a slow call delays a handover for a quarter of a second', async () => {
  shifts.join();
  await reply(true);
  await reply(false);
  await pass(240);
  expect(sent).toEqual(['take', 'keep']);
  await pass(20);
  expect(sent).toEqual(['take', 'keep', 'end']);
});

test('a gateway without calls ends its shift, and asks again for a call that comes meanwhile', async () => {
  const seat = shifts.join();
  await reply(true);
  seat.leave();
  await reply(true);
  expect(sent).toEqual(['take', 'keep', 'end']);
  const later = shifts.join();
  await reply(false);
  await reply(true);
  expect(later.isAdmitted()).toBe(true);
  expect(sent).toEqual(['take', 'keep', 'end', 'take', 'keep']);
});
