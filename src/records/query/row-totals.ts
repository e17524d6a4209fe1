/** The rows that custom code has read so far. */
export interface RowTotals {
  readonly examined: RowCounts;
  readonly returned: RowCounts;
}

export interface RowCounts {
  total: number;
  /** By a description of the reads. */
  readonly byReads: Map<string, number>;
}

export const createRowTotals = (): RowTotals => ({
  examined: { total: 0, byReads: new Map() },
  returned: { total: 0, byReads: new Map() },
});
