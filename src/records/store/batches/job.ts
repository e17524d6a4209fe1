import { FilterTooExpensiveError } from '../../model/errors.js';
import type { Id } from '../../model/ids.js';
import type { RepliesByKind } from '../../protocol/read-replies.js';
import type { ReadMode } from '../../query/read-mode.js';
import type { Read, ReadKind } from '../../query/read.js';
import type { StoreOperation } from '../operation.js';
import type { ShardMark } from '../query-moment.js';
import type { ReadStep } from '../read-step.js';
import type { FairJob } from './fair-queue.js';
import type { ReadTemplate } from './templates.js';

/** The token of a mark, or true to get a new mark: query-moment.ts. */
export type RequestedMark = string | true | undefined;

/** The read of one row or one list, which waits for its reply. */
export interface Lookup {
  readonly read: Read;
  /** The id of the row or of the parent. Null for a list without a parent. */
  readonly key: Id;
  /** Set for a read at the moment of its query. */
  readonly mark?: ShardMark | undefined;
  readonly resolve: (reply: RepliesByKind[ReadKind]) => void;
  readonly reject: (error: unknown) => void;
}

/**
 * The lookups of one operation that differ only in their keys: usually one field of a query, for all of its parents. A job is the unit
 * that waits in a queue. `template` is its request without the keys, and `subject` identifies its caller.
 */
export class ReadJob implements FairJob {
  readonly template: ReadTemplate;
  readonly mode: ReadMode;
  readonly mark: ShardMark | undefined;
  readonly step: ReadStep;
  readonly operation: StoreOperation;
  readonly subject: string;
  readonly deadlineAt: number;
  readonly isContinued: boolean;
  /** The lookups that are yet to be sent. A call takes all of them, and puts back the lookups that the node has not reached. */
  lookups: Lookup[] = [];
  /** The node's time for this job in its latest call, plus the gateway's time for its rows. Null if the node has not reached the job. */
  costMs: number | null = null;
  /** True if the node has stopped a list of the job early, so that another job will continue it. */
  hasStoppedEarly = false;

  constructor({
    template,
    mode,
    mark,
    step,
    operation,
  }: Pick<ReadJob, 'template' | 'mode' | 'step' | 'operation'> & Pick<Lookup, 'mark'>) {
    this.template = template;
    this.mode = mode;
    this.mark = mark;
    this.step = step;
    this.operation = operation;
    this.subject = operation.subject ?? '';
    this.deadlineAt = operation.deadlineAt;
    this.isContinued = step.after !== undefined;
  }

  /** The key `mark` of its request, if it is sent now. */
  get requestedMark(): RequestedMark {
    return this.mark?.toRequest(this.mode);
  }

  get isFinished(): boolean {
    return this.lookups.length === 0 && !this.hasStoppedEarly;
  }

  takeLookups(): readonly Lookup[] {
    const { lookups } = this;
    this.lookups = [];
    return lookups;
  }

  reject(error: unknown): void {
    for (const { reject } of this.takeLookups()) reject(error);
  }
}

/** Creates the error for a tentative read that would need a long scan. A join tries such a read, and takes another way after this error. */
export const createTentativeReadError = ({ space }: Read): Error =>
  new FilterTooExpensiveError({ space: space.name, fields: [], can_index: false, is_order: false });
