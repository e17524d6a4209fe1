import type { Clock } from '../../../base/clock.js';
import { ClusterUnavailableError, NodeOutdatedError, NotAvailableError } from '../../../replicaset/errors.js';
import type {
  ReplicaSet,
  ReplicaSetObserver,
  ReplicaSetRequestOptions,
} from '../../../replicaset/replica-set.js';
import type { ReplicaSetView } from '../../../replicaset/view.js';
import { NodeError } from '../../../tarantool/errors.js';
import { BytesExceededError, MomentLostError, NodeLimitError } from '../../model/errors.js';
import { getBatch, type BatchReply, type ReadCall } from '../../protocol/read-calls.js';
import type { BatchAnswer } from '../../protocol/read-replies.js';
import { splitIntoChunks } from '../joins/substitution.js';
import { createLateReadError, noteWait } from '../late-reads.js';
import type { StoreOperation } from '../operation.js';
import type { ReadStep } from '../read-step.js';
import { deliverAnswer, findRefusal } from './answers.js';
import { createTentativeReadError, type Lookup, type ReadJob } from './job.js';
import { combineJobs, type Recipient, type SharedRead } from './shared-reads.js';

/*
 * A lookup waits for one row or one list, and a job has the lookups of one operation that differ only in their keys (job.ts). A call
 * sends jobs as a batch of shared reads, each with many keys. The node ends a short call after a few milliseconds, and defers a key
 * that needs more time. The lookup of that key becomes a scan, and is sent again in a long call, which has a timeout instead.
 */

export interface BatchScope {
  readonly replicaSet: ReplicaSet & Pick<ReplicaSetObserver, 'view'>;
  readonly clock: Clock;
  readonly isSelectOnly: boolean;
}

/** Queues a lookup again, for another step. */
type Requeue = (lookup: Lookup, step: ReadStep, operation: StoreOperation) => void;

export const maxReadsPerCall = 200;
/** A long call ends this much before its deadline, so that the node's reply, which can name a missing index, arrives in time. */
const replyMarginMs = 25;

/** Errors with which a single read can fail a whole call. */
const singleReadErrors = [
  NotAvailableError,
  NodeLimitError,
  NodeOutdatedError,
  BytesExceededError,
  MomentLostError,
  NodeError,
];

/** Makes the calls for jobs, and keeps the failure of one read from failing the other reads of its call. */
export class BatchSender {
  readonly #scope: BatchScope;
  readonly #requeue: Requeue;

  constructor(scope: BatchScope, requeue: Requeue) {
    this.#scope = scope;
    this.#requeue = requeue;
  }

  /**
   * Sends jobs of one mode, as a long call if the first job is a scan. Never rejects. Afterwards each job has only the
   * lookups that must be sent again.
   */
  send(jobs: readonly [ReadJob, ...ReadJob[]]): Promise<unknown> {
    const [{ mode, step, deadlineAt: firstDeadlineAt }] = jobs;
    const { deadlineAt, signal } = combineCallOptions(jobs);
    let call: ReadCall = { mode, deadlineAt, signal };
    if (step.isScan === true) {
      const timeoutMs = Math.max(1, firstDeadlineAt - this.#scope.clock.now() - replyMarginMs);
      call = { ...call, timeoutMs };
    }

    const reads = combineJobs(jobs);
    if (reads.length <= maxReadsPerCall) return this.#call(reads, call);
    return Promise.all(splitIntoChunks(reads, maxReadsPerCall).map((chunk) => this.#call(chunk, call)));
  }

  async #call(reads: readonly SharedRead[], call: ReadCall): Promise<void> {
    const space = reads[0]?.template.space;
    if (space === undefined) return;
    const { replicaSet, clock } = this.#scope;
    const sentAt = clock.now();
    const viewAtSend = replicaSet.view;
    try {
      const requests = reads.map(({ template, keys, mark }) => template.buildRequest(keys, mark));
      const needsMark = reads.some(({ mark }) => mark === true);
      const holdMs = needsMark ? call.deadlineAt - sentAt : undefined;
      // The rows that a rejected call has examined cannot be attributed to one of several reads. Each is then sent again alone.
      const tally = reads.length === 1 ? reads[0]?.recipients[0]?.job.step.tally : undefined;
      const batch = await getBatch(replicaSet, { space, reads: requests, tally, holdMs }, call);
      this.#noteWaits(reads, batch.fields.answers, sentAt);
      reads.forEach((read, index) => {
        const answer = batch.fields.answers[index];
        if (answer === undefined) read.putBack();
        else this.#deliver(read, answer, batch);
      });
    } catch (error) {
      if (!isLateScan(call, error, [viewAtSend, replicaSet.view])) return this.#recover(reads, call, error);
      for (const { job, lookup } of reads.flatMap(({ recipients }) => recipients))
        lookup.reject(createLateReadError(job.operation, job.step.missingIndex));
    }
  }

  #deliver(read: SharedRead, answer: BatchAnswer, batch: BatchReply): void {
    const { mark } = batch.fields;
    // A query that has seen no row yet can still share a later scan, and so its mark.
    if (read.mark === true && mark !== undefined && answer.results.length > 0) {
      for (const { job, lookup } of read.distributeMark(mark, batch.answeredBy))
        this.#requeue(lookup, job.step, job.operation);
    }
    for (const recipient of deliverAnswer(read, answer, batch)) this.#continueAsScan(recipient, answer);
  }

  #noteWaits(reads: readonly SharedRead[], answers: readonly BatchAnswer[], sentAt: number): void {
    const { replicaSet, clock } = this.#scope;
    const now = clock.now();
    const examinedMs = answers.reduce((sum, { seconds }) => sum + 1_000 * seconds, 0);
    const call = { now, waitedMs: now - sentAt - examinedMs, view: replicaSet.view };
    for (const { recipients } of reads) {
      for (const { job } of recipients) noteWait(job.operation, call);
    }
  }

