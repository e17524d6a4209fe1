import { maxFileBytes, type FileRow, type RowSequence } from '../read/row-file.js';

/*
 * Orders the rows of a file that refer to each other, so that each row is written after its "parents": the rows that it refers to.
 * Rows are written by "round", and within a round by line. A row has the first round that allows this, so a file that is in order
 * has only the round 0. The rows of a cycle share a round. The order depends only on the file, so a resumed import has the same batches.
 */

/** For each reference, the line of each row's parent, by the line of the row. */
export type ParentLines = readonly (readonly (number | undefined)[])[];

/** Bounds the memory for the rows of later rounds. The file is read once more for each such number of rows. */
const maxHeldRows = 100_000;

/** Returns a number that rises in the order of writing. A file has fewer lines than bytes. */
export const toRank = (round: number, line: number): number => round * maxFileBytes + line;

export class RowOrder {
  /** True if the rows of a batch are written in any order, because the batch becomes one transaction for each shard. */
  readonly isSharded: boolean;
  readonly #roundsByLine: number[] = [];
  readonly #laterLines: number[] = [];

  constructor({ isSharded }: { readonly isSharded: boolean }) {
    this.isSharded = isSharded;
  }

  /** Until this is called, the rows have the order of the file. */
  putParentsFirst(lines: Iterable<number>, parentLines: ParentLines): void {
    const listParents = (line: number) => parentLines.flatMap((parents) => parents[line] ?? []);
    for (const cycle of findStrongComponents(lines, listParents)) {
      let round = 0;
      for (const line of cycle) {
        for (const parent of listParents(line)) {
          const mustWait = this.isSharded || parent > line;
          // A parent in the same cycle has no round yet.
          round = Math.max(round, (this.#roundsByLine[parent] ?? -1) + (mustWait ? 1 : 0));
        }
      }
      for (const line of cycle) {
        this.#roundsByLine[line] = round;
        if (round > 0) this.#laterLines.push(line);
      }
    }
    this.#laterLines.sort((a, b) => this.getRank(a) - this.getRank(b));
  }

  getRound(line: number): number {
    return this.#roundsByLine[line] ?? 0;
  }

  getRank(line: number): number {
    return toRank(this.getRound(line), line);
  }

  /** Reads the rows in the order of writing. */
  async *read(file: RowSequence): AsyncGenerator<readonly FileRow[]> {
    for await (const rows of file.rows()) yield rows.filter(({ line }) => this.getRound(line) === 0);

    for (let start = 0; start < this.#laterLines.length; start += maxHeldRows) {
      const lines = new Set(this.#laterLines.slice(start, start + maxHeldRows));
      const heldRows: FileRow[] = [];
      for await (const rows of file.rows()) {
        for (const row of rows) if (lines.has(row.line)) heldRows.push(row);
      }
      yield heldRows.toSorted((a, b) => this.getRank(a.line) - this.getRank(b.line));
    }
  }
}

/**
 * Yields the lines of each cycle, and each other line alone, after their parents. This is Tarjan's algorithm for strongly connected
 * components, without recursion, because a chain of rows can be as long as the file.
 */
function* findStrongComponents(
  lines: Iterable<number>,
  listParents: (line: number) => number[],
): Generator<readonly number[]> {
  const stack: number[] = [];
  // The position of each visited line in `stack`, or Infinity once the line is yielded.
  const positions: number[] = [];
  function visit(line: number) {
    const position = stack.push(line) - 1;
    positions[line] = position;
    return { position, lowest: position, parents: listParents(line) };
  }

  for (const root of lines) {
    const path = positions[root] === undefined ? [visit(root)] : [];
    for (let step = path.at(-1); step !== undefined; step = path.at(-1)) {
      const parent = step.parents.pop();
      if (parent !== undefined) {
        if (positions[parent] === undefined) path.push(visit(parent));
        else step.lowest = Math.min(step.lowest, positions[parent]);
        continue;
      }

      path.pop();
      const child = path.at(-1);
      if (child !== undefined) child.lowest = Math.min(child.lowest, step.lowest);
      if (step.lowest < step.position) continue;

      const component = stack.splice(step.position);
      for (const line of component) positions[line] = Infinity;
      yield component;
    }
  }
}
