import { binarySearch } from '../base/binary-search.js';

/** An immutable set of bucket numbers, which start at 1. Nodes and gateways send a set as ascending ranges: `1-1500,1502`. */
export class BucketSet {
  static readonly empty: BucketSet = new this([]);
  /**
   * The ascending numbers at which membership changes. Each range has two edges: its first bucket, and its last bucket plus one.
   * `1-1500,1502` is `[1, 1501, 1502, 1503]`. So a bucket is in the set if an odd number of edges is less than or equal to it.
   */
  readonly #edges: readonly number[];

  private constructor(edges: readonly number[]) {
    this.#edges = edges;
  }

  /** Creates the set from `first` to `last`, both included. */
  static range(first: number, last: number): BucketSet {
    return new BucketSet([first, last + 1]);
  }

  static of(buckets: readonly number[]): BucketSet {
    return BucketSet.parse(sortDistinct(buckets).join(','));
  }

  /** Parses ascending ranges such as `1-1500,1502`. Throws a TypeError if `text` is no string, or the ranges are out of order. */
  static parse(text: unknown): BucketSet {
    if (typeof text !== 'string') throw new TypeError('A reply without buckets');

    const rangeTexts = text === '' ? [] : text.split(',');
    const edges: number[] = [];
    for (const rangeText of rangeTexts) {
      const bounds = rangeText.split('-').map(Number);
      const first = bounds[0] ?? NaN;
      const last = bounds[1] ?? first;

      const previousEnd = edges.at(-1);
      // A bound that is not a number fails these comparisons too.
      const isAscending = first >= (previousEnd ?? 1) && last >= first;
      if (!isAscending) throw new TypeError('Buckets out of order');

      const extendsPreviousRange = first === previousEnd;
      if (extendsPreviousRange) edges[edges.length - 1] = last + 1;
      else edges.push(first, last + 1);
    }
    return new BucketSet(edges);
  }

  get isEmpty(): boolean {
    return this.#edges.length === 0;
  }

  get ranges(): readonly { readonly first: number; readonly last: number }[] {
    const ranges = [];
    for (let index = 0; index < this.#edges.length; index += 2) {
      const first = this.#edges[index] ?? 0;
      const end = this.#edges[index + 1] ?? 0;
      ranges.push({ first, last: end - 1 });
    }
    return ranges;
  }

  get size(): number {
    let size = 0;
    for (const { first, last } of this.ranges) size += last - first + 1;
    return size;
  }

  has(bucket: number): boolean {
    const passedEdges = binarySearch(0, this.#edges.length, (index) => bucket < (this.#edges[index] ?? 0));
    return passedEdges % 2 === 1;
  }

  intersection(other: BucketSet): BucketSet {
    return this.#combine(other, (bucket) => this.has(bucket) && other.has(bucket));
  }

  difference(other: BucketSet): BucketSet {
    return this.#combine(other, (bucket) => this.has(bucket) && !other.has(bucket));
  }

  toString(): string {
    const rangeTexts = this.ranges.map(({ first, last }) =>
      first === last ? `${first}` : `${first}-${last}`,
    );
    return rangeTexts.join(',');
  }

  /** Builds the set of the buckets that satisfy `isInResult`, whose value can change only at an edge of one of the two sets. */
  #combine(other: BucketSet, isInResult: (bucket: number) => boolean): BucketSet {
    const possibleEdges = sortDistinct([...this.#edges, ...other.#edges]);
    const edges = possibleEdges.filter((edge) => isInResult(edge) !== isInResult(edge - 1));
    return new BucketSet(edges);
  }
}

const sortDistinct = (numbers: readonly number[]): number[] =>
  [...new Set(numbers)].toSorted((a, b) => a - b);
