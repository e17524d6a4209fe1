import { isObject } from '../../base/json.js';
import { getFieldType } from '../../records/values/field-types.js';
import { jsonScalar } from '../../records/values/json.js';
import { skipTarget, type MappedColumn } from './column-mapping.js';
import {
  ignoreCell,
  reportMistake,
  type ColumnReader,
  type FileReadContext,
  type RowDraft,
} from './columns.js';
import {
  describeDuplicateHeader,
  getFilledField,
  normalizeHeader,
  removeCommas,
  type ColumnTarget,
} from './headers.js';
import { findIgnoredColumns, isPositionName } from './ignored-columns.js';
import type { JsonRecord } from './json-array.js';
import { isJsonNull, maxKeys, type JsonObject, type JsonRecords } from './json-records.js';
import { listNamedMarkers } from './null-markers.js';
import { maxProblemsPerLine, CellMistake, createUnreadableError } from './row-file.js';

/*
 * Reads the rows of a JSON file. The keys take the place of CSV headers, and are matched with fields as they appear. Values are
 * converted to text and parsed like CSV cells, except the values of fields that store JSON.
 */

/** The field that a key fills, and the functions that put its values into a row. */
interface KeyBinding {
  readonly target: ColumnTarget;
  readonly read: ColumnReader;
  /** Reads a JSON number, which always has a decimal point. The option `decimal` applies only to numbers that are written as strings. */
  readonly readNumber: ColumnReader;
  readonly isJsonField: boolean;
}

const skippedKey: KeyBinding = {
  target: 'skipped',
  read: ignoreCell,
  readNumber: ignoreCell,
  isJsonField: false,
};

/** Resolves to the reader of the file's rows. Rejects with UnreadableFileError. */
export async function createJsonRowReader(
  json: JsonRecords,
  context: FileReadContext,
): Promise<JsonRowReader> {
  return new JsonRowReader(json, context, await findIgnoredKeys(json, context));
}

/** @throws UnreadableFileError if the option `columns` has a position, or a target that does not exist */
export function assertMappingFitsJson({ headers, mapping }: FileReadContext): void {
  for (const { source, target } of mapping.columns) {
    const question = headers.askForColumns();
    if (isPositionName(source))
      throw createUnreadableError(
        null,
        'The keys of JSON have no positions: use --columns KEY=FIELD',
        question,
      );
    if (target !== skipTarget && headers.findMappedTarget(target) === undefined)
      throw createUnreadableError(null, headers.describeUnknownTarget(target), question);
  }
}

/**
 * Finds the keys that the option `ignore` means. Each name in the option selects its closest match among all keys, so this
 * reads the whole file.
 */
