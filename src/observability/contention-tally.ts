/** What other writes have cost one request, or one attempt at a task. */
export class ContentionTally {
  /** The commits and snapshots that were refused because rows had changed, by the space of these rows. */
  readonly conflictsBySpace = new Map<string, number>();
  turnWaitMs = 0;
  /** The space of the last conflict or wait. Null if there was none. */
  lastSpace: string | null = null;
  /** The custom code of a request that has last met contention. The request itself has the name that its client chose. */
  lastCodeName: string | null = null;

  addConflict(space: string): void {
    this.conflictsBySpace.set(space, (this.conflictsBySpace.get(space) ?? 0) + 1);
    this.lastSpace = space;
  }

  addTurnWait(space: string, durationMs: number): void {
    this.turnWaitMs += durationMs;
    this.lastSpace = space;
  }

  /** Returns the fields of a log line, which are none without contention. */
  describe(): object {
    if (this.lastSpace === null) return {};
    const conflicts = [...this.conflictsBySpace.values()].reduce((sum, count) => sum + count, 0);
    return {
      ...(this.lastCodeName !== null && { customOperation: this.lastCodeName }),
      contendedSpace: this.lastSpace,
      turnWaitMs: Math.round(this.turnWaitMs),
      runs: conflicts + 1,
    };
  }
}
