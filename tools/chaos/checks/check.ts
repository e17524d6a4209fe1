/** One guarantee, and what violates it. */
export interface Check {
  readonly name: string;
  /** What was compared. */
  readonly basis: string;
  readonly problems: readonly string[];
}