async function findIgnoredKeys(
  json: JsonRecords,
  { headers, columns, options }: FileReadContext,
): Promise<ReadonlySet<string>> {
  const { ignore = [] } = options;
  if (ignore.length === 0) return new Set();

  const keys = await collectKeys(json);
  const { indexes, warnings } = findIgnoredColumns(ignore, { names: keys, headerLine: null }, headers);
  for (const warning of warnings) columns.warnings.add(warning);
  return new Set(keys.filter((_, index) => indexes.has(index)));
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

/** Turns the objects of one file into rows of validated values. */
export class JsonRowReader {
  readonly #json: JsonRecords;
  readonly #nullMarkers: readonly string[];
  readonly #context: FileReadContext;
  readonly #ignoredKeys: ReadonlySet<string>;
  readonly #bindingsByKey = new Map<string, KeyBinding>();
  /** Lets all spellings of a field, such as `firstName` and `first_name`, share one binding. */
  readonly #bindingsByTarget = new Map<ColumnTarget, KeyBinding>();

  constructor(json: JsonRecords, context: FileReadContext, ignoredKeys: ReadonlySet<string>) {
    this.#json = json;
    this.#nullMarkers = listNamedMarkers(context.options);
    this.#context = context;
    this.#ignoredKeys = ignoredKeys;
  }

  /** Returns the row with its problems. @throws UnreadableFileError if the file has another format, or is a failed export */
  readRow(record: JsonRecord): RowDraft {
    const row: RowDraft = { line: record.line, values: [], problems: [] };
    const object = this.#json.parse(record);
    if (object instanceof CellMistake) reportMistake(row, null, record.json, object);
    else this.#readObjectInto(row, object);
    return row;
  }

  /** Returns undefined if the key names no field, and is neither mapped nor ignored. */
  findTarget(key: string): ColumnTarget | undefined {
    if (this.#isLeftOut(key)) return 'skipped';
    const { headers } = this.#context;
    const mapped = this.#findMappedColumn(key);
    return mapped === undefined ? headers.find(key) : headers.findMappedTarget(mapped.target);
  }

  #isLeftOut(key: string): boolean {
    return this.#ignoredKeys.has(key.trim()) || this.#findMappedColumn(key)?.target === skipTarget;
  }

  #findMappedColumn(key: string): MappedColumn | undefined {
    const { columns } = this.#context.mapping;
    const normalizedKey = normalizeHeader(key);
    const isSimilar = ({ source }: MappedColumn) =>
      normalizedKey !== '' && normalizeHeader(source) === normalizedKey;
    return columns.findLast(({ source }) => source === key.trim()) ?? columns.findLast(isSimilar);
  }

  #readObjectInto(row: RowDraft, { values: object, unrounded: unroundedObject }: JsonObject): void {
    const keys = Object.keys(object);

    for (const key of keys) {
      if (row.problems.length >= maxProblemsPerLine) return;

      const binding = this.#findOrCreateBinding(key);
      if (binding === undefined) {
        this.#reportUnknownKey(row, key);
        continue;
      }
      if (isDuplicateField(row, binding)) {
        const earlierKey = keys.find((otherKey) =>
          fillsSameField(this.#findOrCreateBinding(otherKey), binding),
        );
        row.problems.push(describeDuplicateHeader(key, earlierKey ?? key, row.line));
        continue;
      }
      if (binding === skippedKey) continue;

      const value = object[key];
      if (isJsonNull(value, this.#nullMarkers)) {
        binding.read(row, null);
      } else if (binding.isJsonField) {
        binding.read(row, toCellText(value), value);
      } else if (typeof value === 'number') {
        binding.readNumber(row, String(unroundedObject[key]));
      } else if (typeof value === 'object') {
        reportMistake(
          row,
          key,
          toCellText(value),
          new CellMistake('must be a single value, not an object or a list'),
        );
      } else {
        binding.read(row, toCellText(value));
      }
    }
  }

  #reportUnknownKey({ line, problems }: RowDraft, key: string): void {
    const nameToIgnore = removeCommas(key);
    const suggestion = { nameToIgnore, allNamesToIgnore: [nameToIgnore] };
    problems.push(this.#context.headers.describeUnknownHeader(key, line, suggestion));
  }

  /** Returns undefined if the key names no field, and is not ignored. */
  #findOrCreateBinding(key: string): KeyBinding | undefined {
    const knownBinding = this.#bindingsByKey.get(key);
    if (knownBinding !== undefined) return knownBinding;

    const binding = this.#bindNewKey(key);
    if (binding !== undefined && this.#bindingsByKey.size < maxKeys) this.#bindingsByKey.set(key, binding);
    return binding;
  }

  #bindNewKey(key: string): KeyBinding | undefined {
    if (this.#isLeftOut(key)) return skippedKey;

    const { columns } = this.#context;
    const target = this.findTarget(key);
    if (target === undefined) return undefined;
    if (target === 'skipped') {
      // The import cannot set this field. Adding the column warns the user of that.
      columns.add(key, target);
      return skippedKey;
    }

    const isMapped = this.#findMappedColumn(key) !== undefined;
    const field = getFilledField(target);
    const binding = this.#bindingsByTarget.get(target) ?? {
      target,
      read: columns.add(key, target, { isMapped }),
      readNumber: columns.add(key, target, { isMapped, decimal: 'point' }),
      isJsonField: field === target && getFieldType(field).scalar === jsonScalar,
    };
    this.#bindingsByTarget.set(target, binding);
    return binding;
  }
}

/** True if the row has a value for the field already. A part of the primary key may be given twice: in `id`, and by its own name. */
function isDuplicateField(row: RowDraft, { target }: KeyBinding): boolean {
  const field = getFilledField(target);
  if (field === null || field.isKey) return false;
  const hasLabel = row.labels?.some((label) => label.target.reference === field) ?? false;
  return hasLabel || row.values[field.index] !== undefined;
}

const fillsSameField = (a: KeyBinding | undefined, b: KeyBinding): boolean =>
  a !== undefined && getFilledField(a.target) === getFilledField(b.target);

/** Converts a primitive value to a string. A list or an object, which can be too deep to print, gets a placeholder for messages. */
function toCellText(value: unknown): string {
  if (Array.isArray(value)) return '[…]';
  return isObject(value) ? '{…}' : String(value);
}
