/** Which state of an archive to restore. */
export type Moment =
  | { readonly kind: 'newest' }
  /** After the last transaction of this millisecond. */
  | { readonly kind: 'time'; readonly timeMs: number }
  /** Before a transaction of `history`. `at` is its time in microseconds. */
  | { readonly kind: 'before'; readonly at: number; readonly number: number }
  | ({ readonly kind: 'position' } & Position);

/** An exact state: a base, and how many transactions of its log are applied. Unlike "the newest", it is the same on each host. */
export interface Position {
  readonly generation: number;
  readonly base: number;
  readonly count: number;
}

/** The state to which a moment has led. */
export interface ExtractedState {
  /** The time of the last transaction that has one. */
  readonly timeMs: number;
  /** The value for `--position`. */
  readonly position: string;
}

export const formatPosition = ({ generation, base, count }: Position): string =>
  `${generation}/${base}/${count}`;

/** Returns null if the text is no position. */
export function parsePosition(text: string): Position | null {
  const [, generation, base, count] = /^(\d{1,15})\/(\d{1,15})\/(\d{1,15})$/.exec(text) ?? [];
  if (count === undefined) return null;
  return { generation: Number(generation), base: Number(base), count: Number(count) };
}

/** Converts a time of the nodes. */
export const toMilliseconds = (microseconds: number): number => Math.floor(microseconds / 1000);
