/** The result of a write, as the client received it. */
export type Told = 'acknowledged' | 'not-applied' | 'unknown';

export interface Employee {
  readonly name: string;
  readonly position: string;
  readonly salary: number;
}

/** Salary of an employee, or null if there is none with the name. Names are unique. */
export type State = number | null;

/**
 * Compares the results that clients received for their writes with the final data of the cluster. A write of unknown outcome
 * allows two states, any other write one.
 */
export class Ledger {
  readonly #possible = new Map<string, readonly State[]>();
  readonly #counts: Record<Told, number> = { acknowledged: 0, 'not-applied': 0, unknown: 0 };

  /** Number of writes by result. */
  get counts(): Readonly<Record<Told, number>> {
    return this.#counts;
  }

  /** Records a write. The previous write to the same employee must have a known outcome. */
  record(name: string, { before, after, told }: { before: State; after: State; told: Told }): void {
    this.#counts[told] += 1;
    const possible = { acknowledged: [after], 'not-applied': [before], unknown: [before, after] };
    this.#possible.set(name, possible[told]);
  }

  /** Lists lost, duplicated and reverted writes in the data of a node. */
  contradictions(employees: readonly Employee[]): readonly string[] {
    const found = new Map<string, number[]>();
    for (const { name, salary } of employees) found.set(name, [...(found.get(name) ?? []), salary]);
    return [...this.#possible].flatMap(([name, possible]) => {
      const [state = null, ...others] = found.get(name) ?? [];
      return others.length === 0 && possible.includes(state)
        ? []
        : [`${name} has ${JSON.stringify(found.get(name) ?? null)} instead of ${JSON.stringify(possible)}`];
    });
  }
}
