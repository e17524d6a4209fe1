/**
 * Returns the smallest number of edits that turn `from` into `to` (the optimal string alignment distance). An edit
 * inserts, deletes or replaces a letter, or swaps two adjacent letters.
 */
export function countEdits(from: string, to: string): number {
  // table[row][column] is the distance between the first `row` letters of `from` and the first `column` letters of `to`.
  const firstRow = Array.from({ length: to.length + 1 }, (_, column) => column);
  const table = [firstRow];
  // A cell outside the table is Infinity, which rules out a swap at the first letter.
  const getDistance = (row: number, column: number): number => table[row]?.[column] ?? Infinity;

  for (let row = 1; row <= from.length; row += 1) {
    const distances = [row];
    table.push(distances);
    for (let column = 1; column <= to.length; column += 1) {
      const isSame = from[row - 1] === to[column - 1];
      const isSwapped = from[row - 1] === to[column - 2] && from[row - 2] === to[column - 1];

      const byDeleting = getDistance(row - 1, column) + 1;
      const byInserting = getDistance(row, column - 1) + 1;
      const byReplacing = getDistance(row - 1, column - 1) + (isSame ? 0 : 1);
      const bySwapping = isSwapped ? getDistance(row - 2, column - 2) + 1 : Infinity;
      distances.push(Math.min(byDeleting, byInserting, byReplacing, bySwapping));
    }
  }
  return getDistance(from.length, to.length);
}

/** The most edits that count as a typo. A name that is further from every known name probably means something else. */
const maxEdits = 2;
/** In shorter names, only one edit counts as a typo. */
const minLengthForMaxEdits = 12;

/** Returns the known name of which the given name is probably a typo; null if no known name is similar. */
export function findSimilarName(given: string, knownNames: readonly string[]): string | null {
  const spelling = given.toLowerCase().replaceAll('-', '_');
  const candidates = knownNames.filter((name) => Math.abs(name.length - spelling.length) <= maxEdits);
  const closeName = candidates.find((name) => countEdits(spelling, name) <= 1);
  if (closeName !== undefined) return closeName;

  const longNames = candidates.filter((name) => name.length >= minLengthForMaxEdits);
  return longNames.find((name) => countEdits(spelling, name) === maxEdits) ?? null;
}
