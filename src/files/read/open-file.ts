import type { Space } from '../../records/model/space.js';
import { offsetsOf } from '../../records/values/periods.js';
import type { Format } from '../transfer.js';
import { Columns } from './columns.js';
import { csvPass, findHeader } from './csv.js';
import { openText } from './encoding.js';
import { Headers } from './headers.js';
import { jsonLinesPass } from './json-lines.js';
import type { FileRow, ReadOptions, RowFile, Source } from './row-file.js';

/** Finds the encoding, the delimiter and the header of a file. Rejects with UnreadableFileError. */
export async function openFile(
  space: Space,
  source: Source,
  options: ReadOptions & { readonly format: Format },
): Promise<RowFile> {
  const text = await openText(source, options.encoding);
  const headers = new Headers(space, options);
  const header = options.format === 'csv' ? await findHeader(text, headers, options.delimiter) : null;
  const zone = options.timezone === undefined ? null : await offsetsOf(options.timezone);
  // An export has the mark and commas. So has a file of Excel, but only where numbers have points.
  const hasPoints = header === null || (text.hasUtf8Mark && header.delimiter === ',');
  const survey = { isNeeded: false, isDone: false };
  const columns = new Columns(space, { ...options, zone, hasPoints, survey });
  const pass =
    header === null ? jsonLinesPass(text, { headers, columns }) : csvPass(text, header, { headers, columns });

  async function* rows(): AsyncGenerator<readonly FileRow[]> {
    for await (const read of pass()) {
      let chunk = read();
      if (survey.isNeeded && !survey.isDone) {
        for await (const readOther of pass()) readOther();
        survey.isDone = true;
        chunk = read();
      }
      if (chunk.length > 0) yield chunk;
    }
  }

  return { columns: columns.headers, headerLine: header?.line ?? null, rows };
}
