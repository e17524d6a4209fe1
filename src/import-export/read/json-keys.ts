import type { FileReadContext } from './columns.js';
import { matchNames, type ColumnMatch } from './csv-columns.js';
import { isPositionName } from './column-mapping.js';
import type { JsonRecords } from './json-records.js';
import { openJsonTable } from './table.js';

/** Reads the whole file if the field of a key can depend on the other keys. Otherwise the match is empty. Rejects with UnreadableFileError. */
export async function matchKeys(json: JsonRecords, context: FileReadContext): Promise<ColumnMatch> {
  const { headers, mapping, options } = context;
  if (mapping.columns.some(({ source }) => isPositionName(source))) {
    const message = 'The keys of JSON have no positions: use --columns KEY=FIELD';
    return {
      columns: [],
      problems: [{ line: null, column: null, message, question: headers.askForColumns() }],
    };
  }

  const namesKeys = Boolean(options.ignore?.length) || mapping.columns.length > 0;
  const hasNumberedFields = headers.listTargetNames().some((name) => /\d/.test(name));
  const names = namesKeys || hasNumberedFields ? await collectKeys(json) : [];
  // A file without objects fits any mapping.
  return names.length === 0
    ? { columns: [], problems: [] }
    : matchNames({ names, headerLine: null }, context);
}

/** Resolves to the trimmed keys of all lines. Skips invalid lines, which are reported when the rows are read. */
async function collectKeys(json: JsonRecords): Promise<readonly string[]> {
  const table = openJsonTable(json, {}, new Set());
  for await (const _ of table.records()) {
    // Reading adds the keys to the headers.
  }
  return table.headers ?? [];
}