  /** Queues a lookup for a long call, unless the node has refused it, or such a call has just used up the time of its operation. */
  #continueAsScan({ job, lookup }: Recipient, answer: BatchAnswer): void {
    const missingIndex = answer.missing_index ?? job.step.missingIndex;
    const timeLeftMs = job.deadlineAt - this.#scope.clock.now();
    const isOutOfTime = answer.is_timed_out === true && timeLeftMs < 2 * replyMarginMs;
    const refusal = findRefusal(answer);
    if (refusal !== null) lookup.reject(refusal);
    else if (isOutOfTime) lookup.reject(createLateReadError(job.operation, missingIndex));
    else if (lookup.read.isTentative === true) lookup.reject(createTentativeReadError(lookup.read));
    else this.#requeue(lookup, { ...job.step, missingIndex, isScan: true }, job.operation);
  }

  /** Handles the failure of a whole call: narrows it down to the reads or keys that cause it. */
  async #recover(reads: readonly SharedRead[], call: ReadCall, error: unknown): Promise<void> {
    const canBeCausedByOneRead = singleReadErrors.some((kind) => error instanceof kind);
    const retries: SharedRead[] = [];
    for (const read of reads) {
      if (canBeCausedByOneRead && reads.length > 1) retries.push(read);
      else if (shouldHalve(read, error)) retries.push(...read.halve());
      else read.reject(error);
    }
    await Promise.all(retries.map((read) => this.#call([read], call)));
  }
}

/** A shared call has the latest deadline, and is not canceled when only one of its clients disconnects. */
function combineCallOptions(jobs: readonly [ReadJob, ...ReadJob[]]): Required<ReplicaSetRequestOptions> {
  let deadlineAt = -Infinity;
  let signal = jobs[0].operation.signal ?? null;
  for (const { operation } of jobs) {
    deadlineAt = Math.max(deadlineAt, operation.deadlineAt);
    if (operation.signal !== signal) signal = null;
  }
  return { deadlineAt, signal };
}

/**
 * True if a failed read should be retried as two reads with half of the keys each. That helps if it has met a limit. After any other
 * error of the node, a read is halved only while it serves several callers, so that the key of one caller does not fail the others.
 */
function shouldHalve({ keys, recipients }: SharedRead, error: unknown): boolean {
  if (keys.length === 1) return false;
  if (error instanceof BytesExceededError || error instanceof NodeLimitError) return true;
  const subjects = new Set(recipients.map(({ job }) => job.subject));
  return error instanceof NodeError && subjects.size > 1;
}

/** True if a long call has reached its deadline without a sign of an outage: no attempt has failed, and the same node has led throughout. */
function isLateScan(
  call: ReadCall,
  error: unknown,
  [before, after]: readonly [ReplicaSetView, ReplicaSetView],
): boolean {
  if (call.timeoutMs === undefined || !(error instanceof ClusterUnavailableError)) return false;
  const hasSameLeader = before.leader === after.leader && before.term === after.term;
  return error.hasExpiredWithLeader && error.cause === undefined && hasSameLeader;
}
