import { noteRefusal, type QueueName } from '../../../base/queues.js';
import { joinWave } from '../../../base/waves.js';
import { CancelledError, createNoLeaderError, refuseAsOverloaded } from '../../../replicaset/errors.js';
import { SwapRemoveSet } from '../../../tarantool/swap-remove-set.js';
import { ShareExceededError } from '../../model/errors.js';
import { toReadModeKey } from '../../query/read-mode.js';
import { createLateReadError } from '../late-reads.js';
import type { BatchScope, BatchSender } from './batch-sender.js';
import { FairQueue, type FairLimits, type Ticket } from './fair-queue.js';
import type { ReadJob } from './job.js';
import { splitCall, type ShortCall } from './short-call.js';

/*
 * A job is the reads of one operation that differ only in an id, and a lookup is one of these reads (job.ts). A node answers a short
 * call within a few milliseconds, without yielding. In a long call, it yields to other requests. A ticket is a queue's record of a job:
 * it counts against the limits of the queue from the start of the job until it is passed to `finish` or `release` (fair-queue.ts).
 */

/**
 * In each pass of its event loop, a node runs all short calls that have arrived, and a write needs several passes. So that writes stay
 * fast, the short calls in flight are limited to a few milliseconds of work. The limit grows with the round trip, during which the
 * node would otherwise be idle.
 */
const limitShortCalls = (roundTripMs: number): FairLimits => ({
  unit: 'ms',
  total: 8 + 2 * roundTripMs,
  perCaller: 3 + roundTripMs,
});
/** Two scans keep a node busy, so more scans of one caller would only finish later. A node accepts 64 long calls in total. */
const scanLimits: FairLimits = { unit: 'jobs', total: 16, perCaller: 2 };
/** A short call that takes longer waits for something else, such as a dead node, a bookmark or a disk. */
const stalledAfterMs = 50;
/** The time between two runs of `#sweep`. */
const sweepIntervalMs = 25;

/**
 * Decides when the jobs for one target, such as the leader of a shard, are sent: docs/slow-requests.md#overload.
 *
 * | job | waits | call |
 * | --- | --- | --- |
 * | plain rows: by id, with no row-level rule for the node to evaluate | never | short, ahead of the other reads |
 * | any other read, at first | in the queue `reads` | short, shared with other reads |
 * | a scan: a read that has proved expensive | in the queue `scans` | long, shared with equal scans |
 */
export class Scheduler {
  readonly #scope: BatchScope;
  readonly #sender: BatchSender;
  readonly #shortQueue = new FairQueue<ReadJob>('reads', limitShortCalls(0));
  readonly #scanQueue = new FairQueue<ReadJob>('scans', scanLimits);
  readonly #shortCalls = new SwapRemoveSet<ShortCall>();
  /** The jobs since the last dispatch. */
  #arrivals: ReadJob[] = [];
  #minRoundTripMs = Infinity;
  #isDispatchDue = false;
  #isSweepDue = false;

  constructor(scope: BatchScope, sender: BatchSender) {
    this.#scope = scope;
    this.#sender = sender;
  }

  /** The jobs that can still take lookups, because no queue or call has them yet. The newest job is last. */
  get arrivals(): readonly ReadJob[] {
    return this.#arrivals;
  }

  /** Takes a job, and sees to it that each of its lookups is settled. */
  add(job: ReadJob): void {
    this.#arrivals.push(job);
    this.#dispatchWithWave();
  }

