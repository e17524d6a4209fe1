import { z } from 'zod';
import { isObject } from '../../base/json.js';
import { projectWithDerived } from '../../extensions/database/derived-values.js';
import { parsePassedFilter } from '../../extensions/database/inputs.js';
import type { EachOption } from '../../extensions/tasks/task-kind.js';
import {
  BytesExceededError,
  FilterTooExpensiveError,
  ScanUnfinishedError,
  TooManyRelatedRowsError,
} from '../../records/model/errors.js';
import { Row } from '../../records/model/row.js';
import type { Space, SpaceField } from '../../records/model/space.js';
import { fullBudget } from '../../records/protocol/reads.js';
import { createIdFilter, everyRow, intersectFilters, type RowFilter } from '../../records/query/filter.js';
import type { Input } from '../../records/query/inputs.js';
import {
  formatSortKey,
  getPrimaryKeyOrder,
  parseSortKey,
  type RowSortKey,
} from '../../records/query/order.js';
import type { Projection } from '../../records/query/projection.js';
import { hasDerivedFields } from '../../records/query/derived-reads.js';
import { listNeededFields } from '../../records/store/tested-fields.js';
import { leaderMode, repeatableMode } from '../../records/query/read-mode.js';
import { createFirstRowsRead, type Read } from '../../records/query/read.js';
import { unmaskRow } from '../../records/store/masks.js';
import type { Store } from '../../records/store/store.js';
import { openTaskStore, type AttemptContext } from '../task-call.js';
import { planFilterChecks } from './filter-checks.js';
import { LaterRows } from './later-rows.js';

/** The primary key of a row as JSON. The gateway cannot order such keys: only the nodes know their collations. */
export type RowKey = string;

export interface KeyedRow {
  readonly key: RowKey;
  /** As it is stored. The function gets a copy without hidden fields. */
  readonly row: Row;
}

/** The rows after one key, up to and including another. */
interface KeyRange {
  readonly after: RowKey | null;
  readonly last: RowKey;
}

/** All matching rows from the beginning of a range up to and including `end`. */
interface RowPage {
  readonly rows: readonly KeyedRow[];
  readonly end: RowKey;
}

/** A batch has at most the rows of one page. The leader commits this many in a few milliseconds. */
const maxPageRows = 200;
/** Far below the rows that a complex filter may examine in one read. */
const windowRows = fullBudget / 12;

const keySchema = z.array(z.union([z.string(), z.number(), z.boolean(), z.null()]));

const isTooExpensive = (error: unknown): boolean =>
  error instanceof FilterTooExpensiveError ||
  error instanceof ScanUnfinishedError ||
  error instanceof TooManyRelatedRowsError;

/** Reads the rows of a task with `each` from the leaders. All methods reject like `Store.read`. */
export class RowSource {
  readonly space: Space;
  readonly args: Input;
  readonly derived: readonly SpaceField[];
  /** The stored fields of a row that decide whether it matches. */
  readonly testedFields: readonly SpaceField[];
  readonly laterRows: LaterRows;
  readonly #fields: Projection;
  readonly #context: AttemptContext;
  readonly #filter: RowFilter;
  /** Only completes reads, so its deadline does not matter. */
  readonly #ruleStore: Store;
  /** The last result of `plannedCheck`, and the time of its rules. */
  #plan: { readonly check: Read | null; readonly ruleTime: number | undefined };
  #pageRows = maxPageRows;
  /** True if matching rows are so rare that a page can exceed the limit of examined rows. */
  #needsWindows = false;

