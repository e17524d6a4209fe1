import type { ImportProblem } from './report.js';

/* Sums up the equal problems of a file. The console uses this file too, so it must run in a browser. */

/** A few examples show what the lines have in common. */
const maxExamples = 3;
const maxRanges = 20;
/** Bounds the memory. Problems of further kinds are listed one by one. */
const maxKinds = 1000;

/** Matches the parts of a message that differ between equal problems: quoted values, and numbers such as those of lines. */
const variableParts = /"(?:[^"\\]|\\.)*"|-?\d+(?:\.\d+)?/g;

interface LineRange {
  readonly from: number;
  to: number;
}

interface ProblemKind {
  readonly first: ImportProblem;
  count: number;
  /** The first lines after the examples. */
  readonly ranges: LineRange[];
  hasMoreRanges: boolean;
}

export class ProblemTally {
  readonly #kinds = new Map<string, ProblemKind>();

  /** Returns true if the problem is to be listed, and false if it is only counted in a sum. */
  add(problem: ImportProblem): boolean {
    const { line, column, message, question } = problem;
    if (line === null || question !== undefined) return true;

    const key = `${column}\n${message.replaceAll(variableParts, '')}`;
    const kind = this.#kinds.get(key);
    if (kind === undefined) {
      if (this.#kinds.size < maxKinds)
        this.#kinds.set(key, { first: problem, count: 1, ranges: [], hasMoreRanges: false });
      return true;
    }

    kind.count += 1;
    if (kind.count <= maxExamples) return true;
    addLine(kind, line);
    return false;
  }

  /** Returns a problem of the whole file for each kind that has more lines than were listed. */
  listSums(formatLine: (line: number) => string = String): readonly ImportProblem[] {
    const kinds = [...this.#kinds.values()].filter(({ count }) => count > maxExamples);
    return kinds.map((kind) => ({
      line: null,
      column: kind.first.column,
      message: describeKind(kind, formatLine),
    }));
  }
}

function addLine(kind: ProblemKind, line: number): void {
  const lastRange = kind.ranges.at(-1);
  if (kind.hasMoreRanges) return;

  if (lastRange !== undefined && line === lastRange.to + 1) lastRange.to = line;
  else if (kind.ranges.length < maxRanges) kind.ranges.push({ from: line, to: line });
  else kind.hasMoreRanges = true;
}

function describeKind(
  { first, count, ranges, hasMoreRanges }: ProblemKind,
  formatLine: (line: number) => string,
): string {
  const lines = ranges.map(({ from, to }) =>
    from === to ? formatLine(from) : `${formatLine(from)}-${formatLine(to)}`,
  );
  if (hasMoreRanges) lines.push('…');

  const total = count.toLocaleString('en-US');
  const unlisted = `${count === maxExamples + 1 ? 'line' : 'lines'} ${lines.join(', ')}`;
  const fact = `${total} lines have the problem of line ${formatLine(first.line ?? 0)}, including ${unlisted}`;
  return first.missingIn === undefined
    ? fact
    : `${fact}. If they refer to another file, import ${first.missingIn} first`;
}
