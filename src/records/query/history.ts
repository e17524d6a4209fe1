import type { Id } from '../model/ids.js';

/** Who has made a write through a gateway. The change log keeps it. */
export interface Author {
  readonly subject: string;
  /** The name of the mutation, `@transaction`, `import` or `undo`. */
  readonly operation: string;
}

/** Selects changes of one space. All conditions must match; both times are included. */
export interface HistoryFilter {
  readonly id?: Id | undefined;
  readonly since?: Date | undefined;
  readonly until?: Date | undefined;
  readonly subject?: string | undefined;
  readonly operation?: string | undefined;
}

/** By the name of a shard: only its entries with lower numbers are left. A shard that is missing begins at its newest. */
export type HistoryCursor = ReadonlyMap<string, number>;

export interface HistoryRead {
  readonly filter: HistoryFilter;
  readonly limit: number;
  readonly after: HistoryCursor | null;
}

/** How far back a log goes. */
export interface Reach {
  /** It has all changes after this time. */
  readonly at: Date;
  /** True if the recording began then, so that no entry is lost. */
  readonly isWhole: boolean;
}
