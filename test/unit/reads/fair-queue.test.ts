import { beforeEach, expect, test } from 'vitest';
import {
  FairQueue,
  maxWaitingPerCaller,
  probeSubject,
  type FairJob,
  type Ticket,
} from '../../../src/records/store/batches/fair-queue.js';
import { ManualClock } from '../../support/fakes/manual-clock.js';

let clock: ManualClock;
let queue: FairQueue<FairJob>;

beforeEach(() => {
  clock = new ManualClock();
  queue = new FairQueue('reads', { unit: 'jobs', total: 1, perCaller: 1 });
});

/** Queues the jobs of `count` operations. */
function add(subject: string, count = 1): void {
  for (let added = 0; added < count; added++) {
    clock.advance(0.001);
    queue.add({ subject, deadlineAt: clock.now() + 10_000, isContinued: false }, clock.now());
  }
}

const listSubjects = (tickets: readonly Ticket<FairJob>[]) => tickets.map(({ job }) => job.subject);
const shed = () => queue.shed(clock.now(), () => false);

/** Runs the jobs that can start, each at the cost of its subject. */
function serve(costsMs: Readonly<Record<string, number>>): Ticket<FairJob>[] {
  const tickets = queue.start();
  for (const ticket of tickets) {
    const costMs = costsMs[ticket.job.subject] ?? 0;
    clock.advance(costMs);
    queue.finish(ticket, { costMs, isFinished: true });
  }
  return tickets;
}

const serveRounds = (length: number, costsMs: Readonly<Record<string, number>>) =>
  listSubjects(Array.from({ length }, () => serve(costsMs)).flat());

test('callers get equal time, not equal numbers of jobs', () => {
  add('heavy', 200);
  add('light', 200);
  const served = serveRounds(110, { heavy: 10, light: 1 });
  expect(served.filter((subject) => subject === 'heavy')).toHaveLength(10);
});

test('probes go before callers that have had less time', () => {
  add('light', 3);
  add(probeSubject, 2);
  expect(serveRounds(3, { [probeSubject]: 10, light: 1 })).toEqual([probeSubject, probeSubject, 'light']);
});

test('a new caller goes first, but has no credit for its idle time', () => {
  add('early', 200);
  serveRounds(100, { early: 5 });
  add('late', 200);
  const served = serveRounds(10, { early: 5, late: 5 });
  expect(served[0]).toBe('late');
  expect(served.filter((subject) => subject === 'early').length).toBeGreaterThanOrEqual(4);
});

test('one caller leaves room for the others, and a released job frees its room', () => {
  queue.limits = { unit: 'jobs', total: 3, perCaller: 2 };
  add('heavy', 200);
  const stalled = queue.start();
  add('light', 2);
  expect(listSubjects([...stalled, ...queue.start()])).toEqual(['heavy', 'heavy', 'light']);
  expect(queue.start()).toEqual([]);
  for (const ticket of stalled) queue.release(ticket);
  expect(queue.start()).toHaveLength(2);
});

test('a continued job goes before the jobs of its caller that have not begun', () => {
  const deadlineAt = clock.now() + 10_000;
  add('ann');
  for (const isContinued of [false, true])
    queue.add({ subject: 'ann', deadlineAt, isContinued }, clock.now());
  expect(queue.start()).toMatchObject([{ job: { isContinued: true } }]);
});

test('cheap jobs start by the hundred, expensive jobs one at a time', () => {
  queue.limits = { unit: 'ms', total: 8, perCaller: 3 };
  add('light', 1_000);
  add('heavy', 1_000);
  serveRounds(1, { heavy: 5, light: 0.01 });
  const subjects = listSubjects(queue.start());
  expect(subjects.lastIndexOf('light')).toBeGreaterThan(250);
  expect(subjects.filter((subject) => subject === 'heavy')).toHaveLength(1);
});

test('10,000 cheap jobs are not refused after a stall, until their deadline', () => {
  queue.limits = { unit: 'ms', total: 8, perCaller: 3 };
  add('ann', 10_000);
  clock.advance(5_000);
  expect(shed()).toEqual([]);
  clock.advance(5_000);
  expect(shed()).toHaveLength(10_000);
});

test('a burst of scans that fits its deadline is served', () => {
  add('ann', 60);
  while (serve({ ann: 100 }).length > 0) expect(shed()).toEqual([]);
});

test('under lasting overload, each job is either finished in time or refused early', () => {
  add('heavy', 200);
  const refusedWithMsLeft: number[] = [];
  for (let round = 0; round < 300; round++) {
    const [finished] = serve({ heavy: 200 });
    expect(finished?.job.deadlineAt).toBeGreaterThan(clock.now());
    const refused = shed();
    for (const { deadlineAt } of refused) refusedWithMsLeft.push(deadlineAt - clock.now());
    add('heavy', refused.length + 1);
  }
  expect(refusedWithMsLeft.length).toBeGreaterThan(200);
  expect(Math.min(...refusedWithMsLeft)).toBeGreaterThan(8_000);
});

test('the queue of each caller has a limit', () => {
  add('ann', maxWaitingPerCaller);
  const job = { subject: 'ann', deadlineAt: Infinity, isContinued: false };
  expect(queue.add(job, clock.now())).toBe(false);
  expect(queue.add({ ...job, subject: 'bob' }, clock.now())).toBe(true);
});
