/**
 * A field value as it is sent to the Tarantool nodes. Types that JSON lacks are strings, and so are integers beyond
 * 2^53.
 */
export type StoredValue = string | number | boolean | null;

export const isStoredValue = (value: unknown): value is StoredValue =>
  value === null || typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean';

/**
 * The declared constraints of a field. `min` and `max` bound a number, or the length of a string or of bytes. Null means
 * that only the type sets a bound.
 */
export interface FieldLimits {
  readonly min: number | null;
  readonly max: number | null;
  /** True if strings can contain line breaks and tabs. */
  readonly isMultiline?: boolean;
  /** True if strings are not trimmed: they keep leading and trailing spaces and line breaks. */
  readonly keepsEnds?: boolean;
  /** True if strings are stored in lower case. */
  readonly isLowercase?: boolean;
}

/** A way to search strings. Each function takes the substring to find, and returns a predicate for the searched text. */
export type TextSearch = Readonly<
  Record<'contains' | 'startsWith', (part: string) => (text: string) => boolean>
>;

/** How the nodes compare the values of a type. These functions are never called with null. */
export interface ValueComparison {
  /** Negative if `a` is smaller, 0 if they are equal, NaN if they differ and have no order. */
  readonly compare: (a: unknown, b: unknown) => number;
  /** Replaces `compare` for the filter operators `eq`, `ne` and `in`. */
  readonly isEqual?: (a: unknown, b: unknown) => boolean;
  /** Lists the stored values that count as equal to a value in a filter, such as other Unicode encodings of a string. */
  readonly forms?: (value: unknown) => readonly unknown[];
  /** True if strings are compared by a collation, and not byte by byte. */
  readonly isCollated?: boolean;
}
