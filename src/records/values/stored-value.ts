/** A value as it is sent to the nodes. Types that JSON lacks are text, and so are integers beyond 2^53. */
export type StoredValue = string | number | boolean | null;

export const isStoredValue = (value: unknown): value is StoredValue =>
  value === null || typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean';

/** The limits of a number, or of a text and its length. Null: only the type limits it. */
export interface Limits {
  readonly min: number | null;
  readonly max: number | null;
  /** True if texts can have line breaks and tabs. */
  readonly isMultiline?: boolean;
  /** True if texts keep the spaces and line breaks at their ends. */
  readonly keepsEnds?: boolean;
}

/** Makes the tests of a text for a part of it. */
export type TextSearch = Readonly<
  Record<'contains' | 'startsWith', (part: string) => (text: string) => boolean>
>;

/** How the nodes compare the values of a type. No value is null. */
export interface Comparison {
  /** Negative if `a` is smaller, 0 if they are equal, NaN if they differ and have no order. */
  readonly compare: (a: unknown, b: unknown) => number;
  /** Replaces `compare` for `eq`, `ne` and `in`. */
  readonly isEqual?: (a: unknown, b: unknown) => boolean;
  /** The stored values that count as equal to a value of a filter. */
  readonly forms?: (value: unknown) => readonly unknown[];
  /** True if strings are compared by a collation, and not byte by byte. */
  readonly isCollated?: boolean;
}
