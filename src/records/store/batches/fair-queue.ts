/*
 * Decides whose jobs a node gets next, and which jobs cannot be served in time. A job is some reads of one GraphQL operation, and a
 * caller is the user or client that has sent the operation. The queue has no clock and no timers: methods take `now`.
 *
 * The caller that has had the least time of the node goes first. The jobs of one caller go in the order of their
 * deadlines, so that an overloaded caller finishes some operations instead of beginning all of them.
 */

import { noteWait, type QueueName } from '../../../base/queues.js';

export interface FairJob {
  /** Identifies the caller. */
  readonly subject: string;
  readonly deadlineAt: number;
  /** True if the job continues an earlier job. It goes before new jobs with the same deadline. */
  readonly isContinued: boolean;
}

export interface FairLimits {
  /**
   * The unit of the load in flight: the number of jobs, or their expected milliseconds on the node. With 'ms', the jobs of one
   * operation start together, even beyond the limits, because they share one call whose time the node limits.
   */
  readonly unit: 'jobs' | 'ms';
  /** No job starts while the load of all callers is this high. */
  readonly total: number;
  /** No job of a caller starts while the load of that caller is this high. */
  readonly perCaller: number;
}

/** The queue's record of a job, from `add` until `finish`. */
export interface Ticket<Job> {
  readonly job: Job;
  readonly caller: Caller<Job>;
  readonly queuedAt: number;
  readonly noteEndOfWait: () => void;
  /** What the job adds to the load in flight. */
  load: number;
}

interface Caller<Job> {
  waiting: Ticket<Job>[];
  load: number;
  jobsInFlight: number;
  /** The node's time that the caller has had. */
  servedMs: number;
  /** The moving average of the node's time for one job. */
  meanCostMs: number;
  /** The pace of the caller's queue: `finished` jobs have ended since the time `since`. */
  pace: { since: number; finished: number };
}

/**
 * The subject of the reads that find the live queries which a change concerns. All runs wait for these reads, so they go before those
 * of any caller, within the limit of one caller. The subject of a user has no control character.
 */
export const probeSubject = '\nprobes';

export const maxWaitingPerCaller = 20_000;
/** Beyond this number, idle callers are forgotten. */
const maxCallers = 10_000;
/** The expected cost of a new caller's job: that of a page from an index. */
const initialCostMs = 0.1;
/** The weight of the latest job in the moving average. */
const smoothing = 0.25;
/**
 * A caller whose jobs cost less than this on average has no job refused before its deadline. Such jobs wait only while a node or the
 * gateway stalls, and then pass quickly, so their pace predicts nothing.
 */
const minPredictableCostMs = 0.5;
/**
 * The fraction of the time until its deadline that a job waits before it can be refused. By then the pace of its caller is known. The
 * wait also slows down a client that retries at once.
 */
const patience = 0.1;
/** Multiplies the expected wait of a job. Without it, the jobs of a full queue would end around their deadlines, half of them too late. */
const safetyFactor = 1.5;
/** When a pace covers more time than this, its time and its count are halved, so that recent jobs weigh more. */
const maxPaceMs = 10_000;

const byUrgency = ({ job: a }: Ticket<FairJob>, { job: b }: Ticket<FairJob>): number =>
  a.deadlineAt - b.deadlineAt || Number(b.isContinued) - Number(a.isContinued);

export class FairQueue<Job extends FairJob> {
  readonly name: QueueName;
  limits: FairLimits;
  readonly #callers = new Map<string, Caller<Job>>();
  #waitingCallers: Caller<Job>[] = [];
  #load = 0;
  /**
   * The `servedMs` of the least served waiting caller; it never decreases. A caller that begins to wait is raised to this value, so
   * that it cannot save up the node's time by being idle.
   */
  #minServedMs = 0;

  constructor(name: QueueName, limits: FairLimits) {
    this.name = name;
    this.limits = limits;
  }

  get isEmpty(): boolean {
    return this.#waitingCallers.length === 0;
  }

