import type { FileFormat } from '../file-job.js';
import { openText } from './encoding.js';
import { openCsvGrid, readStart, type Grid } from './grid.js';
import { openJsonRecords, type JsonRecords } from './json-records.js';
import type { ByteSource, FileReadOptions } from './row-file.js';

export interface ContentOptions extends FileReadOptions {
  /** The format that the name of the file suggests. A workbook and JSON are recognized by their content in any case. */
  readonly format: FileFormat;
}

/** A file whose format and encoding are known. `warning` says what was guessed. */
export type FileContent = { readonly warning: string | undefined } & (
  { readonly kind: 'grid'; readonly grid: Grid } | { readonly kind: 'json'; readonly json: JsonRecords }
);

/** Matches the beginning of an object, of a list of objects, and an empty list. */
const jsonStart = /^\s*(\{\s*"|\[\s*\{|\[\s*\]\s*$)/;

/** Detects the format and the encoding of a file. Rejects with UnreadableFileError. */
export async function openContent(source: ByteSource, options: ContentOptions): Promise<FileContent> {
  const text = await openText(source, options.encoding);
  const { warning } = text;
  const start = await readStart(text);
  const isJson = options.format === 'jsonl' || jsonStart.test(start);
  if (isJson) return { kind: 'json', json: openJsonRecords(text, start), warning };
  return { kind: 'grid', grid: await openCsvGrid(text, start, options), warning };
}
