/** Which state of an archive to restore. */
export type Moment =
  | { readonly kind: 'newest' }
  /** After the last transaction of this millisecond. */
  | { readonly kind: 'time'; readonly timeMs: number }
  /** Before a transaction of `history`. `at` is its time in microseconds. */
  | { readonly kind: 'before'; readonly at: number; readonly number: number }
  | { readonly kind: 'position'; readonly shards: readonly ShardPosition[] };

/** An exact state of a shard: a base, and how many transactions of its log are applied. Unlike "the newest", it is the same on each host. */
export interface ShardPosition {
  readonly shard: string;
  readonly generation: number;
  readonly base: number;
  readonly count: number;
}

/** The state to which a moment has led. */
export interface ExtractedState {
  /** The time of the last transaction. With shards, the earliest of those. */
  readonly timeMs: number;
  /** The value for `--position`. */
  readonly position: string;
}

/** Returns undefined unless the moment is a position that has this shard. */
export function findShardPosition(moment: Moment, name: string): ShardPosition | undefined {
  return moment.kind === 'position' ? moment.shards.find(({ shard }) => shard === name) : undefined;
}

export const formatPosition = (shards: readonly ShardPosition[]): string =>
  shards.map(({ shard, generation, base, count }) => `${shard}/${generation}/${base}/${count}`).join(',');

/** Returns null if the text is no position. */
export function parsePosition(text: string): readonly ShardPosition[] | null {
  const shards = text.split(',').map(parseShardPosition);
  if (!shards.every((position) => position !== null)) return null;
  const names = new Set(shards.map(({ shard }) => shard));
  return names.size === shards.length ? shards : null;
}

function parseShardPosition(text: string): ShardPosition | null {
  const [, shard, generation, base, count] =
    /^(\w[\w.-]*)\/(\d{1,15})\/(\d{1,15})\/(\d{1,15})$/.exec(text) ?? [];
  if (shard === undefined) return null;
  return { shard, generation: Number(generation), base: Number(base), count: Number(count) };
}

/** Converts a time of the nodes. */
export const toMilliseconds = (microseconds: number): number => Math.floor(microseconds / 1000);
