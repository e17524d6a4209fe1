import type { Clock } from '../../base/clock.js';
import { sortDistinct } from '../../base/sort-distinct.js';
import type { ObservedRead, ReadDescription } from '../../observability/operation-observer.js';
import { formatIndexDeclaration } from '../model/errors.js';
import type { Space } from '../model/space.js';
import { describeConditions } from '../query/describe-conditions.js';
import { everyRow } from '../query/filter.js';
import type { MissingIndex, Read, ExaminedRowsTally, ReadExplanation } from '../query/read.js';
import { areAlike } from './alike-reads.js';
import type { StoreOperation } from './operation.js';

/** How many of its latest tallies an operation keeps for further reads to share. Few queries have more relations at one level. */
const maxRecentTallies = 16;

/**
 * Counts the rows that the nodes examine for one read, over all of its calls, shards and joined spaces, for
 * metrics, logs and budgets. Concurrent reads that differ only in their parent or id share one tally, as they share a request.
 */
export class ReadTally implements ExaminedRowsTally, ObservedRead {
  rowsExamined = 0;
  readonly #read: Read;
  readonly #operation: StoreOperation;
  readonly #clock: Clock;
  readonly #startedAt: number;
  #unfinishedReads = 1;
  /** The first index that a node has advised to add. */
  #missingIndex: MissingIndex | undefined;
  /** The plan of the reply that has examined the most rows. */
  #plan: { readonly text: string; readonly rows: number } | null = null;

  private constructor(read: Read, operation: StoreOperation, clock: Clock) {
    this.#read = read;
    this.#operation = operation;
    this.#clock = clock;
    this.#startedAt = clock.now();
  }

  /** Returns the tally for a read, whose `end` must be called. Null if the operation has neither an observer nor a meter. */
  static begin(read: Read, operation: StoreOperation, clock: Clock): ReadTally | null {
    if (operation.observer === undefined && operation.meter === undefined) return null;
    operation.recentTallies ??= [];
    for (const tally of operation.recentTallies) {
      if (tally instanceof ReadTally && tally.#unfinishedReads > 0 && areAlike(tally.#read, read)) {
        tally.#unfinishedReads += 1;
        return tally;
      }
    }

    const tally = new ReadTally(read, operation, clock);
    if (operation.recentTallies.length === maxRecentTallies) operation.recentTallies.shift();
    operation.recentTallies.push(tally);
    return tally;
  }

  /** Ends one read. The last read reports the tally. */
  end(): void {
    this.#unfinishedReads -= 1;
    if (this.#unfinishedReads === 0)
      this.#operation.observer?.reportRead(this, this.#clock.now() - this.#startedAt);
  }

  add({ name }: Space, rows: number, { missing_index: missingIndex, plan }: ReadExplanation): void {
    this.rowsExamined += rows;
    this.#missingIndex ??= missingIndex;
    if (plan !== undefined && rows >= (this.#plan?.rows ?? 0)) this.#plan = { text: plan, rows };
    this.#operation.observer?.reportExamined(name, rows);
    this.#operation.meter?.addExamined(rows, this.#read);
  }

  describe(): ReadDescription {
    const read = this.#read;
    const index = this.#missingIndex;
    const conditions = [read.filter, read.rule ?? everyRow].flatMap(describeConditions);
    const order = read.kind === 'page' ? [read.order, ...(read.order.thenBy ?? [])] : [];

    return {
      space: read.space.name,
      read: read.kind,
      filter: sortDistinct(conditions),
      order: order.map(({ field }) => field.name),
      rowsExamined: this.rowsExamined,
      plan: this.#plan?.text ?? null,
      missingIndex: index
        ? { space: index.space, fields: index.fields, declare: formatIndexDeclaration(index) }
        : null,
    };
  }
}