  /** Calls the project's `filter`. Throws its error, or like `db.find` for an invalid filter. */
  constructor(context: AttemptContext, { space, filter, derived }: EachOption, args: Input) {
    const given = filter === undefined ? {} : filter(args);
    // A promise has no keys, and so would match all rows.
    if (!isObject(given) || given instanceof Promise)
      throw new TypeError(`each.filter of ${context.kind.name} must return a filter, and cannot be async`);

    this.space = space;
    this.args = args;
    this.derived = derived;
    this.laterRows = new LaterRows(context, space);
    this.#fields = projectWithDerived(space, derived);
    this.#context = context;
    this.#ruleStore = this.#openStore();
    this.#filter = parsePassedFilter(space, given, context.spaces);
    this.#plan = this.#planCheck();
    const hasDerived = hasDerivedFields(
      { kind: 'count', space, filter: this.#filter, mode: leaderMode },
      context.spaces,
    );
    this.testedFields = hasDerived ? space.fields : listNeededFields(space, this.#filter);
  }

  /** The read from which filter checks are made, with the rules of the present time. Null if commits need none. */
  get plannedCheck(): Read | null {
    if (this.#plan.ruleTime !== this.#ruleStore.ruleTime) this.#plan = this.#planCheck();
    return this.#plan.check;
  }

  #planCheck(): { readonly check: Read | null; readonly ruleTime: number | undefined } {
    const { kind, spaces } = this.#context;
    const { ruleTime } = this.#ruleStore;
    const completeRead = (read: Read) => this.#addRules(read);
    return {
      check: planFilterChecks(this.#filter, { kind, space: this.space, spaces, completeRead }),
      ruleTime,
    };
  }

  /** Adds the rule and the derived fields to a read that passes no store, such as the read by which a commit verifies a row. */
  completeRead(read: Read): Read {
    return this.#addRules(this.#fields === undefined ? read : { ...read, fields: this.#fields });
  }

  /** Leaves out the read rule of the space itself, which the write of a row tests anyway. */
  #addRules(read: Read): Read {
    const completed = this.#ruleStore.completeRead(read);
    // Nodes refuse a page without a rule if its space has rules.
    return this.space.hasRules
      ? Object.assign({}, completed, { rule: everyRow, dependencies: [] })
      : completed;
  }

  /** Resolves to the last key of the traversal, and to the number of its rows. Only a tracked task counts them at any price. */
  async measure(): Promise<{ readonly last: RowKey | null; readonly total: number | undefined }> {
    // In this order, no counted row follows the last key.
    const count = await this.#count();
    const last = await this.#findLastKey();
    if (this.#context.task.is_tracked !== true) return { last, total: count };
    if (last === null) return { last, total: 0 };

    const isExact = count !== undefined && !(await this.laterRows.exist(last));
    return { last, total: isExact ? count : await this.#countByPages(last) };
  }

  async #countByPages(last: RowKey): Promise<number> {
    let total = 0;
    let after: RowKey | null = null;
    while (after !== last) {
      this.#context.signal.throwIfAborted();
      const page = await this.readPage({ after, last });
      total += page.rows.length;
      after = page.end;
    }
    return total;
  }

  /** Resolves to the highest key of the space, or to null if it has no rows. */
  async #findLastKey(): Promise<RowKey | null> {
    const [row] = await this.#readKeys({ descending: true });
    return row === undefined ? null : this.#formatKey(row);
  }

  /** Resolves to undefined if counting the matching rows is too expensive. */
  async #count(): Promise<number | undefined> {
    try {
      return await this.#openStore().read({
        kind: 'count',
        space: this.space,
        filter: this.#filter,
        mode: leaderMode,
      });
    } catch (error) {
      if (isTooExpensive(error)) return undefined;
      throw error;
    }
  }

  /** Resolves to null if the row is gone, no longer matches, or was replaced by a later row. */
  async readRow(key: RowKey): Promise<KeyedRow | null> {
    const found = await this.#readMatchingRow(key);
    if (found === null) return null;
    const [entry = null] = await this.laterRows.exclude([found]);
    return entry;
  }

  /** Leaves out later rows. `range.last` must be the last key of the traversal. */
  async readPage(range: KeyRange): Promise<RowPage> {
    const { rows, end } = await this.#readMatchingPage(range);
    return { rows: await this.laterRows.exclude(rows, range.last), end };
  }

  async #readMatchingRow(key: RowKey): Promise<KeyedRow | null> {
    const filter = intersectFilters([createIdFilter(this.space, this.#parseKey(key)), this.#filter]);
    const [row] = await this.#readRows({ filter });
    return row === undefined ? null : { key, row };
  }

  async #readMatchingPage(range: KeyRange): Promise<RowPage> {
    try {
      return await this.#readFirstRows(this.#needsWindows ? await this.#findWindow(range) : range);
    } catch (error) {
      const hasCostlyRows = this.derived.length > 0 && this.#needsWindows && isTooExpensive(error);
      if ((error instanceof BytesExceededError || hasCostlyRows) && this.#pageRows > 1)
        this.#pageRows = Math.ceil(this.#pageRows / 8);
      else if (isTooExpensive(error) && !this.#needsWindows) this.#needsWindows = true;
      else throw error;
      return this.#readMatchingPage(range);
    }
  }

  async #readFirstRows(range: KeyRange): Promise<RowPage> {
    const found = await this.#readRows({
      ...this.#toBounds(range),
      filter: this.#filter,
      limit: this.#pageRows,
    });
    const rows = found.map((row) => ({ key: this.#formatKey(row), row }));
    const endOfFullPage = rows[this.#pageRows - 1];
    if (endOfFullPage !== undefined) return { rows, end: endOfFullPage.key };

    // The bounds of a read are exclusive.
    const lastRow = await this.#readMatchingRow(range.last);
    return { rows: lastRow === null ? rows : [...rows, lastRow], end: range.last };
  }

  /** Shortens a range to its first `windowRows` rows, matching or not. */
  async #findWindow(range: KeyRange): Promise<KeyRange> {
    const rows = await this.#readKeys({ ...this.#toBounds(range), limit: windowRows });
    const lastRow = rows[windowRows - 1];
    return lastRow === undefined ? range : { after: range.after, last: this.#formatKey(lastRow) };
  }

  async #readRows(parts: Partial<Read<'page'>>): Promise<readonly Row[]> {
    const mode = this.#context.kind.isolation === 'serializable' ? repeatableMode : leaderMode;
    const rows = await this.#readPage(this.#openStore(), { mode, fields: this.#fields, ...parts });
    return rows.map(unmaskRow);
  }

  /** These keys only bound other reads. Under a caller's rule, finding one could take a scan. */
  #readKeys(parts: Partial<Read<'page'>>): Promise<readonly Row[]> {
    const { openStore, clock, requestTimeoutMs, tally } = this.#context;
    const store = openStore({ deadlineAt: clock.now() + requestTimeoutMs, observer: tally });
    return this.#readPage(store, { fields: this.space.key, ...parts });
  }

  async #readPage(store: Store, parts: Partial<Read<'page'>>): Promise<readonly Row[]> {
    const firstRow = createFirstRowsRead({ space: this.space, filter: everyRow, mode: leaderMode }, 1);
    const page = await store.read<'page'>({ ...firstRow, omitsPosition: true, ...parts });
    return page.rows;
  }

  #openStore(): Store {
    return openTaskStore(this.#context, this.#context.requestTimeoutMs);
  }

  #toBounds({ after, last }: KeyRange) {
    return { after: after === null ? null : this.#parseKey(after), before: this.#parseKey(last) };
  }

  #formatKey(row: Row): RowKey {
    return JSON.stringify(formatSortKey(this.space.key.map((field) => Row.idPart(row, field))));
  }

  #parseKey(key: RowKey): RowSortKey {
    const parts = keySchema.parse(JSON.parse(key));
    // Another program can have stored a key that a client could not give.
    return parseSortKey(parts, getPrimaryKeyOrder(this.space)) ?? parts;
  }
}
