import { Readable } from 'node:stream';
import { openFile } from '../../../../src/import-export/read/open-file.js';
import {
  UnreadableFileError,
  type FileRow,
  type FileProblem,
  type FileReadOptions,
} from '../../../../src/import-export/read/row-file.js';
import type { FileFormat } from '../../../../src/import-export/file-job.js';
import type { Space } from '../../../../src/records/model/space.js';

export type Options = FileReadOptions & { readonly format?: FileFormat; readonly chunkSize?: number };

/** All rows and problems of a file. */
export async function read(
  space: Space,
  content: string | Buffer,
  { format = 'csv', chunkSize = 65_536, ...options }: Options = {},
) {
  const bytes = Buffer.from(content);
  const chunks = Array.from({ length: Math.ceil(bytes.length / chunkSize) }, (_, at) =>
    bytes.subarray(at * chunkSize, (at + 1) * chunkSize),
  );
  const rows: FileRow[] = [];
  const fatal: FileProblem[] = [];
  const warnings: string[] = [];
  try {
    const file = await openFile(space, () => Readable.from(chunks), { format, ...options });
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
