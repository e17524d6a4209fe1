import type { Clock } from '../../clock.js';
import { NodeOutdatedError, NotAvailableError } from '../../replicaset/errors.js';
import type { ReplicaSet, ReplicaSetObserver } from '../../replicaset/replica-set.js';
import { Batcher, type Operation, type ReadCall, type PendingRead } from './batcher.js';
import { parsePosition, type Position, type Positions } from '../query/position.js';
import { BytesExceededError, FilterTooExpensiveError, ScanUnfinishedError } from '../model/errors.js';
import { matchesNothing, type RowFilter } from '../query/filter.js';
import type { Id } from '../model/ids.js';
import type { Key } from '../query/order.js';
import {
  budgetAfter,
  budgetOf,
  ByteCounter,
  maxPagesPerCall,
  readFrom,
  textOf,
  type Budget,
  type OkReply,
  type ReadFunction,
  type ReplyFields,
} from '../protocol/read-call.js';
import type { ReadMode } from '../query/read-mode.js';
import { RowFinder } from './row-finder.js';
import { parseRows, type Row } from '../model/row.js';
import type { Space } from '../model/space.js';

/** A request for rows in the order of one index. `after` and `before` are exclusive. */
export interface Scan {
  readonly space: string;
  /** The name of a field. */
  readonly order: string;
  /** The fields behind `order`, if it is in an index over several fields. */
  readonly then?: readonly string[];
  /** The fields that order equal values. Never together with `then`. */
  readonly then_by?: readonly { readonly field: string; readonly descending: boolean }[];
  readonly descending: boolean;
  readonly filter: RowFilter;
  readonly after: Key | null;
  readonly before: Key | null;
  readonly limit: number;
}

/** Has fewer rows than the limit of the scan only if no more rows match. */
export interface ScanResult {
  readonly rows: readonly Row[];
  /** The node that returned the last rows, or one for each shard. Null if no node was asked. */
  readonly answeredBy: string | null;
  /** The end of the change log when the first rows were read. Null if it is not known. For a sharded space, it can cost a read. */
  readonly position: Position | null | (() => Promise<Positions | null>);
}

export type Reader = Pick<RecordReader, 'find' | 'scan' | 'count' | 'hasReadMuch'>;

/**
 * Reads the declared spaces, in batches. Methods reject like `ReplicaSet.read`, with the errors of errors.ts, and with
 * BadInputError for an unknown bookmark. A malformed reply causes a TypeError, which has no row values because it is logged.
 */
export class RecordReader {
  readonly #clock: Clock;
  readonly #finder: RowFinder<Row | null>;
  readonly #scans: Batcher<PartialScan, ScanResult>;
  /** They have their own calls: an older node refuses a whole call for one of them. */
  readonly #scansWithBudget: Batcher<PartialScan, ScanResult>;
  readonly #read: ReadFunction;
  readonly #bytes: ByteCounter;
  readonly #counts: Batcher<{ readonly space: Space; readonly filter: RowFilter }, number>;

