import { CancelledError } from '../../../replicaset/errors.js';
import type { RepliesByKind } from '../../protocol/read-replies.js';
import { fullBudget } from '../../protocol/reads.js';
import { needsSingleLists, type ReadMode } from '../../query/read-mode.js';
import type { Read, ReadKind } from '../../query/read.js';
import { findParent } from '../alike-reads.js';
import type { StoreOperation } from '../operation.js';
import type { ShardMark } from '../query-moment.js';
import type { ReadStep } from '../read-step.js';
import { BatchSender, type BatchScope } from './batch-sender.js';
import { createTentativeReadError, ReadJob, type Lookup } from './job.js';
import { Scheduler } from './scheduler.js';
import { TemplateCache } from './templates.js';

/*
 * Each step of a read (one request to one shard) becomes a lookup. Its template is its request without the key, which is the id of the
 * row or of the parent of the list. The lookups of one operation that have the same template form a job, which a scheduler sends.
 * Jobs share short calls, which the node ends after a few milliseconds. A scan, a read that has proved expensive, gets long calls.
 */

/**
 * A new lookup searches this many of the latest jobs for a job to join. If it misses its job, it starts a second job. That costs some
 * time in the gateway, but no further read on the node, because the sender combines jobs with equal templates.
 */
const maxSearchedJobs = 8;

interface ReadOrigin {
  readonly step: ReadStep;
  readonly operation: StoreOperation;
  readonly mark?: ShardMark | undefined;
}

/**
 * Reads from one shard in batches: the rows, pages, counts and groups that operations request together (a wave:
 * base/waves.ts) share one call. A call is sent after its last read was requested, so no result is older than its request.
 */
export class BatchReader {
  readonly #scope: BatchScope;
  readonly #sender: BatchSender;
  readonly #templates = new TemplateCache();
  /** Each target, such as the leader or a named node, has a scheduler, so that a slow follower holds up no reads of other nodes. */
  readonly #schedulers = new Map<string, Scheduler>();

  constructor(scope: BatchScope) {
    this.#scope = scope;
    this.#sender = new BatchSender(scope, (lookup, step, operation) => this.#add(lookup, step, operation));
  }

  /** Resolves to the reply for one step. Rejects like its call, with ScanUnfinishedError, or with OverloadedError. */
  read(requested: Read, { step, operation, mark }: ReadOrigin): Promise<RepliesByKind[ReadKind]> {
    return new Promise((resolve, reject) => {
      // Checked here, because a call that several operations share ignores their signals.
      if (operation.signal?.aborted === true) throw new CancelledError('The operation was canceled');
      const read = this.#standsAlone(requested, step) ? { ...requested, parent: undefined } : requested;
      const key = read.kind === 'row' ? read.id : (findParent(read)?.id ?? null);
      const allowedStep = read.isTentative === true ? limitTentativeStep(read, step) : step;
      this.#add({ read, key, mark, resolve, reject }, allowedStep, operation);
    });
  }

  /**
   * True for a nested list that cannot share a read with the lists of other parents. A budget and a merge concern one list, and select-only
   * mode limits the rows of each list.
   */
  #standsAlone(read: Read, step: ReadStep): boolean {
    if (read.parent === undefined) return false;
    return needsSingleLists(read.mode) || step.merge !== undefined || this.#scope.isSelectOnly;
  }

  #add(lookup: Lookup, step: ReadStep, operation: StoreOperation): void {
    if (step.isScan === true) operation.onScan?.();
    const { mark } = lookup;
    const mode = mark?.mode ?? lookup.read.mode;
    const template = (operation.templates ?? this.#templates).get(lookup.read, step);
    const scheduler = this.#getScheduler(mode);

    const { arrivals } = scheduler;
    const oldestIndex = Math.max(0, arrivals.length - maxSearchedJobs);
    for (let index = arrivals.length - 1; index >= oldestIndex; index--) {
      const job = arrivals[index];
      if (job?.template !== template || job.operation !== operation || job.mode !== mode) continue;
      if (job.mark !== mark || !canShareJob(job.step, step)) continue;
      job.lookups.push(lookup);
      return;
    }

    const job = new ReadJob({ template, mode, mark, step, operation });
    job.lookups.push(lookup);
    scheduler.add(job);
  }

  #getScheduler({ target, bookmark, assurance }: ReadMode): Scheduler {
    const targetKey = target.kind === 'node' ? `node ${target.name}` : target.kind;
    // A read with a bookmark waits for the bookmarked write, and a linearizable read for a majority of the nodes. With their own
    // scheduler, they hold up no other reads.
    const waitsOnNode = bookmark !== null || assurance === 'linearizable';
    const key = waitsOnNode ? `waiting ${targetKey}` : targetKey;
    return this.#schedulers.getOrInsertComputed(key, () => new Scheduler(this.#scope, this.#sender));
  }
}

const canShareJob = (a: ReadStep, b: ReadStep): boolean =>
  a.tally === b.tally && a.isScan !== true && b.isScan !== true;

/**
 * Keeps a tentative read from becoming a scan. A join sends such a read, and tries another way if the read is not cheap.
 * @throws FilterTooExpensiveError if the earlier steps of the read have examined `fullBudget` rows
 */
function limitTentativeStep(read: Read, step: ReadStep): ReadStep {
  if ((step.examined ?? 0) >= fullBudget) throw createTentativeReadError(read);
  return { ...step, isScan: false };
}
