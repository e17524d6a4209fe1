/* What an import reports: docs/import.md#over-http. The console imports these types, so the file imports nothing. */

/** A mistake in the file, or a row that the nodes have refused. */
export interface ImportProblem {
  /** From 1, as an editor counts. Null for the file as a whole. */
  readonly line: number | null;
  /** The header as the file spells it. Null for the row as a whole. */
  readonly column: string | null;
  readonly message: string;
  /** The option that settles it, and its values. */
  readonly question?: { readonly option: string; readonly choices: readonly string[] };
  /** The value of `by` with which the import would update stored rows instead. */
  readonly upsertBy?: string;
}

export interface ImportProgress {
  readonly phase: 'read' | 'check' | 'write';
  readonly rows: number;
  /** Null while the file is read for the first time. */
  readonly total: number | null;
}

export interface ImportCounts {
  readonly added: number;
  readonly updated: number;
  /** Rows with a problem, which were not written. */
  readonly skipped: number;
}

export interface PreviewRow {
  readonly line: number;
  /** One for each column. Null if the cell is empty, hidden or invalid. */
  readonly values: readonly (string | null)[];
  /** Only if it updates a stored row. `from` is missing if the stored value is hidden or invalid. */
  readonly changes?: readonly { readonly field: string; readonly from?: string | null }[];
}

/** The first rows, as they were understood. Unchanged rows come after all others. */
export interface ImportPreview {
  /** `field` is the name in GraphQL. `changeCount` counts the stored values that the whole file changes, if any. */
  readonly columns: readonly {
    readonly header: string;
    readonly field: string;
    readonly changeCount?: number | undefined;
  }[];
  readonly rows: readonly PreviewRow[];
}

export interface ImportSummary extends ImportCounts {
  /** `checked`: a dry run, whose counts say what an import would do. `refused`: nothing was written, because of problems. */
  readonly outcome: 'checked' | 'refused' | 'imported';
  /** Of the file. */
  readonly rows: number;
  readonly problemCount: number;
  /** Those of `updated` that had all their values already. Missing if that is unknown, or if the import only adds. */
  readonly unchanged?: number | undefined;
  /** What was skipped or guessed without being a problem. Missing if there is nothing to say. */
  readonly warnings?: readonly string[];
  /** Only of a dry run. */
  readonly preview?: ImportPreview;
}

/** A line of a response in JSON Lines. The last is `done` or `failed`; without one, the connection was lost. */
export type ImportEvent =
  | ({ readonly type: 'problem' } & ImportProblem)
  | ({ readonly type: 'progress' } & ImportProgress)
  | ({ readonly type: 'done' } & ImportSummary)
  | { readonly type: 'failed'; readonly message: string; readonly code: string };

/** The query parameters of `POST /import/SPACE.csv`. A switch has the empty text, `true` or `false`. */
export interface ImportParameters {
  readonly 'dry-run'?: string;
  readonly upsert?: string;
  /** The fields of the unique key by which an upsert finds a row, with commas. The default is the id. */
  readonly by?: string;
  readonly 'skip-invalid'?: string;
  readonly reformatted?: string;
  readonly repeated?: string;
  readonly encoding?: string;
  readonly delimiter?: string;
  readonly escapes?: string;
  /** The empty string says that only an empty cell is null. */
  readonly null?: string;
  readonly decimal?: string;
  readonly dates?: string;
  readonly century?: string;
  readonly timezone?: string;
  readonly ignore?: string;
}
