/* What an import reports: docs/import.md#over-http. The console imports these types, so the file imports nothing. */

/** The columns of a file, with all that a form for the option `columns` needs. */
export interface ImportLayout {
  /** Where the names of the columns come from: a header, the keys of JSON, or nowhere. Keys have no positions. */
  readonly names: 'header' | 'keys' | 'none';
  readonly columns: readonly {
    /** Empty if the column has no name. */
    readonly header: string;
    /** The first cells that are not empty, shortened. */
    readonly samples: readonly string[];
    /** One of `targets`, or `-` for a skipped column. Null if the column matches nothing. */
    readonly target: string | null;
  }[];
  /** What a column can fill: the fields, and labels such as `category.name`. */
  readonly targets: readonly string[];
}

/** A mistake in the file, or a row that the nodes have refused. */
export interface ImportProblem {
  /** The line number, from 1. Null if the problem concerns the whole file. */
  readonly line: number | null;
  /** The header as the file spells it. Null for the row as a whole. */
  readonly column: string | null;
  readonly message: string;
  /** The option with which the user can settle the problem, and the values to choose from. */
  readonly question?: { readonly option: string; readonly choices: readonly string[] };
  /** A value for the option `by` that would avoid the problem, because the import would then update stored rows by that key. */
  readonly upsertBy?: string;
  /** The space that lacks the row to which the line refers. */
  readonly missingIn?: string;
  /** Present in the first problem that the option `columns` can settle. */
  readonly layout?: ImportLayout;
}

export interface ImportProgress {
  readonly phase: 'read' | 'check' | 'write';
  /** The number of rows that this phase has finished. */
  readonly rows: number;
  /** The number of rows that this phase has in all. Null while the file is read for the first time. */
  readonly total: number | null;
}

export interface ImportCounts {
  readonly added: number;
  readonly updated: number;
  /** The number of rows that were not written because of a problem. */
  readonly skipped: number;
}

export interface PreviewRow {
  readonly line: number;
  /** The value in each column. Null if the cell is empty, hidden or invalid. */
  readonly values: readonly (string | null)[];
  /** The changed fields, if the row updates a stored row. `from` is the stored value; it is missing if that value is hidden or invalid. */
  readonly changes?: readonly { readonly field: string; readonly from?: string | null }[];
}

/** The first rows of the file, as the import has parsed them. Rows that change nothing come after all other rows. */
export interface ImportPreview {
  /**
   * `field` is the name in GraphQL. `changeCount` counts the stored values that the whole file changes in the column; it is
   * missing for 0.
   */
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
  /** The number of rows read from the file. */
  readonly rows: number;
  readonly problemCount: number;
  /** How many of the updated rows had all their values already. Missing if that is unknown, or if the import only adds. */
  readonly unchanged?: number | undefined;
  /** What was skipped or guessed without being a problem. Missing if there is nothing to say. */
  readonly warnings?: readonly string[];
  /** Present only after a dry run. */
  readonly preview?: ImportPreview;
  /** After the dry run of an upsert: as the parameter `preview`, it makes the import change only what the dry run has found. */
  readonly previewToken?: string;
}

/** One line of a streamed response. The last event is `done` or `failed`; a response that ends otherwise has lost its connection. */
export type ImportEvent =
  | ({ readonly type: 'problem' } & ImportProblem)
  | ({ readonly type: 'progress' } & ImportProgress)
  | ({ readonly type: 'done' } & ImportSummary)
  | { readonly type: 'failed'; readonly message: string; readonly code: string };
