import type { FolderTable } from '../../../import-export/folder/folder.js';
import type { ContentOptions } from '../../../import-export/read/content.js';
import { nullMarkers as dumpMarkers } from '../../../import-export/read/null-markers.js';
import type { FieldDraft } from './draft.js';
import { draftField, findFieldCandidate } from './field-types.js';
import { surveyTable, type TableSurvey } from './survey.js';

export interface TableReading {
  /** Returns how to read a table. `nullMarkers` are the cells that the proposal has found to stand for null in that table. */
  readonly getOptions: (table: FolderTable, nullMarkers: readonly string[]) => ContentOptions;
  readonly signal: AbortSignal;
}

export interface TableFields {
  readonly survey: TableSurvey;
  readonly fields: readonly FieldDraft[];
  /** The cells that are taken for null, although the user has not said so. The import must be told of them. */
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
  const hasUserDecided = getOptions(table, []).null !== undefined;
  const nullMarkers = hasUserDecided ? [] : [...new Set(literal.fields.flatMap(listLikelyMarkers))];
  if (nullMarkers.length === 0) return literal;

  // A marker also changes how the import reads empty cells and backslashes, so the table is read again.
  return readWith(nullMarkers);
}

/** `NULL` stands for null in any column. A cell such as `-` does so only among numbers, dates and the like. */
function listLikelyMarkers(field: FieldDraft): readonly string[] {
  const possibleMarkers = [...(field.column?.profile.possibleMarkers ?? [])];
  const isTyped = findFieldCandidate(field) !== undefined;
  return possibleMarkers.filter((marker) => isTyped || dumpMarkers.includes(marker));
}
