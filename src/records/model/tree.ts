/* The limit of a reference with `tree: true`, and its test for rows that are not stored yet. The leader tests all writes. */

/** As in values/tree_depth.lua. */
export const maxAncestors = 1000;

/** Completes a sentence that begins with the reference. It names no row, because a cycle can pass through hidden rows. */
export const treeViolation = `would put the row below itself, or below more than ${maxAncestors} rows: choose another parent, or first move this parent up`;

/** Returns the rows of each cycle, and the highest rows with too many ancestors. `parents` has the position of each row's parent. */
export function findTreeViolations(parents: readonly (number | undefined)[]): ReadonlySet<number> {
  const violations = new Set<number>();
  // The number of ancestors. It is infinite in a cycle, below a cycle, and on the current path.
  const depths = new Float64Array(parents.length).fill(-1);
  for (const start of parents.keys()) {
    const path: number[] = [];
    let row: number | undefined = start;
    while (row !== undefined && depths[row] === -1) {
      depths[row] = Infinity;
      path.push(row);
      row = parents[row];
    }

    const cycleStart = row === undefined ? -1 : path.indexOf(row);
    if (cycleStart >= 0) for (const member of path.slice(cycleStart)) violations.add(member);

    // A row beyond the end of `parents` is a root.
    let depth = row === undefined ? -1 : (depths[row] ?? 0);
    for (const member of path.toReversed()) {
      depth += 1;
      depths[member] = depth;
      if (depth === maxAncestors + 1) violations.add(member);
    }
  }
  return violations;
}
