import type { Id } from '../model/ids.js';

/* Types for reading the history of a space, newest first. Each shard keeps a change log of numbered entries. */

/** The user and the operation behind a write through a gateway, as the change log records them. */
export interface Author {
  /** The subject of the user's token. */
  readonly subject: string;
  /** The name of the mutation, `@transaction`, `import` or `undo`. */
  readonly operation: string;
  /** True for a write that causes no change tasks. Not read back from the log. */
  readonly skipsTasks?: boolean | undefined;
}

/** The subject of the writes of tasks. */
export const taskSubject = 'task';

/** Selects changes of one space. All conditions must match; both times are included. */
export interface HistoryFilter {
  readonly id?: Id | undefined;
  readonly since?: Date | undefined;
  readonly until?: Date | undefined;
  readonly subject?: string | undefined;
  readonly operation?: string | undefined;
}

/**
 * Where the next page begins: an entry number for each shard name. The page has only entries with lower numbers. A
 * shard that is missing begins at its newest entry.
 */
export type HistoryCursor = ReadonlyMap<string, number>;

export interface HistoryRead {
  readonly filter: HistoryFilter;
  readonly limit: number;
  /** Null for the first page. */
  readonly after: HistoryCursor | null;
}

/** How far back a log goes. */
export interface LogCoverage {
  /** The log has all changes after this time. */
  readonly at: Date;
  /** True if the recording began at `at`, so that no older entry has been discarded. */
  readonly hasAllEntries: boolean;
}
