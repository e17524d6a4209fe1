import { MomentLostError } from '../../model/errors.js';
import { formatId, type Id } from '../../model/ids.js';
import { maxIdsPerCall } from '../../protocol/reads.js';
import type { Lookup, ReadJob, RequestedMark } from './job.js';
import type { ReadTemplate } from './templates.js';

/*
 * A lookup waits for the result of one key, which is the id of a row or of the parent of a list. A job has the lookups of one operation
 * that have the same template: the request without its keys (job.ts).
 */

/** A lookup with its place in a shared read. */
export interface Recipient {
  readonly job: ReadJob;
  readonly lookup: Lookup;
  /** The position of the lookup's key in the read, and so of its result in the answer. */
  readonly position: number;
}

/** One read of a batch, for the jobs of any callers that have equal templates and marks. Equal keys are sent once. */
export class SharedRead {
  readonly template: ReadTemplate;
  readonly mark: RequestedMark;
  readonly keys: Id[] = [];
  /** The recipients of one job follow each other. */
  recipients: Recipient[] = [];
  readonly #positionsByKey = new Map<unknown, number>();

  constructor(template: ReadTemplate, mark: RequestedMark) {
    this.template = template;
    this.mark = mark;
  }

  add(job: ReadJob, lookup: Lookup): void {
    const { key } = lookup;
    const mapKey = Array.isArray(key) ? formatId(key) : key;
    let position = this.#positionsByKey.get(mapKey);
    if (position === undefined) {
      position = this.keys.length;
      this.keys.push(key);
      this.#positionsByKey.set(mapKey, position);
    }
    this.recipients.push({ job, lookup, position });
  }

  /** Returns two reads with half of the keys each. */
  halve(): readonly SharedRead[] {
    const first = new SharedRead(this.template, this.mark);
    const second = new SharedRead(this.template, this.mark);
    for (const { job, lookup, position } of this.recipients) {
      const half = position < this.keys.length / 2 ? first : second;
      half.add(job, lookup);
    }
    return [first, second];
  }

  /** Gives a new mark to the queries of the read. Removes and returns the recipients whose query has got another mark meanwhile. */
  distributeMark(token: string, node: string): readonly Recipient[] {
    const accepts = ({ job }: Recipient) => job.mark?.accept(token, node) ?? true;
    const refusing = this.recipients.filter((recipient) => !accepts(recipient));
    if (refusing.length > 0) this.recipients = this.recipients.filter(accepts);
    return refusing;
  }

  /** Returns all lookups to their jobs, for a later call. */
  putBack(): void {
    for (const { job, lookup } of this.recipients) job.lookups.push(lookup);
  }

  reject(error: unknown): void {
    for (const { lookup } of this.recipients) {
      if (error instanceof MomentLostError) lookup.mark?.lose();
      lookup.reject(error);
    }
  }
}

/** Takes the lookups of the jobs, and combines them into as few reads as possible, in the order of the jobs. */
export function combineJobs(jobs: readonly ReadJob[]): readonly SharedRead[] {
  const reads: SharedRead[] = [];
  const latestByMark = new Map<RequestedMark, Map<string, SharedRead>>();
  for (const job of jobs) {
    const mark = job.requestedMark;
    const latestByTemplate = latestByMark.getOrInsertComputed(mark, () => new Map());
    let read = latestByTemplate.get(job.template.text);
    for (const lookup of job.takeLookups()) {
      if (read === undefined || read.keys.length === maxIdsPerCall) {
        read = new SharedRead(job.template, mark);
        reads.push(read);
        latestByTemplate.set(job.template.text, read);
      }
      read.add(job, lookup);
    }
  }
  return reads;
}
