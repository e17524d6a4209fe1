/** One guarantee, and what violates it. */
export interface Check {
  readonly name: string;
  /** How many operations, rows or faults were examined. If the guarantee needs several kinds of them, the count of the rarest kind. */
  readonly examined: number;
  /** What was compared, in words. */
  readonly basis: string;
  readonly problems: readonly string[];
}

/** A check with its result. Reports and exit codes take only verdicts, so that `judge` alone decides what passes. */
export interface Verdict extends Check {
  readonly hasPassed: boolean;
}

/** A check passes if it has examined something, and has found no problem. */
export function judge(check: Check): Verdict {
  if (check.problems.length > 0) return { ...check, hasPassed: false };
  if (check.examined > 0) return { ...check, hasPassed: true };
  return { ...check, problems: ['nothing was examined'], hasPassed: false };
}
