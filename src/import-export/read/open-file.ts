import { inputFieldsOf, type Space } from '../../records/model/space.js';
import { offsetsOf } from '../../records/values/periods.js';
import type { Format } from '../file-job.js';
import { Columns } from './columns.js';
import type { Doubts } from './convention.js';
import { findHeader } from './csv-header.js';
import { csvPass } from './csv.js';
import { openText } from './encoding.js';
import { Headers } from './headers.js';
import { jsonLinesPass } from './json-lines.js';
import type { FileRow, ReadOptions, RowFile, Source } from './row-file.js';

interface OpenOptions extends ReadOptions {
  readonly format: Format;
  /** True to read the fields with `on_update`, which no client can set. */
  readonly readsUpdateTimes?: boolean;
}

/** Finds the encoding, the delimiter and the header of a file. Rejects with UnreadableFileError. */
export async function openFile(space: Space, source: Source, options: OpenOptions): Promise<RowFile> {
  const text = await openText(source, options.encoding);
  const updateTimes = space.fields.filter(({ isUpdateTime }) => isUpdateTime && options.readsUpdateTimes);
  const headers = new Headers(space, [...inputFieldsOf(space), ...updateTimes]);
  const header = options.format === 'csv' ? await findHeader(text, headers, options) : null;
  const zone = options.timezone === undefined ? null : await offsetsOf(options.timezone);
  // An export has the mark and commas. So has a file of Excel, but only where numbers have points.
  const hasPoints = header === null || (text.hasUtf8Mark && header.delimiter === ',');
  const doubts: Doubts = { count: 0, unsettled: new Set() };
  const columns = new Columns(space, { ...options, zone, hasPoints, doubts });
  if (text.warning !== undefined) columns.warnings.add(text.warning);
  const scope = { headers, columns, options };
  const pass = await (header === null ? jsonLinesPass(text, scope) : csvPass(text, header, scope));

  let hasSeenAll = false;

  /** Reads ahead, with a pass of its own, until other cells have settled the ambiguous ones. */
  async function settle(): Promise<void> {
    for await (const read of pass()) {
      if (doubts.unsettled.size === 0) return;
      read();
    }
    hasSeenAll = true;
  }

  async function* rows(): AsyncGenerator<readonly FileRow[]> {
    for await (const read of pass()) {
      const { count } = doubts;
      let chunk = read();
      if (doubts.count > count && !hasSeenAll) {
        await settle();
        chunk = read();
      }
      if (chunk.length > 0) yield chunk;
    }
  }

  return { columns: columns.headers, headerLine: header?.line ?? null, warnings: columns.warnings, rows };
}
