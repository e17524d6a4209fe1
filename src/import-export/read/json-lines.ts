import { getFieldType } from '../../records/values/field-types.js';
import { jsonScalar } from '../../records/values/json.js';
import { reportMistake, type FileReadContext, type RowDraft } from './columns.js';
import { bindColumn, type BoundColumn, type MatchedColumn, type ColumnMatch } from './csv-columns.js';
import {
  describeDuplicateHeader,
  getFilledField,
  removeCommas,
  isLabelTarget,
  type ColumnTarget,
} from './headers.js';
import type { JsonRecord } from './json-array.js';
import { isJsonNull, maxKeys, type JsonObject, type JsonRecords } from './json-records.js';
import { listNamedMarkers } from './null-markers.js';
import { maxProblemsPerLine, CellMistake } from './row-file.js';

/*
 * Reads the rows of a JSON file. The keys take the place of CSV headers, and are matched with fields as they appear. Values are
 * converted to text and parsed like CSV cells.
 */

const noSingleValue = new CellMistake('must be a single value, not an object or a list');

/** Turns the objects of one file into rows of validated values. */
export class JsonRowReader {
  readonly #json: JsonRecords;
  readonly #nullMarkers: readonly string[];
  readonly #context: FileReadContext;
  readonly #matchesByKey: ReadonlyMap<string, MatchedColumn>;
  readonly #bindingsByKey = new Map<string, BoundColumn | null>();
  /** Lets all spellings of a field, such as `firstName` and `first_name`, share one binding. */
  readonly #bindingsByTarget = new Map<ColumnTarget | undefined, BoundColumn | null>();

  constructor(json: JsonRecords, context: FileReadContext, { columns }: ColumnMatch) {
    this.#json = json;
    this.#nullMarkers = listNamedMarkers(context.options);
    this.#context = context;
    this.#matchesByKey = new Map(columns.map((column) => [column.name, column]));
  }

  /** Returns the row with its problems. @throws UnreadableFileError if the file has another format, or is a failed export */
  readRow(record: JsonRecord): RowDraft {
    const row: RowDraft = { line: record.line, values: [], problems: [] };
    const object = this.#json.parse(record);
    if (object instanceof CellMistake) reportMistake(row, null, record.json, object);
    else this.#readObjectInto(row, object);
    return row;
  }

  matchKey(name: string): Omit<MatchedColumn, 'index'> {
    const match = this.#matchesByKey.get(name.trim());
    return match ?? { name, target: this.#context.headers.find(name), isMapped: false, isIgnored: false };
  }

  #readObjectInto(row: RowDraft, { values: object, unrounded: unroundedObject }: JsonObject): void {
    const keys = Object.keys(object);

    for (const key of keys) {
      if (row.problems.length >= maxProblemsPerLine) return;

      const binding = this.#findOrCreateBinding(key);
      if (binding === null) {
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
      if (binding.target === 'skipped') continue;

      const value = object[key];
      if (isJsonNull(value, this.#nullMarkers)) binding.read(row, null);
      else if (typeof value === 'string' && !storesJson(binding)) binding.read(row, value);
      else if (typeof value === 'object' && !storesJson(binding))
        reportMistake(row, key, JSON.stringify(value), noSingleValue);
      else binding.readNumber(row, JSON.stringify(unroundedObject[key]));
    }
  }

  #reportUnknownKey({ line, problems }: RowDraft, key: string): void {
    const nameToIgnore = removeCommas(key);
    const suggestion = { nameToIgnore, allNamesToIgnore: [nameToIgnore] };
    problems.push(this.#context.headers.describeUnknownHeader(key, line, suggestion));
  }

  /** Returns null if the key names no field, and is not ignored. */
  #findOrCreateBinding(key: string): BoundColumn | null {
    const knownBinding = this.#bindingsByKey.get(key);
    if (knownBinding !== undefined) return knownBinding;

    const match = this.matchKey(key);
    const binding = this.#bindingsByTarget.get(match.target) ?? bindColumn(match, this.#context);
    if (match.target !== 'skipped') this.#bindingsByTarget.set(match.target, binding);
    if (this.#bindingsByKey.size < maxKeys) this.#bindingsByKey.set(key, binding);
    return binding;
  }
}

const storesJson = ({ target }: BoundColumn): boolean =>
  typeof target === 'object' && !isLabelTarget(target) && getFieldType(target).scalar === jsonScalar;

/** True if the row has a value for the field already. A part of the primary key may be given twice: in `id`, and by its own name. */
function isDuplicateField(row: RowDraft, { target }: BoundColumn): boolean {
  const field = getFilledField(target);
  if (field === null || field.isKey) return false;
  const hasLabel = row.labels?.some((label) => label.target.reference === field) ?? false;
  return hasLabel || row.values[field.index] !== undefined;
}

const fillsSameField = (a: BoundColumn | null, b: BoundColumn): boolean =>
  a !== null && getFilledField(a.target) === getFilledField(b.target);
