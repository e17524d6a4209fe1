/* Limits of work that waits, which only a node that does not answer would let a test fill. exemptions.ts points here. */
import Fastify from 'fastify';
import { expect, onTestFinished, test, vi } from 'vitest';
import { systemClock } from '../../../src/base/clock.js';
import { RequestPacer } from '../../../src/http/request-pacer.js';
import { LargeWrites } from '../../../src/replicaset/large-writes.js';
import { createFailedKeys } from '../../support/fakes/fake-failed-keys.js';
import { FakeRecords } from '../../support/fakes/fake-records.js';
import { FakeReplicaSet, type RecordedCall } from '../../support/fakes/fake-replica-set.js';
import { ManualClock } from '../../support/fakes/manual-clock.js';
import { commentsOf, createTrackerRows, createUserStores, declareTracker } from '../../unit/reads/tracker.js';
import { kibibyte, mebibyte, times } from './story.js';

test.each([
  { bytes: 15 * kibibyte, admitted: 1_000 },
  { bytes: 16 * kibibyte, admitted: 64 },
  { bytes: 63 * kibibyte, admitted: 64 },
  { bytes: 64 * kibibyte, admitted: 16 },
  { bytes: 255 * kibibyte, admitted: 16 },
  { bytes: 256 * kibibyte, admitted: 4 },
  { bytes: 1_023 * kibibyte, admitted: 4 },
  { bytes: mebibyte, admitted: 2 },
])('of 1,000 writes with $bytes bytes, $admitted need not wait for a slot', ({ bytes, admitted }) => {
  const writes = new LargeWrites({ clock: systemClock, failedKeys: createFailedKeys() });
  const args = ['x'.repeat(bytes)];
  const results = times(1_000, () => writes.createSlot(args)?.tryAcquire() ?? true);
  expect(results.filter(Boolean)).toHaveLength(admitted);
});

test('100,000 HTTP requests can wait, and the others are refused at once', async () => {
  const shards = {
    all: [{ name: 'only', replicaSet: { pendingRequests: 0, failedKeys: createFailedKeys() } }],
  };
  const pacer = new RequestPacer({
    clock: systemClock,
    requestTimeoutMs: 60_000,
    shards,
    heapLimitBytes: Infinity,
  });
  const app = Fastify();
  onTestFinished(() => app.close());
  // One request stands for all, because each would need a connection.
  app.get('/', (request, reply) => {
    reply.raw.setMaxListeners(0);
    const counts = { waiting: 300_000, refused: 0 };
    function noteEnd(error?: Error): void {
      counts.waiting -= 1;
      if (error !== undefined) counts.refused += 1;
    }
    times(counts.waiting, () => pacer.pace(request, reply, noteEnd));
    reply.raw.removeAllListeners('close');
    return { ...counts };
  });

  const { waiting, refused } = (await app.inject('/')).json<{ waiting: number; refused: number }>();
  expect(waiting).toBe(100_000);
  expect(refused).toBeGreaterThan(199_900);
});

const isScan = ({ request }: RecordedCall): boolean => 'timeout' in request;

test.each([16, 200])('of the scans of %d callers, 16 are in flight', async (callerCount) => {
  const { spaces, comments } = declareTracker();
  const clock = new ManualClock();
  const home = new FakeReplicaSet(clock, new FakeRecords(spaces, createTrackerRows(4)));
  const openStore = createUserStores({ spaces, home, router: null, clock });
  const deferral = { results: [], is_deferred: true };
  vi.spyOn(home.records, 'call').mockReturnValue({ status: 'ok', answers: [deferral] });
  home.beforeCall = (call) => (isScan(call) ? new Promise(() => {}) : undefined);

  for (let caller = 1; caller <= callerCount; caller += 1) {
    const callCount = home.calls.length;
    openStore(`user${caller}`)
      .read(commentsOf(comments, caller))
      .catch(() => {});
    await vi.waitFor(() => expect(home.calls.length).toBeGreaterThan(callCount), { interval: 1 });
  }
  await vi.waitFor(() => expect(home.calls.filter((call) => !isScan(call))).toHaveLength(callerCount));
  await vi.waitFor(() => expect(home.calls.filter(isScan)).toHaveLength(16));
});