  constructor(
    replicaSet: ReplicaSet & Pick<ReplicaSetObserver, 'view'>,
    clock: Clock,
    bytes = new ByteCounter(),
  ) {
    this.#clock = clock;
    this.#read = readFrom(replicaSet);
    this.#bytes = bytes;
    this.#finder = new RowFinder(replicaSet, { bytes, resultOf: (row) => row });
    this.#scans = new Batcher(replicaSet, (reads, call) => this.#scanAll(reads, call));
    this.#scansWithBudget = new Batcher(replicaSet, (reads, call) => this.#scanAll(reads, call));
    this.#counts = new Batcher(replicaSet, async (reads, call) => {
      await Promise.all(
        reads.map(({ item, resolve, reject }) =>
          this.#count(item.space, item.filter, call).then(resolve, reject),
        ),
      );
    });
  }

  /** Null if there is no such row. */
  find(space: Space, id: Id, mode: ReadMode, operation: Operation): Promise<Row | null> {
    return this.#finder.find(space, id, mode, operation);
  }

  scan(space: Space, scan: Scan, mode: ReadMode, operation: Operation): Promise<ScanResult> {
    if (matchesNothing(scan.filter)) return Promise.resolve({ rows: [], answeredBy: null, position: null });
    const partial = new PartialScan(space, scan);
    const batcher = partial.request.budget === undefined ? this.#scans : this.#scansWithBudget;
    return batcher.read(JSON.stringify(scan), partial, mode, operation);
  }

  count(space: Space, filter: RowFilter, mode: ReadMode, operation: Operation): Promise<number> {
    if (matchesNothing(filter)) return Promise.resolve(0);
    return this.#counts.read(JSON.stringify([space.name, filter]), { space, filter }, mode, operation);
  }

  /** True if the operation has read a large page or row, so that its response can exceed the limit. */
  hasReadMuch(operation: Operation): boolean {
    return this.#bytes.has(operation);
  }

  /** Continues all scans together, until each has its rows. */
  async #scanAll(reads: readonly PendingRead<PartialScan, ScanResult>[], call: ReadCall): Promise<void> {
    // A linearizable list needs its own call: it must be complete, and its rejection must not affect other lists.
    if (call.mode.assurance === 'linearizable' && reads.length > 1) return this.#scanEach(reads, call);
    let open = reads;
    while (true) {
      const sent = open.slice(0, maxPagesPerCall);
      let answeredBy: string | null = null;
      const requests = sent.map(({ item }) => item.request);
      let reply: OkReply;
      try {
        reply = await this.#read('records.pages', requests, call, (node) => (answeredBy = node));
      } catch (error) {
        // Only nodes before version 0.4 send a reply that is too large.
        const isOfOneScan = error instanceof NotAvailableError || error instanceof BytesExceededError;
        if (!isOfOneScan || open.length === 1) throw error;
        return this.#scanEach(open, call);
      }
      const { pages, positions } = reply;
      if (!Array.isArray(pages) || pages.length === 0) throw new TypeError('A reply without pages');
      // A node replies to the first requests only, if its time is up.
      const answered = sent.slice(0, pages.length).map((one, index) => ({ one, page: Object(pages[index]) }));
      const unfinished = answered.flatMap(({ one, page }) => {
        const { item, operation, resolve, reject } = one;
        if (page.too_expensive != null) {
          reject(new FilterTooExpensiveError(page.too_expensive));
          return [];
        }
        const isComplete = item.add(page, Object(positions));
        const error = this.#bytes.add(operation, Number(page.bytes ?? 0));
        if (error !== null) reject(error);
        else if (isComplete) resolve({ rows: item.rows, answeredBy, position: item.position ?? null });
        return isComplete || error !== null ? [] : one;
      });
      // Unfinished scans go to the end of the queue, so that a long one does not delay the others.
      open = [...open.slice(pages.length), ...unfinished];
      if (open.length === 0) return;
      this.#assertCanContinue(call, answeredBy);
    }
  }

  async #scanEach(reads: readonly PendingRead<PartialScan, ScanResult>[], call: ReadCall): Promise<void> {
    await Promise.all(reads.map((one) => this.#scanAll([one], call).catch(one.reject)));
  }

  async #count(space: Space, filter: RowFilter, call: ReadCall): Promise<number> {
    let total = 0;
    let after: unknown = null;
    let budget = budgetOf(space, { filter });
    let answeredBy: string | null = null;
    while (true) {
      const request = { space: space.name, filter, after, ...budget };
      const reply = await this.#read('records.count', request, call, (node) => (answeredBy = node));
      const { count, scanned_to: scannedTo = null, too_expensive: refusal } = reply;
      if (refusal != null) throw new FilterTooExpensiveError(Object(refusal));
      if (typeof count !== 'number') throw new TypeError('A reply without a count');
      total += count;
      if (scannedTo === null) return total;
      after = scannedTo;
      budget = budgetAfter(budget, reply);
      this.#assertCanContinue(call, answeredBy);
    }
  }

  // Checked before each further call. The replica set checks the deadline of the first.
  #assertCanContinue({ mode, deadlineAt }: ReadCall, answeredBy: string | null): void {
    // Several calls are no consistent snapshot. Only an older node returns a part of a linearizable read.
    if (mode.assurance === 'linearizable') throw new NodeOutdatedError(answeredBy ?? 'The leader');
    if (this.#clock.now() >= deadlineAt) throw new ScanUnfinishedError();
  }
}

/** A scan and the rows that it has found so far. */
class PartialScan {
  rows: readonly Row[] = [];
  /** Undefined before the first page. */
  position: Position | null | undefined;
  /** The next request for a page. */
  request: Omit<Scan, 'after'> & Budget & { readonly after: unknown };
  readonly #space: Space;
  readonly #limit: number;

  constructor(space: Space, scan: Scan) {
    this.#space = space;
    this.#limit = scan.limit;
    const { budget } = budgetOf(space, scan);
    this.request = budget === undefined ? scan : { ...scan, budget };
  }

  /** Returns whether the scan is complete. */
  add(page: ReplyFields, positions: ReplyFields): boolean {
    const { rows, scanned_to: scannedTo = null } = page;
    if (this.position === undefined) this.position = parsePosition(positions[this.#space.name]);
    const found = parseRows(this.#space, rows);
    this.rows = this.rows.length === 0 ? found : [...this.rows, ...found];
    if (scannedTo === null || this.rows.length >= this.#limit) return true;
    // Without progress, the scan would loop until the deadline.
    if (textOf(scannedTo) === textOf(this.request.after)) {
      throw new TypeError('A scan that makes no progress');
    }
    this.request = {
      ...this.request,
      ...budgetAfter(this.request, page),
      after: scannedTo,
      limit: this.#limit - this.rows.length,
    };
    return false;
  }
}
