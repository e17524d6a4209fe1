import { GraphQLError } from 'graphql';
import { askOperator, withClientMessage } from '../../base/errors.js';
import { sortDistinct } from '../../base/sort-distinct.js';
import type { Space } from '../../records/model/space.js';
import { describeConditions } from '../../records/query/describe-conditions.js';
import { readCosts, type Read, type ReadKind } from '../../records/query/read.js';
import { createRowTotals, type RowCounts, type RowTotals } from '../../records/query/row-totals.js';
import type { ReadMeter } from '../../records/store/operation.js';
import { getCodeKind, type DatabaseUser } from '../declaration.js';

/** The limits for code that declares no `cost`. */
interface DefaultBudget {
  /** Reads up to this total cost pass with any number of rows, so that a few scans work on a space of any size. */
  readonly freeCost: number;
  readonly examinedRows: number;
  readonly returnedRows: number;
}

/** Either number of rows is about a second of work: examined rows for a node, returned rows for the gateway. */
export const requestBudget: DefaultBudget = { freeCost: 200, examinedRows: 1_000_000, returnedRows: 50_000 };
/** No client waits for a task, but its rows must fit into the memory of the gateway. */
const taskBudget: DefaultBudget = { freeCost: 2_000, examinedRows: 10_000_000, returnedRows: 200_000 };

type BudgetOwner = Pick<DatabaseUser, 'name' | 'root' | 'cost' | 'each'>;

/** A call of a method of `db` that reads. */
export interface ReadCall {
  readonly space: Pick<Space, 'name'>;
  readonly kind: ReadKind;
  readonly cost: number;
}

const methodNames: Readonly<Record<ReadKind, string>> = {
  row: 'get',
  page: 'find',
  count: 'count',
  groups: 'groups',
};
/** Describing the filter of a smaller read would take a noticeable part of its time. */
const minDescribedRows = 50;
const maxNamedReads = 3;

const nameMethod = ({ space, kind }: Pick<ReadCall, 'space' | 'kind'>): string =>
  `db.${space.name}.${methodNames[kind]}`;

function describeRead(read: Read, examinedRows: number): string {
  const conditions = examinedRows < minDescribedRows ? [] : sortDistinct(describeConditions(read.filter));
  return conditions.length === 0 ? nameMethod(read) : `${nameMethod(read)} by ${conditions.join(' and ')}`;
}

function addRows(counts: RowCounts, rows: number, reads: string): void {
  counts.total += rows;
  counts.byReads.set(reads, (counts.byReads.get(reads) ?? 0) + rows);
}

function listLargestReads({ byReads }: RowCounts): string {
  const largest = [...byReads].toSorted(([, a], [, b]) => b - a).slice(0, maxNamedReads);
  return largest.map(([reads, rows]) => `${reads} (${rows} rows)`).join(', ');
}

/** Limits the reads of one run of custom code: by its declared `cost`, or else by the rows that they examine and return. */
export class ReadBudget implements ReadMeter {
  readonly #owner: BudgetOwner;
  readonly #limits: DefaultBudget;
  readonly #totals: RowTotals;
  #spentCost = 0;
  #error: Error | null = null;

  /** Runs with the same `totals` share the limits of rows. */
  constructor(owner: BudgetOwner, totals = createRowTotals()) {
    this.#owner = owner;
    this.#limits = owner.root === 'Task' ? taskBudget : requestBudget;
    this.#totals = totals;
  }

  get isEnforced(): boolean {
    return this.#spentCost > this.#limits.freeCost;
  }

  get error(): Error | null {
    return this.#error;
  }

  addExamined(rows: number, read?: Read): void {
    addRows(this.#totals.examined, rows, read === undefined ? 'related rows' : describeRead(read, rows));
    this.#checkRows();
  }

  /**
   * Charges a read, and starts it synchronously. Rejects if its rows exceed a limit. Throws once a limit is exceeded, which ends a loop
   * that starts reads without awaiting them.
   */
  run<T>(call: ReadCall, start: () => Promise<T>): Promise<T> {
    const { name, cost: maxCost } = this.#owner;
    this.#spentCost += call.cost;
    if (maxCost === undefined) return this.#runAndCountRows(call, start);
    if (this.#spentCost <= maxCost) return start();

    const prices = `get costs ${readCosts.row}, find ${readCosts.page}, count and groups ${readCosts.count}`;
    const problem = `The reads of ${name} cost more than ${maxCost}`;
    const advice = `read less, or raise or remove the option cost; ${prices}`;
    throw createReadLimitError({ problem, advice, limit: 'readCost', max: maxCost });
  }

  #runAndCountRows<T>(call: ReadCall, start: () => Promise<T>): Promise<T> {
    if (this.#error !== null) throw this.#error;
    // Each read counts as one row in advance, which limits the reads that wait, and those that find nothing.
    this.#addReturned(1, call);
    if (this.#error !== null) throw this.#error;

    return start().then((result) => {
      if (Array.isArray(result) && result.length > 1) this.#addReturned(result.length - 1, call);
      if (this.#error !== null) throw this.#error;
      return result;
    });
  }

  #addReturned(rows: number, call: ReadCall): void {
    addRows(this.#totals.returned, rows, nameMethod(call));
    this.#checkRows();
  }

  #checkRows(): void {
    if (!this.isEnforced || this.#error !== null) return;
    const { name } = this.#owner;
    const { examinedRows, returnedRows } = this.#limits;
    const { examined, returned } = this.#totals;
    if (examined.total > examinedRows) {
      const problem = `The reads of ${name} examine more than ${examinedRows} rows`;
      const advice = `index the fields of their filters, read less, or declare a cost. Most are examined by ${listLargestReads(examined)}`;
      this.#error = createReadLimitError({ problem, advice, limit: 'examinedRows', max: examinedRows });
    } else if (returned.total > returnedRows) {
      const codeKind = getCodeKind(this.#owner);
      const taskAdvice = codeKind === 'query' || codeKind === 'each' ? '' : 'use a task with each, ';
      const problem = `The reads of ${name} return more than ${returnedRows} rows`;
      const advice = `aggregate with groups, ${taskAdvice}or declare a cost. Most are returned by ${listLargestReads(returned)}`;
      this.#error = createReadLimitError({ problem, advice, limit: 'returnedRows', max: returnedRows });
    }
  }
}

interface ExceededLimit {
  readonly problem: string;
  /** What the author of the code can do. */
  readonly advice: string;
  /** The name of the limit. */
  readonly limit: string;
  readonly max: number;
}

/** Creates the error for custom code that reads too much. */
export function createReadLimitError({ problem, advice, limit, max }: ExceededLimit): Error {
  const error = new GraphQLError(`${problem}: ${advice}`, {
    extensions: { code: 'LIMIT_EXCEEDED', limit, max },
  });
  return withClientMessage(error, `${problem}: request less, or ${askOperator}`);
}
