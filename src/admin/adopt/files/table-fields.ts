import type { FolderTable } from '../../../import-export/folder/folder.js';
import type { ContentOptions } from '../../../import-export/read/content.js';
import { listNamedMarkers } from '../../../import-export/read/null-markers.js';
import type { FieldDraft } from './draft.js';
import { draftField } from './field-types.js';
import { completeNamedMarkers, guessNullMarkers } from './null-guesses.js';
import { surveyTable, type TableSurvey } from './survey.js';

export interface TableReading {
  /** Returns how to read a table. `nullMarkers` are the cells that the proposal has found to stand for null in that table. */
  readonly getOptions: (table: FolderTable, nullMarkers: readonly string[]) => ContentOptions;
  readonly signal: AbortSignal;
}

export interface TableFields {
  readonly survey: TableSurvey;
  readonly fields: readonly FieldDraft[];
  /** The cells that are taken for null, although the user has not said so. The import must be told of them. `''` is the empty cell. */
  readonly nullMarkers: readonly string[];
}

/** Drafts a field for each column of a table. Rejects with UnreadableFileError. */
export async function draftFields(
  table: FolderTable,
  { getOptions, signal }: TableReading,
): Promise<TableFields> {
  async function readWith(nullMarkers: readonly string[]): Promise<TableFields> {
    const survey = await surveyTable(table, getOptions(table, nullMarkers), signal);
    return { survey, fields: survey.columns.map((column) => draftField(column, survey)), nullMarkers };
  }

  const literal = await readWith([]);
  const namedMarkers = listNamedMarkers(getOptions(table, []));
  const nullMarkers =
    namedMarkers.length > 0 ? completeNamedMarkers(namedMarkers, literal) : guessNullMarkers(literal);
  if (nullMarkers.length === 0) return literal;

  // A marker also changes how the import reads empty cells and backslashes, so the table is read again.
  return readWith(nullMarkers);
}
