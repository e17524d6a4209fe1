import type { Id } from '../../records/model/ids.js';
import { idOf, Row } from '../../records/model/row.js';
import {
  canBeGenerated,
  changeableFieldsOf,
  inputFieldsOf,
  isRequired,
  uniqueKeysOf,
  type Fields,
  type Space,
  type SpaceField,
} from '../../records/model/space.js';
import { keyMakerOf } from '../../records/model/values.js';
import type { FieldValues, Step } from '../../records/query/write.js';
import type { StoredValue } from '../../records/values/stored-value.js';
import type { FileRow, Problem, RowFile } from '../read/row-file.js';
import type { Transfer } from '../file-job.js';
import { KeyIndex } from './key-index.js';
import type { KeyParts } from './stored-rows.js';

/** What each row of a file becomes. It depends on no stored row, so a resumed import has the same batches. */
export class Plan {
  readonly space: Space;
  readonly file: RowFile;
  /** Null if all rows are added. */
  readonly by: Fields | null;
  /** Filled by the check. */
  readonly ids: KeyIndex;
  /** Those of all unique keys, `ids` first. One has `by` itself as its key. */
  readonly indexes: readonly KeyIndex[];
  /** The fields that a new row must have. */
  readonly required: readonly SpaceField[];
  /** The fields that can refer to other rows of the file. */
  readonly links: readonly SpaceField[];
  readonly #changeable: readonly SpaceField[];
  /** What a new row has in a field without a value. */
  readonly #fallbacks: readonly StoredValue[];

  constructor({ space, context }: Transfer, file: RowFile, by: Fields | null) {
    [this.space, this.file, this.by] = [space, file, by];
    const presets = space.fields.map((field) => context.store.presetOf(field));
    const lacksPreset = (field: SpaceField) =>
      field.preset !== null && presets[field.index] === null && !field.isNullable;
    this.required = inputFieldsOf(space).filter(
      (field) => isRequired(space, field) || (lacksPreset(field) && !canBeGenerated(space, field)),
    );
    this.ids = new KeyIndex(space.key);
    const keys = [space.key, by ?? space.key, ...uniqueKeysOf(space)];
    const others = keys.filter((key, at) => at > 0 && keys.findIndex((each) => isSameKey(each, key)) === at);
    this.indexes = [this.ids, ...others.map((key) => new KeyIndex(key))];
    this.links = space.fields.filter(({ references }) => references === (space.renamedTo ?? space.name));
    this.#changeable = changeableFieldsOf(space).filter((field) => !by?.includes(field));
    this.#fallbacks = space.fields.map((field) => presets[field.index] ?? field.default);
  }

  /** The value that a new row gets. */
  valueOf({ values }: FileRow, field: SpaceField): StoredValue {
    return values[field.index] ?? this.fallbackFor(field);
  }

  /** The preset or the default. */
  fallbackFor({ index }: SpaceField): StoredValue {
    return this.#fallbacks[index] ?? null;
  }

  partsOf(row: FileRow, key: Fields): KeyParts {
    const parts = key.map((field) => this.valueOf(row, field));
    return parts.includes(null) ? null : parts;
  }

  /** The same, but null if a stored row would keep a value that the file does not tell. */
  knownPartsOf(row: FileRow, key: Fields): KeyParts {
    const isKept = (field: SpaceField) => row.values[field.index] == null && this.canChange(field);
    return !this.isNew(row) && key.some(isKept) ? null : this.partsOf(row, key);
  }

  hasId(row: FileRow): boolean {
    return this.space.key.every((field) => this.valueOf(row, field) !== null);
  }

  /** True if the row is added whatever is stored. An upsert by id adds the rows without one. */
  isNew(row: FileRow): boolean {
    return this.by === null || (this.by === this.space.key && !this.hasId(row));
  }

  /** True if each import of the row adds another one. */
  canDouble(row: FileRow): boolean {
    return this.isNew(row) && !this.hasId(row);
  }

  /** The required fields that the file lacks or hides in this row. With any, an upsert can only update. */
  omittedIn({ values }: FileRow): readonly SpaceField[] {
    return this.required.filter(({ index }) => values[index] === undefined);
  }

  /** The references that are set after all rows were written: to later rows, and with shards also to earlier ones of the same batch. */
  deferredIn(row: FileRow): readonly SpaceField[] {
    if (this.links.length === 0 || !this.hasId(row)) return [];
    return this.links.filter((field) => {
      const value = row.values[field.index] ?? null;
      const line = (value !== null && this.ids.lineOf([value])) || row.line;
      return line > row.line || (line < row.line && this.space.shardingKey !== null && this.canChange(field));
    });
  }

