/** An immutable set of buckets. Nodes and gateways send it as ascending ranges: `1-1500,1502`. */
export class BucketSet {
  static readonly empty: BucketSet = new this([]);
  /** Ascending: the first bucket of each range, and the one behind its last. */
  readonly #edges: readonly number[];

  private constructor(edges: readonly number[]) {
    this.#edges = edges;
  }

  static range(first: number, last: number): BucketSet {
    return new BucketSet([first, last + 1]);
  }

  static of(buckets: readonly number[]): BucketSet {
    return BucketSet.parse([...new Set(buckets)].toSorted((a, b) => a - b).join());
  }

  /** @throws TypeError */
  static parse(text: unknown): BucketSet {
    if (typeof text !== 'string') throw new TypeError('A reply without buckets');
    const edges: number[] = [];
    for (const range of text === '' ? [] : text.split(',')) {
      const [first = NaN, last = first] = range.split('-').map(Number);
      if (!(first >= (edges.at(-1) ?? 1) && last >= first)) throw new TypeError('Buckets out of order');
      if (first === edges.at(-1)) edges.pop();
      else edges.push(first);
      edges.push(last + 1);
    }
    return new BucketSet(edges);
  }

  get isEmpty(): boolean {
    return this.#edges.length === 0;
  }

  get ranges(): readonly { readonly first: number; readonly last: number }[] {
    return this.#edges.flatMap((first, index) =>
      index % 2 === 1 ? [] : { first, last: (this.#edges[index + 1] ?? 0) - 1 },
    );
  }

  get size(): number {
    return this.#edges.reduce((sum, edge, index) => sum + (index % 2 === 0 ? -edge : edge), 0);
  }

  has(bucket: number): boolean {
    let [low, high] = [0, this.#edges.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if (bucket < (this.#edges[middle] ?? 0)) high = middle;
      else low = middle + 1;
    }
    return low % 2 === 1;
  }

  intersection(other: BucketSet): BucketSet {
    return this.#combine(other, (bucket) => this.has(bucket) && other.has(bucket));
  }

  difference(other: BucketSet): BucketSet {
    return this.#combine(other, (bucket) => this.has(bucket) && !other.has(bucket));
  }

  toString(): string {
    return this.ranges.map(({ first, last }) => (first === last ? `${first}` : `${first}-${last}`)).join();
  }

  #combine(other: BucketSet, has: (bucket: number) => boolean): BucketSet {
    const candidates = [...new Set([...this.#edges, ...other.#edges])].toSorted((a, b) => a - b);
    return new BucketSet(candidates.filter((edge) => has(edge) !== has(edge - 1)));
  }
}
