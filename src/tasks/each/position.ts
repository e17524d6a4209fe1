import { z } from 'zod';
import { isNameOfSpace } from '../../records/model/former-names.js';
import type { RowCounts, TaskProgress } from '../../records/query/tasks.js';
import type { RowKey, RowSource } from './row-source.js';

const storedSchema = z.object({
  space: z.string(),
  last: z.string().nullable(),
  after: z.string().nullable(),
  open: z.array(z.string()),
});

/** Rows that need nothing more from the traversal, by the count that they raise. */
export type SettledRows = Partial<Record<'done' | 'failed' | 'retried', readonly RowKey[]>>;

const listKeys = ({ done = [], failed = [], retried = [] }: SettledRows) => [...done, ...failed, ...retried];

/** A batch counts all its rows as done. Returns its counts, corrected by the number of rows that a rule has refused. */
export const countAsRefused = (counts: RowCounts, refused: number): RowCounts => ({
  ...counts,
  done: counts.done - refused,
  failed: counts.failed + refused,
});

/** Which rows a traversal still has to do: those after `after` up to `last`, and the `open` rows. */
export class Position {
  /** Null if the space was empty. */
  readonly last: RowKey | null;
  after: RowKey | null;
  /** The rows up to `after` that are not settled. They are from at most two pages. */
  readonly open: Set<RowKey>;
  readonly #spaceName: string;
  #counts: RowCounts;

  constructor({ space, last, after, open }: z.infer<typeof storedSchema>, counts: RowCounts) {
    this.last = last;
    this.after = after;
    this.open = new Set(open);
    this.#spaceName = space;
    this.#counts = counts;
  }

  /** Rejects like a read. */
  static async findStart(source: RowSource): Promise<Position> {
    const { last, total } = await source.measure();
    const counts = { done: 0, failed: 0, retried: 0, ...(total !== undefined && { total }) };
    return new Position({ space: source.space.name, last, after: null, open: [] }, counts);
  }

  /** @throws TypeError if the progress is about another space */
  static parse({ position, counts }: TaskProgress, { space }: RowSource): Position {
    const stored = storedSchema.parse(JSON.parse(position));
    if (!isNameOfSpace(stored.space, space))
      throw new TypeError(
        `This task has begun with the rows of ${stored.space}: go back to that space, or cancel the task`,
      );
    return new Position({ ...stored, space: space.name }, counts);
  }

  get counts(): RowCounts {
    return this.#counts;
  }

  get isAtEnd(): boolean {
    return this.after === this.last && this.open.size === 0;
  }

  /** Returns what to store together with the writes or the tasks of these rows. */
  encodeWith(settled: SettledRows): Omit<TaskProgress, 'version'> {
    const settledKeys = new Set(listKeys(settled));
    const open = [...this.open].filter((key) => !settledKeys.has(key));
    const { last, after } = this;
    const position = JSON.stringify({ space: this.#spaceName, last, after, open });
    return { position, counts: this.#countWith(settled) };
  }

  /** `refusedRows` of the rows in `done` have failed instead. */
  settle(settled: SettledRows, refusedRows = 0): void {
    for (const key of listKeys(settled)) this.open.delete(key);
    this.#counts = countAsRefused(this.#countWith(settled), refusedRows);
  }

  #countWith({ done = [], failed = [], retried = [] }: SettledRows): RowCounts {
    const counts = this.#counts;
    return {
      ...counts,
      done: counts.done + done.length,
      failed: counts.failed + failed.length,
      retried: counts.retried + retried.length,
    };
  }
}
