/** The lines whose labels name no row, by the name of the label, such as `category.name`. */
export type LinesByLabel = Readonly<Record<string, readonly number[]>>;

/**
 * Stored rows decide which labels are found, and so which lines `--skip-invalid` skips. All attempts of an import must skip the same
 * lines, or their batches would differ. So the first attempt collects these lines, and later attempts take them over.
 */
export class UnresolvedLines {
  /** True if the lines are those of an earlier attempt. */
  readonly isFinal: boolean;
  readonly #linesByLabel = new Map<string, Set<number>>();

  constructor(recorded?: LinesByLabel) {
    this.isFinal = recorded !== undefined;
    for (const [label, lines] of Object.entries(recorded ?? {}))
      this.#linesByLabel.set(label, new Set(lines));
  }

  /** Returns the lines of one label, to which the caller adds. */
  of(label: string): Set<number> {
    return this.#linesByLabel.getOrInsertComputed(label, () => new Set());
  }

  list(): LinesByLabel {
    return Object.fromEntries(Array.from(this.#linesByLabel, ([label, lines]) => [label, [...lines]]));
  }
}
