import type { FileFormat } from '../file-job.js';
import { openText, readFirstBytes } from './encoding.js';
import { openCsvGrid, readStart, type Grid } from './grid.js';
import { openJsonRecords, type JsonRecords } from './json-records.js';
import { createUnreadableError, type ByteSource, type FileReadOptions } from './row-file.js';
import { describeSqlDump, detectSqlDump } from './sql-dumps.js';

export interface ContentOptions extends FileReadOptions {
  /** The format that the name of the file suggests. A workbook and JSON are recognized by their content in any case. */
  readonly format: FileFormat;
}

/** A file whose format and encoding are known. `warnings` collects what is guessed or skipped. */
export type FileContent = { readonly warnings: Set<string> } & (
  { readonly kind: 'grid'; readonly grid: Grid } | { readonly kind: 'json'; readonly json: JsonRecords }
);

/** Matches the beginning of an object, of a list of objects, and an empty list. */
const jsonStart = /^\s*(\{\s*"|\[\s*\{|\[\s*\]\s*$)/;

/** True if the file begins as a ZIP archive does, which each workbook is. */
export async function isZipArchive(source: ByteSource): Promise<boolean> {
  const firstBytes = await readFirstBytes(source);
  return firstBytes.startsWith('PK\x03\x04');
}

/** The libraries for workbooks are loaded on first use, so that they do not slow the start of the program. */
export const loadWorkbookReader = () => import('./workbook/workbook.js');

/** Detects the format and the encoding of a file. Rejects with UnreadableFileError. */
export async function openContent(source: ByteSource, options: ContentOptions): Promise<FileContent> {
  const warnings = new Set<string>();
  if (await isZipArchive(source)) {
    const { openSheetGrid } = await loadWorkbookReader();
    return { kind: 'grid', grid: await openSheetGrid(source, options, warnings), warnings };
  }

  // With these options, the user says that the file is a table. Its cells can be statements, as in a log of queries.
  const isKnownTable = options.delimiter !== undefined || options.columns !== undefined;
  const dump = isKnownTable ? null : await detectSqlDump(source);
  if (dump !== null) throw createUnreadableError(null, describeSqlDump(dump));

  const text = await openText(source, options.encoding);
  const start = await readStart(text);
  const isJson = options.format === 'jsonl' || jsonStart.test(start);
  if (isJson) return { kind: 'json', json: openJsonRecords(text, start), warnings };
  return { kind: 'grid', grid: await openCsvGrid(text, start, { options, warnings }), warnings };
}