  get #hasWaitingJobs(): boolean {
    return !this.#shortQueue.isEmpty || !this.#scanQueue.isEmpty;
  }

  /** Schedules one dispatch for the next wave: the batch of callbacks in which requests that have arrived together proceed. */
  #dispatchWithWave(): void {
    if (this.#isDispatchDue) return;
    this.#isDispatchDue = true;
    // Unlike a plain callback, `then` keeps the async context, so the calls belong to the trace of the first operation.
    void new Promise<void>(joinWave).then(() => this.#dispatch());
  }

  #dispatch(): void {
    const now = this.#scope.clock.now();
    const arrivals = this.#arrivals;
    this.#arrivals = [];
    this.#isDispatchDue = false;

    const plainRows: ReadJob[] = [];
    for (const job of arrivals) {
      const queue = job.step.isScan === true ? this.#scanQueue : this.#shortQueue;
      if (isPlainRowJob(job)) plainRows.push(job);
      else if (!queue.add(job, now)) job.reject(refuseAsOverloaded(queue.name));
    }
    this.#startShortCalls(plainRows, now);
    this.#startScans();

    if (this.#isSweepDue || !this.#hasWaitingJobs) return;
    this.#isSweepDue = true;
    setTimeout(() => this.#sweep(), sweepIntervalMs).unref();
  }

  /**
   * Starts one call for each read mode. Without a leader, each operation gets its own call at once: it needs its own
   * entry in the request queue of the replica set, which is removed if its client disconnects.
   */
  #startShortCalls(plainRows: readonly ReadJob[], now: number): void {
    const hasLeader = this.#scope.replicaSet.view.leader !== null;
    const operationNumbers = new Map<object, number>();
    const calls = new Map<string, ShortCall>();
    const addToCall = (job: ReadJob): ShortCall => {
      let key = toReadModeKey(job.mode);
      if (!hasLeader) {
        const number = operationNumbers.getOrInsertComputed(job.operation, () => operationNumbers.size);
        key = `${number} ${key}`;
      }
      let call = calls.get(key);
      if (call === undefined) calls.set(key, (call = { jobs: [job], tickets: [], sentAt: now, index: -1 }));
      else call.jobs.push(job);
      return call;
    };

    for (const job of plainRows) addToCall(job);
    const tickets = hasLeader ? this.#shortQueue.start() : this.#shortQueue.startMatching(() => true);
    for (const ticket of tickets) addToCall(ticket.job).tickets.push(ticket);
    for (const call of calls.values()) {
      for (const part of splitCall(call)) void this.#runShortCall(part);
    }
  }

  async #runShortCall(call: ShortCall): Promise<void> {
    this.#shortCalls.add(call);
    await this.#sender.send(call.jobs);
    this.#shortCalls.delete(call);

    const roundTripMs = this.#scope.clock.now() - call.sentAt;
    const wasAnswered = call.jobs[0].costMs !== null;
    if (wasAnswered && roundTripMs < this.#minRoundTripMs) {
      this.#minRoundTripMs = roundTripMs;
      this.#shortQueue.limits = limitShortCalls(Math.min(roundTripMs, stalledAfterMs));
    }
    for (const ticket of call.tickets) this.#shortQueue.finish(ticket, ticket.job);
    this.#continueJobs(call.jobs);
  }

  #startScans(): void {
    let started = this.#scanQueue.start();
    while (started[0] !== undefined) {
      const [first, ...others] = started;
      const canShare = (job: ReadJob) => canShareScan(first.job, job);
      const sharers = [
        ...others.filter(({ job }) => canShare(job)),
        ...this.#scanQueue.startMatching(canShare),
      ];
      started = others.filter(({ job }) => !canShare(job));
      void this.#runScan(first, sharers);
    }
  }

  async #runScan(first: Ticket<ReadJob>, sharers: readonly Ticket<ReadJob>[]): Promise<void> {
    const jobs = [first.job, ...sharers.map(({ job }) => job)] as const;
    await this.#sender.send(jobs);
    // Waits a wave, so that the continuations of these scans arrive before the queue has room again. Otherwise new scans would take it.
    await new Promise<void>(joinWave);
    for (const ticket of [first, ...sharers]) this.#scanQueue.finish(ticket, ticket.job);
    this.#continueJobs(jobs);
  }

  /** Queues the jobs that a finished call has left with unanswered lookups, and lets waiting jobs start in place of that call. */
  #continueJobs(jobs: readonly ReadJob[]): void {
    for (const job of jobs) {
      if (job.lookups.length === 0) continue;
      job.costMs = null;
      const error = this.#findReasonToEnd(job);
      if (error === null) this.add(job);
      else job.reject(error);
    }
    if (this.#hasWaitingJobs) this.#dispatchWithWave();
  }

  #findReasonToEnd(job: ReadJob): Error | null {
    if (isCancelled(job)) return new CancelledError('The operation was canceled');
    if (this.#scope.clock.now() >= job.deadlineAt)
      return createLateReadError(job.operation, job.step.missingIndex);
    return job.template.kind === 'groups' ? (job.operation.groupBudget?.error ?? null) : null;
  }

  /** Runs periodically while jobs wait. Stops counting stalled calls as load, and rejects jobs that are canceled or would end too late. */
  #sweep(): void {
    const now = this.#scope.clock.now();
    for (const { sentAt, tickets } of this.#shortCalls.toArray()) {
      if (now - sentAt >= stalledAfterMs) for (const ticket of tickets) this.#shortQueue.release(ticket);
    }
    for (const queue of [this.#shortQueue, this.#scanQueue]) {
      for (const job of queue.shed(now, isCancelled)) job.reject(this.#explainRefusal(job, queue.name));
    }
    this.#isSweepDue = false;
    this.#dispatchWithWave();
  }

  #explainRefusal(job: ReadJob, queue: QueueName): Error {
    const { view } = this.#scope.replicaSet;
    if (view.leader === null) return createNoLeaderError(view);
    const reason = job.isContinued || isCancelled(job) ? this.#findReasonToEnd(job) : null;
    if (reason !== null) return reason;

    noteRefusal(queue);
    return new ShareExceededError(queue, job.step.missingIndex);
  }
}

const isCancelled = ({ operation }: ReadJob): boolean => operation.signal?.aborted === true;

const isPlainRowJob = ({ template, step }: ReadJob): boolean =>
  template.kind === 'row' && step.sendsRule !== true && step.isScan !== true;

/** True if the long call of a scan also answers another scan, by the deadline of that scan. A scan has one lookup. */
const canShareScan = (scan: ReadJob, other: ReadJob): boolean =>
  other.deadlineAt >= scan.deadlineAt &&
  other.template.text === scan.template.text &&
  other.requestedMark === scan.requestedMark &&
  other.lookups[0]?.key === scan.lookups[0]?.key &&
  toReadModeKey(other.mode) === toReadModeKey(scan.mode);
