import { Readable } from 'node:stream';
import { openFile } from '../../../../src/import-export/read/open-file.js';
import {
  UnreadableFileError,
  type ByteSource,
  type FileRow,
  type FileProblem,
  type FileReadOptions,
} from '../../../../src/import-export/read/row-file.js';
import { openTable, type TableRecord } from '../../../../src/import-export/read/table.js';
import type { FileFormat } from '../../../../src/import-export/file-job.js';
import type { Space } from '../../../../src/records/model/space.js';

export type Options = FileReadOptions & { readonly format?: FileFormat; readonly chunkSize?: number };

/** All rows and problems of a file. */
export async function read(
  space: Space,
  content: string | Buffer,
  { format = 'csv', chunkSize = 65_536, ...options }: Options = {},
) {
  const rows: FileRow[] = [];
  const fatal: FileProblem[] = [];
  const warnings: string[] = [];
  try {
    const file = await openFile(space, toSource(content, chunkSize), { format, ...options });
    for await (const chunk of file.rows()) rows.push(...chunk);
    warnings.push(...file.warnings);
  } catch (error) {
    if (!(error instanceof UnreadableFileError)) throw error;
    fatal.push(...error.problems);
  }
  const problems = [...rows.flatMap((row) => row.problems), ...fatal];
  return {
    lines: rows.map(({ line }) => line),
    values: rows.map(({ values }) => space.fields.map(({ index }) => values[index])),
    problems,
    warnings,
    messages: problems.map(({ line, column, message }) => `${line} ${column}: ${message}`),
  };
}

/** The header and all records of a file that is read without a space. */
export async function readTable(
  content: string | Buffer,
  { format = 'csv', chunkSize = 65_536, ...options }: Options = {},
) {
  const table = await openTable(toSource(content, chunkSize), { format, ...options });
  const records: TableRecord[] = [];
  for await (const chunk of table.records()) records.push(...chunk);
  return { headers: table.headers, records, cells: records.map(({ cells }) => cells) };
}

export function toSource(content: string | Buffer, chunkSize = 65_536): ByteSource {
  const bytes = Buffer.from(content);
  const chunks = Array.from({ length: Math.ceil(bytes.length / chunkSize) }, (_, at) =>
    bytes.subarray(at * chunkSize, (at + 1) * chunkSize),
  );
  return () => Readable.from(chunks);
}