  /** Queues a job. Returns false if the queue of its caller is full. */
  add(job: Job, now: number): boolean {
    const caller = this.#callers.get(job.subject) ?? this.#addCaller(job.subject);
    if (caller.waiting.length >= maxWaitingPerCaller) return false;
    if (caller.waiting.length === 0) {
      caller.servedMs = Math.max(caller.servedMs, this.#minServedMs);
      caller.pace = { since: now, finished: 0 };
      this.#waitingCallers.push(caller);
    }
    caller.waiting.push({ job, caller, queuedAt: now, noteEndOfWait: noteWait(this.name), load: 0 });
    return true;
  }

  /** Starts the jobs that the limits allow, the least served caller first. Each ticket must be passed to `finish`. */
  start(): Ticket<Job>[] {
    const started: Ticket<Job>[] = [];
    if (this.isEmpty || this.#load >= this.limits.total) return started;

    this.#waitingCallers.sort((a, b) => a.servedMs - b.servedMs);
    this.#minServedMs = Math.max(this.#minServedMs, this.#waitingCallers[0]?.servedMs ?? 0);
    const probes = this.#callers.get(probeSubject);
    if (probes !== undefined && this.#hasRoom(probes)) this.#startJobsOf(probes, started);
    for (const caller of this.#waitingCallers) if (this.#hasRoom(caller)) this.#startJobsOf(caller, started);
    this.#dropEmptyQueues();
    return started;
  }

  /** Starts the matching jobs whatever the limits are. They add no load. */
  startMatching(matches: (job: Job) => boolean): Ticket<Job>[] {
    const started = this.#remove(({ job }) => matches(job));
    for (const { caller } of started) caller.jobsInFlight += 1;
    return started;
  }

  /** Stops counting a started job as load, because it waits for something other than the node's time. */
  release(ticket: Ticket<Job>): void {
    this.#load -= ticket.load;
    ticket.caller.load -= ticket.load;
    ticket.load = 0;
  }

  /** Ends a started job. `costMs` is null if the node has not reached the job; `isFinished` is false if the job will be continued. */
  finish(
    ticket: Ticket<Job>,
    { costMs, isFinished }: { readonly costMs: number | null; readonly isFinished: boolean },
  ): void {
    const { caller } = ticket;
    this.release(ticket);
    caller.jobsInFlight -= 1;
    if (isFinished) caller.pace.finished += 1;
    if (costMs === null) return;
    caller.servedMs += costMs;
    caller.meanCostMs += smoothing * (costMs - caller.meanCostMs);
  }

  /** Removes and returns the waiting jobs that are unwanted, or would miss their deadlines at their caller's pace. */
  shed(now: number, isUnwanted: (job: Job) => boolean): Job[] {
    for (const caller of this.#waitingCallers) {
      caller.waiting.sort(byUrgency);
      const { since, finished } = caller.pace;
      if (now - since > maxPaceMs) caller.pace = { since: (since + now) / 2, finished: finished / 2 };
    }
    const removed = this.#remove(
      (ticket, jobsAhead) => isUnwanted(ticket.job) || this.#isHopeless(ticket, jobsAhead, now),
    );
    return removed.map(({ job }) => job);
  }

  #isHopeless({ job, caller, queuedAt }: Ticket<Job>, jobsAhead: number, now: number): boolean {
    if (now >= job.deadlineAt) return true;
    if (now - queuedAt < patience * (job.deadlineAt - queuedAt)) return false;
    if (this.limits.unit === 'ms' && caller.meanCostMs < minPredictableCostMs) return false;

    const { pace, jobsInFlight } = caller;
    const msPerJob = (now - pace.since) / Math.max(1, pace.finished + jobsInFlight);
    const expectedMs = (jobsInFlight + jobsAhead + 1) * msPerJob;
    return now + safetyFactor * expectedMs > job.deadlineAt;
  }

  #hasRoom(caller: Caller<Job>): boolean {
    return this.#load < this.limits.total && caller.load < this.limits.perCaller;
  }

  #startJobsOf(caller: Caller<Job>, started: Ticket<Job>[]): void {
    const sharesCalls = this.limits.unit === 'ms';
    const load = sharesCalls ? Math.min(caller.meanCostMs, this.limits.perCaller) : 1;
    let count = 0;
    let previousDeadlineAt: number | null = null;
    caller.waiting.sort(byUrgency);
    for (const ticket of caller.waiting) {
      if (this.#hasRoom(caller)) ticket.load = load;
      // Without room, only further jobs of the operation that has just started can follow. They are recognized by their equal deadline.
      else if (!sharesCalls || ticket.job.deadlineAt !== previousDeadlineAt) break;

      caller.load += ticket.load;
      this.#load += ticket.load;
      previousDeadlineAt = ticket.job.deadlineAt;
      ticket.noteEndOfWait();
      started.push(ticket);
      count += 1;
    }
    caller.jobsInFlight += count;
    caller.waiting = caller.waiting.slice(count);
  }

  /** Removes waiting jobs. `jobsAhead` is the number of the caller's earlier jobs that stay. */
  #remove(matches: (ticket: Ticket<Job>, jobsAhead: number) => boolean): Ticket<Job>[] {
    const removed: Ticket<Job>[] = [];
    for (const caller of this.#waitingCallers) {
      const kept: Ticket<Job>[] = [];
      for (const ticket of caller.waiting) {
        if (matches(ticket, kept.length)) removed.push(ticket);
        else kept.push(ticket);
      }
      caller.waiting = kept;
    }
    this.#dropEmptyQueues();
    for (const ticket of removed) ticket.noteEndOfWait();
    return removed;
  }

  #dropEmptyQueues(): void {
    this.#waitingCallers = this.#waitingCallers.filter(({ waiting }) => waiting.length > 0);
  }

  #addCaller(subject: string): Caller<Job> {
    // Forgets idle callers only at multiples of the limit. With `>=`, each new caller would repeat the search while all callers are busy.
    if (this.#callers.size % maxCallers === 0) {
      for (const [known, { waiting, jobsInFlight }] of this.#callers) {
        if (waiting.length === 0 && jobsInFlight === 0) this.#callers.delete(known);
      }
    }
    const pace = { since: 0, finished: 0 };
    const caller = { waiting: [], load: 0, jobsInFlight: 0, servedMs: 0, meanCostMs: initialCostMs, pace };
    this.#callers.set(subject, caller);
    return caller;
  }
}
