import type { FileReadContext } from './columns.js';
import { findMappedColumns } from './csv-columns.js';
import { findIgnoredColumns, isPositionName } from './ignored-columns.js';
import { maxKeys, type JsonRecords } from './json-records.js';
import { CellMistake, createUnreadableError, UnreadableFileError, type FileProblem } from './row-file.js';

/** What the options `ignore` and `columns` say about the trimmed keys of a JSON file. */
export interface KeyMatch {
  readonly ignoredKeys: ReadonlySet<string>;
  readonly targetNames: ReadonlyMap<string, string>;
  /** The mistakes in the option `columns`. */
  readonly problems: readonly FileProblem[];
}

/** Each name in an option selects its closest match among all keys, so this reads the whole file. Rejects with UnreadableFileError. */
export async function matchKeys(json: JsonRecords, context: FileReadContext): Promise<KeyMatch> {
  const { headers, columns, mapping, options } = context;
  const { ignore = [] } = options;
  const namesKeys = ignore.length > 0 || mapping.columns.length > 0;
  if (!namesKeys) return { ignoredKeys: new Set(), targetNames: new Map(), problems: [] };

  const keys = await collectKeys(json);
  const file = { names: keys, headerLine: null };
  const ignored = findIgnoredColumns(ignore, file, headers);
  for (const warning of ignored.warnings) columns.warnings.add(warning);

  const mapped = findMappedColumns(file, context);
  return {
    ignoredKeys: new Set(keys.filter((_, index) => ignored.indexes.has(index))),
    targetNames: new Map(Array.from(mapped.targetNames, ([index, name]) => [keys[index] ?? '', name])),
    // A file without objects fits any mapping.
    problems: keys.length === 0 ? [] : mapped.problems,
  };
}

/** @throws UnreadableFileError if the option `columns` has a position, or a key or a target that does not exist */
export function assertMappingFitsJson({ problems }: KeyMatch, { headers, mapping }: FileReadContext): void {
  if (mapping.columns.some(({ source }) => isPositionName(source))) {
    const message = 'The keys of JSON have no positions: use --columns KEY=FIELD';
    throw createUnreadableError(null, message, headers.askForColumns());
  }
  if (problems.length > 0) throw new UnreadableFileError(problems);
}

/** Resolves to the trimmed keys of all lines. Skips invalid lines, which are reported when the rows are read. */
async function collectKeys(json: JsonRecords): Promise<readonly string[]> {
  const keys = new Set<string>();
  for await (const records of json.read()) {
    for (const record of records) {
      const object = json.parse(record);
      if (object instanceof CellMistake) continue;
      for (const key in object.values) {
        if (keys.size < maxKeys) keys.add(key.trim());
      }
    }
  }
  return [...keys];
}
