import { isObject } from '../../base/json.js';
import { getFieldType } from '../../records/values/field-types.js';
import { jsonScalar } from '../../records/values/json.js';
import { skipTarget } from './column-mapping.js';
import {
  ignoreCell,
  reportMistake,
  type ColumnReader,
  type FileReadContext,
  type RowDraft,
} from './columns.js';
import { describeDuplicateHeader, getFilledField, removeCommas, type ColumnTarget } from './headers.js';
import type { JsonRecord } from './json-array.js';
import type { KeyMatch } from './json-keys.js';
import { isJsonNull, maxKeys, type JsonObject, type JsonRecords } from './json-records.js';
import { listNamedMarkers } from './null-markers.js';
import { maxProblemsPerLine, CellMistake } from './row-file.js';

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

/** Turns the objects of one file into rows of validated values. */
export class JsonRowReader {
  readonly #json: JsonRecords;
  readonly #nullMarkers: readonly string[];
  readonly #context: FileReadContext;
  readonly #keys: KeyMatch;
  readonly #bindingsByKey = new Map<string, KeyBinding>();
  /** Lets all spellings of a field, such as `firstName` and `first_name`, share one binding. */
  readonly #bindingsByTarget = new Map<ColumnTarget, KeyBinding>();

  constructor(json: JsonRecords, context: FileReadContext, keys: KeyMatch) {
    this.#json = json;
    this.#nullMarkers = listNamedMarkers(context.options);
    this.#context = context;
    this.#keys = keys;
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
    const targetName = this.#keys.targetNames.get(key.trim());
    return targetName === undefined ? headers.find(key) : headers.findMappedTarget(targetName);
  }

  #isLeftOut(key: string): boolean {
    const { ignoredKeys, targetNames } = this.#keys;
    return ignoredKeys.has(key.trim()) || targetNames.get(key.trim()) === skipTarget;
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

    const isMapped = this.#keys.targetNames.has(key.trim());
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