  canChange(field: SpaceField): boolean {
    return this.#changeable.includes(field);
  }

  /** The step of a row without its deferred references. A required one refers to the row itself meanwhile. */
  stepOf(row: FileRow): Step<'add' | 'upsert'> {
    const [{ space, by }, path] = [this, String(row.line)];
    const values = space.fields.map(({ index }) => row.values[index] ?? null);
    for (const field of this.deferredIn(row))
      values[field.index] = field.isNullable ? null : this.valueOf(row, space.key[0]);
    if (by === null || this.isNew(row)) return { kind: 'add', space, path, values };
    return { kind: 'upsert', space, path, values, by, changes: this.changesOf(row) };
  }

  /** A stored row keeps what the file lacks or hides. An empty cell removes a value if the field is nullable. */
  changesOf(row: FileRow, fields = this.#immediateIn(row)): FieldValues {
    const changes: Record<string, StoredValue> = {};
    for (const { name, index, isNullable } of fields) {
      const value = row.values[index];
      if (value !== undefined && (value !== null || isNullable)) changes[name] = value;
    }
    return changes;
  }

  #immediateIn(row: FileRow): readonly SpaceField[] {
    const deferred = this.deferredIn(row);
    return deferred.length === 0
      ? this.#changeable
      : this.#changeable.filter((each) => !deferred.includes(each));
  }

  /** The step that the first pass sends for a row. `stored` is its stored row, if it has one. */
  stepAgainst(row: FileRow, stored: Row | null): Step {
    if (stored === null || this.omittedIn(row).length === 0) return this.stepOf(row);
    return this.updateOf(row, idOf(this.space, stored), this.changesOf(row));
  }

  updateOf({ line }: FileRow, id: Id, changes: FieldValues): Step<'update'> {
    return { kind: 'update', space: this.space, path: String(line), id, changes, expected: {} };
  }

  columnOf(field: SpaceField): string {
    return this.file.columns.get(field) ?? field.graphqlName;
  }

  /** `reason` completes a sentence that begins with the values of the fields. */
  problemOf(row: FileRow, fields: readonly SpaceField[], reason: string): Problem {
    const given = fields.filter(({ index }) => row.values[index] != null);
    const [field] = [...given, ...fields];
    const values = given.map(({ index }) => quote(row.values[index])).join(' with ');
    const subject = values || (field === undefined ? 'This row' : 'A value');
    return { line: row.line, column: field ? this.columnOf(field) : null, message: `${subject} ${reason}` };
  }

  /** The fields of the id that a row gives, although it is found by another key. */
  idFieldsIn({ values }: FileRow): readonly SpaceField[] {
    return this.space.key.filter(
      (field) => values[field.index] != null && this.by?.includes(field) === false,
    );
  }

  /** A stored row keeps its id. With another one, the file can mean another row. */
  contradictionOf(row: FileRow, stored: Row): Problem | null {
    for (const field of this.idFieldsIn(row)) {
      const [given, kept] = [this.valueOf(row, field), Row.idPart(stored, field)];
      if (given === kept) continue;
      const keyOf = keyMakerOf([{ ...field, index: 0 }]);
      if (keyOf([given]) === keyOf([kept])) continue;
      const by = this.by?.map((each) => this.columnOf(each)).join(' and ');
      const reason = `contradicts the stored row with this ${by}, which has ${quote(kept)}`;
      return this.problemOf(row, [field], `${reason}: correct it, or leave the column out`);
    }
    return null;
  }

  /** For a row that can only update, and has no stored row. */
  notFound(row: FileRow): Problem {
    const names = this.omittedIn(row).map((field) => this.columnOf(field));
    const advice = names.length > 0 ? `, and a new row needs ${names.join(', ')}` : '';
    return this.problemOf(row, this.by ?? this.space.key, `matches no stored row${advice}`);
  }
}

const isSameKey = (a: Fields, b: Fields): boolean =>
  a.length === b.length && a.every((field) => b.includes(field));

const maxQuoted = 40;

const quote = (value: unknown): string =>
  JSON.stringify(
    typeof value === 'string' && value.length > maxQuoted ? `${value.slice(0, maxQuoted)}…` : value,
  );
