import { GraphQLError } from 'graphql';
import { askOperator, withClientMessage } from '../../base/errors.js';
import { maxRepeatedRows, readCosts } from '../../records/query/read.js';
import type { ReadMeter, RowTotals } from '../../records/store/operation.js';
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

interface BudgetOptions {
  /** Runs with the same totals share the limits of rows. */
  readonly totals?: RowTotals;
  /** True if the commit repeats each read. The leader limits the rows of such lists, but not the number of reads by id. */
  readonly isSerializable?: boolean;
}

/** Limits the reads of one run of custom code: by its declared `cost`, or else by the rows that they examine and return. */
export class ReadBudget implements ReadMeter {
  readonly #owner: BudgetOwner;
  readonly #limits: DefaultBudget;
  readonly #totals: RowTotals;
  readonly #maxReads: number;
  #readCount = 0;
  #spentCost = 0;
  #error: Error | null = null;

  constructor(owner: BudgetOwner, { totals, isSerializable }: BudgetOptions = {}) {
    this.#owner = owner;
    this.#limits = owner.root === 'Task' ? taskBudget : requestBudget;
    this.#totals = totals ?? { examined: 0, returned: 0 };
    this.#maxReads = isSerializable ? maxRepeatedRows : Infinity;
  }

  get isEnforced(): boolean {
    return this.#spentCost > this.#limits.freeCost;
  }

  get error(): Error | null {
    return this.#error;
  }

  addExamined(rows: number): void {
    this.#totals.examined += rows;
    this.#checkRows();
  }

  /** Charges a read, and starts it synchronously. Throws if it exceeds a declared `cost`, and rejects if it exceeds a limit of rows. */
  run<T>(cost: number, start: () => Promise<T>): Promise<T> {
    const { name, cost: maxCost } = this.#owner;
    this.#spentCost += cost;
    if (maxCost === undefined) return this.#runAndCountRows(start);
    if (this.#spentCost <= maxCost) return start();

    const prices = `get costs ${readCosts.row}, find ${readCosts.page}, count and groups ${readCosts.count}`;
    const problem = `The reads of ${name} cost more than ${maxCost}`;
    const advice = `read less, or raise or remove the option cost; ${prices}`;
    throw createReadLimitError({ problem, advice, limit: 'readCost', max: maxCost });
  }

  #runAndCountRows<T>(start: () => Promise<T>): Promise<T> {
    this.#readCount += 1;
    // Each read counts as one row in advance, which limits the reads that wait, and those that find nothing.
    this.#addReturned(1);
    if (this.#error !== null) return Promise.reject(this.#error);

    return start().then((result) => {
      if (Array.isArray(result) && result.length > 1) this.#addReturned(result.length - 1);
      if (this.#error !== null) throw this.#error;
      return result;
    });
  }

  #addReturned(rows: number): void {
    this.#totals.returned += rows;
    this.#checkRows();
  }

  #checkRows(): void {
    if (!this.isEnforced || this.#error !== null) return;
    const { name } = this.#owner;
    const { examinedRows, returnedRows } = this.#limits;
    if (this.#totals.examined > examinedRows) {
      const problem = `The reads of ${name} examine more than ${examinedRows} rows`;
      const advice = 'index the fields of their filters, read less, or declare a cost';
      this.#error = createReadLimitError({ problem, advice, limit: 'examinedRows', max: examinedRows });
    } else if (this.#totals.returned > returnedRows) {
      const codeKind = getCodeKind(this.#owner);
      const taskAdvice = codeKind === 'query' || codeKind === 'each' ? '' : 'use a task with each, ';
      const problem = `The reads of ${name} return more than ${returnedRows} rows`;
      const advice = `aggregate with groups, ${taskAdvice}or declare a cost`;
      this.#error = createReadLimitError({ problem, advice, limit: 'returnedRows', max: returnedRows });
    } else if (this.#readCount > this.#maxReads) {
      const problem = `${name} is serializable, so its reads may examine ${this.#maxReads} rows at most`;
      const advice = "read less, or declare isolation: 'none'";
      this.#error = createReadLimitError({ problem, advice, limit: 'examinedRows', max: this.#maxReads });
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
