import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { measureLocalLoad, summarizeLoad } from '../../../src/admin/load-progress.js';
import { waitForReplication } from '../../../src/admin/nodes/wait.js';
import { runWhileProgressing, WaitTracker } from '../../../src/admin/waits.js';
import { systemClock } from '../../../src/base/clock.js';
import { FakeReplicaSet, unsharded } from '../../support/fakes/fake-replica-set.js';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const mebibyte = 2 ** 20;

const node = { text: 'a node', timeoutMs: 10_000 };
const gateway = { text: 'a gateway', timeoutMs: 10_000 };

test('each wait times out by its own start, which a break resets', () => {
  const waits = new WaitTracker(() => {});
  expect(waits.update([node], 0)).toEqual([]);
  expect(waits.update([node, gateway], 9_999)).toEqual([]);
  expect(waits.update([node, gateway], 10_000)).toEqual([node]);
  expect(waits.update([gateway], 11_000)).toEqual([]);
  expect(waits.update([node, gateway], 20_000)).toEqual([gateway]);
});

test('a long wait is reported once, and a short one never', () => {
  const reports: string[] = [];
  const waits = new WaitTracker((text) => reports.push(text));
  waits.update([node, gateway], 0);
  waits.update([node, gateway], 2_999);
  waits.update([node], 3_000);
  waits.update([node], 4_000);
  expect(reports).toEqual(['Waiting for a node, at most 10 s']);
});

test('only a new maximum of the progress restarts a timeout', () => {
  const waits = new WaitTracker();
  const hasTimedOut = (progress: number, now: number) =>
    waits.update([{ ...node, progress }], now).length > 0;
  expect(hasTimedOut(1, 0)).toBe(false);
  expect(hasTimedOut(5, 50_000)).toBe(false);
  expect(hasTimedOut(2, 59_999)).toBe(false);
  expect(hasTimedOut(5, 60_000)).toBe(true);
});

const createError = () => new Error('stalled');

async function measureSlowly() {
  await new Promise((resolve) => setTimeout(resolve, 500));
  return { timeoutMs: 10_000 };
}

describe('long work', () => {
  test('runs while it makes progress, and is aborted when the progress has stopped', async () => {
    const work = vi.fn<(signal: AbortSignal) => Promise<void>>(() => new Promise(() => {}));
    const startedAt = performance.now();
    const measure = () => ({ timeoutMs: 10_000, progress: Math.min(performance.now() - startedAt, 20_000) });
    const outcome = runWhileProgressing(work, { measure, createError }).catch(String);
    const signal = work.mock.lastCall?.[0];

    await vi.advanceTimersByTimeAsync(29_999);
    expect(signal?.aborted).toBe(false);
    await vi.advanceTimersByTimeAsync(1);
    expect(signal?.aborted).toBe(true);
    expect(await outcome).toBe('Error: stalled');
    expect(vi.getTimerCount()).toBe(0);
  });

  test('leaves no timer if it ends during a measurement', async () => {
    expect(await runWhileProgressing(async () => 'done', { measure: measureSlowly, createError })).toBe(
      'done',
    );
    await vi.advanceTimersByTimeAsync(500);
    expect(vi.getTimerCount()).toBe(0);
  });
});

const summarize = (memory: number, io: number) =>
  summarizeLoad([{ memoryBytes: memory * mebibyte, ioBytes: io * mebibyte }], 60_000);

describe('the load of data', () => {
  test('progresses with memory and with I/O, but not with the little I/O of an idle node', () => {
    expect(summarize(64, 1)).toEqual({ progress: 4, timeoutMs: 60_000 });
    expect(summarize(64, 3).progress).toBe(4);
    expect(summarize(64, 16).progress).toBe(5);
    expect(summarize(80, 1).progress).toBe(5);
  });

  test('may be silent for longer if there is more to sort', () => {
    expect(summarize(8_000, 0).timeoutMs).toBe(2_000_000);
  });

  test('is measured by the counters of a process', async () => {
    const { progress } = await measureLocalLoad([process.pid, undefined], { timeoutMs: 60_000 });
    expect(progress).toBeGreaterThan(0);
  });
});

function startWaiting(options: { followsProgress: boolean }) {
  const replicaSet = new FakeReplicaSet(systemClock);
  replicaSet.observeNode('instance003', { reach: 'unreachable' });
  const state = { outcome: 'waiting', shown: '' };
  let polls = 0;
  waitForReplication(unsharded(replicaSet), {
    ...options,
    timeoutMs: 3_000,
    signal: new AbortController().signal,
    onProgress: (text) => (state.shown = text),
    pollNode: async () => {
      polls += 1;
      return { memoryBytes: Math.min(polls, 10) * mebibyte, ioBytes: Math.min(polls, 10) * 16 * mebibyte };
    },
  }).then(
    () => (state.outcome = 'ready'),
    (error) => (state.outcome = String(error)),
  );
  return { replicaSet, state };
}

describe('wait, while a node copies data for 10 s', () => {
  test('shows the progress, and succeeds', async () => {
    const { replicaSet, state } = startWaiting({ followsProgress: true });
    await vi.advanceTimersByTimeAsync(10_000);
    replicaSet.observeNode('instance003', { reach: 'reachable' });
    await vi.advanceTimersByTimeAsync(0);
    expect(state).toEqual({ outcome: 'ready', shown: 'instance003: 10 MiB in memory, 160 MiB of I/O' });
  });

  test('fails if the node hangs afterward', async () => {
    const { state } = startWaiting({ followsProgress: true });
    await vi.advanceTimersByTimeAsync(13_000);
    expect(state.outcome).toMatch(/after 3 s without progress.*instance003: unreachable/s);
  });

  test('takes an explicit timeout as a total', async () => {
    const { state } = startWaiting({ followsProgress: false });
    await vi.advanceTimersByTimeAsync(3_000);
    expect(state.outcome).toContain('Not all nodes replicate after 3 s:');
  });
});
