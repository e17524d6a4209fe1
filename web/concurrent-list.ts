/** An entry of a list that an editor stores: one of its tabs, or an operation in its history. */
export interface ListEntry<Value> {
  readonly id: string;
  /** What the user has typed or chosen. Entries with the same content are interchangeable. */
  readonly content: string;
  readonly value: Value;
}

/**
 * One page's side of a stored list that other pages write too. An editor reads the list once, and from then on writes all of its own
 * entries, which would erase the work of the other pages. So only the changes of this page are applied to what is stored.
 */
export class ConcurrentList<Value> {
  /** The content of each own entry at the last read or write, by its id in this page. */
  #known: ReadonlyMap<string, string>;
  /** The ids under which entries are stored that another page has changed too. */
  readonly #copyIds = new Map<string, string>();
  readonly #createId: () => string;

  /** @param loaded the entries with which the page has opened */
  constructor(loaded: readonly ListEntry<Value>[], createId: () => string) {
    this.#known = mapContents(loaded);
    this.#createId = createId;
  }

  /** Returns the id under which an entry of this page is stored. */
  getStoredId(id: string): string {
    return this.#copyIds.get(id) ?? id;
  }

  /**
   * Returns the list to store: the own entries in their order, and then those of other pages. If two pages have changed one entry, both
   * versions stay. The `id` of a returned entry can differ from an id in its value, and is the valid one.
   */
  merge(own: readonly ListEntry<Value>[], stored: readonly ListEntry<Value>[]): readonly ListEntry<Value>[] {
    const others = new Map(stored.map((entry) => [entry.id, entry]));
    const merged: ListEntry<Value>[] = [];

    for (const entry of own) {
      const storedEntry = others.get(this.getStoredId(entry.id));
      const knownContent = this.#known.get(entry.id);
      const isChangedHere = entry.content !== knownContent;
      const differs = storedEntry?.content !== entry.content;

      if (!isChangedHere && differs) {
        // Another page has changed or removed the entry.
        if (storedEntry !== undefined) merged.push(storedEntry);
      } else {
        const isChangedElsewhere = storedEntry !== undefined && storedEntry.content !== knownContent;
        if (isChangedElsewhere && differs) this.#copyIds.set(entry.id, this.#createId());
        merged.push({ ...entry, id: this.getStoredId(entry.id) });
      }
      others.delete(this.getStoredId(entry.id));
    }

    // What remains of the known entries was removed in this page. It stays only if another page has changed it.
    for (const [id, content] of this.#known) {
      const storedId = this.getStoredId(id);
      if (others.get(storedId)?.content === content) others.delete(storedId);
    }
    this.#known = mapContents(own);

    // Two pages that open without a stored list have the same examples under different ids.
    const mergedContents = new Set(merged.map(({ content }) => content));
    return [...merged, ...[...others.values()].filter(({ content }) => !mergedContents.has(content))];
  }
}

const mapContents = (entries: readonly ListEntry<unknown>[]): ReadonlyMap<string, string> =>
  new Map(entries.map(({ id, content }) => [id, content]));
