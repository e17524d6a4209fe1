import { listKeysWithoutRange, matchesCondition } from '../../records/model/conditional-keys.js';
import { createRangeIndexes, type RangeIndex } from '../../records/model/range-index.js';
import { findOwnConstraint } from '../../records/model/constraints.js';
import type { Id } from '../../records/model/ids.js';
import { fillInitialValues, getConstantDefault } from '../../records/model/initial-values.js';
import { readRowId, Row } from '../../records/model/row.js';
import {
  canBeGenerated,
  listChangeableFields,
  listInputFields,
  isRequired,
  listSpaceUniqueKeys,
  type ConditionalKey,
  type NonEmptyFields,
  type Space,
  type SpaceField,
} from '../../records/model/space.js';
import type { FieldValues, WriteStep } from '../../records/query/write.js';
import type { StoredValue } from '../../records/values/stored-value.js';
import type { FileJob } from '../file-job.js';
import type { FileRow, FileProblem, RowFile } from '../read/row-file.js';
import { KeyIndex } from './key-index.js';
import { RowOrder } from './row-order.js';
import type { Siblings } from './siblings.js';
import { createKeyNormalizer, type KeyParts } from './stored-rows.js';

interface PlanOptions {
  readonly upsertKey: NonEmptyFields | null;
  /** Undefined unless the file is imported with its folder. */
  readonly siblings: Siblings | undefined;
}

/**
 * Turns each row of an imported file into a "step" for the database: an add, an upsert or an update. The plan keeps no state about
 * stored rows, so a resumed import has the same batches.
 *
 * In `row.values`, null is an empty cell, and undefined is a value that the file does not give. A new row then gets the field's
 * "fallback": its preset, or else its default. The default of a nullable field does not replace an empty cell.
 */
export class ImportPlan {
  readonly space: Space;
  readonly file: RowFile;
  /** The unique key by which an upsert finds stored rows. Null if all rows are added. */
  readonly upsertKey: NonEmptyFields | null;
  readonly isUpsertById: boolean;
  /** The key by which a written row is found. */
  readonly lookupKey: NonEmptyFields;
  /** The line of each id in the file. It is filled while the file is checked. */
  readonly idIndex: KeyIndex;
  /** An index for each unique key, beginning with `idIndex`. The check of the file fills them to find duplicates. */
  readonly uniqueIndexes: readonly KeyIndex[];
  /** An index for each unique key with a condition. Each index has only the rows that match that condition. */
  readonly conditionalIndexes: ReadonlyMap<ConditionalKey, KeyIndex>;
  /** An index of line numbers for each key with `without_overlaps`. */
  readonly rangeIndexes: readonly RangeIndex<number>[];
  /** The fields that the file must give for a new row. */
  readonly requiredFields: readonly SpaceField[];
  /** The fields that refer to rows of the same space, and so possibly to other rows of the file. */
  readonly selfReferences: readonly SpaceField[];
  readonly order: RowOrder;
  readonly siblings: Siblings;
  readonly isInFolder: boolean;
  /** The references that can be set after all rows are written. */
  readonly #deferrableFields: readonly SpaceField[];
  readonly #changeableFields: readonly SpaceField[];
  /** The fallback of each field, by `field.index`. */
  readonly #fallbacks: readonly StoredValue[];

  constructor({ space, context }: FileJob, file: RowFile, { upsertKey, siblings }: PlanOptions) {
    this.space = space;
    this.file = file;
    this.upsertKey = upsertKey;
    this.lookupKey = upsertKey ?? space.key;
    this.isUpsertById = upsertKey === space.key;

    const presets = space.fields.map((field) => context.store.presetOf(field));
    this.requiredFields = listRequiredFields(space, presets);
    this.#fallbacks = space.fields.map((field) => presets[field.index] ?? getConstantDefault(field));

    this.order = new RowOrder({ isSharded: space.shardingKey !== null });
    this.idIndex = new KeyIndex(space.key);
    const secondaryIndexes = listSecondaryKeys(space, upsertKey).map((key) => new KeyIndex(key));
    this.uniqueIndexes = [this.idIndex, ...secondaryIndexes];
    this.conditionalIndexes = new Map(
      listKeysWithoutRange(space).map((key) => [key, new KeyIndex(key.fields)]),
    );
    this.rangeIndexes = createRangeIndexes(space);

    // The import can use the former name of a renamed space, but references have the current name.
    const currentSpaceName = space.renamedTo ?? space.name;
    this.selfReferences = space.fields.filter(({ references }) => references === currentSpaceName);
    this.#changeableFields = listChangeableFields(space).filter((field) => !upsertKey?.includes(field));

    this.siblings = siblings ?? new Map();
    this.isInFolder = siblings !== undefined;
    const referencesToLaterFiles = this.#changeableFields.filter(
      (field) => field.isNullable && this.siblings.get(field)?.isLater,
    );
    this.#deferrableFields = [...this.selfReferences, ...referencesToLaterFiles];
  }

  /** Returns the value that the field gets if the row is added. Null if there is neither a value nor a fallback. */
  getValueOrFallback({ values }: FileRow, field: SpaceField): StoredValue {
    const value = values[field.index];
    if (value === null && field.initial !== null) return null;
    return value ?? this.getFallback(field);
  }

  /** Returns the preset or the default of a field, or null if it has neither. */
  getFallback({ index }: SpaceField): StoredValue {
    return this.#fallbacks[index] ?? null;
  }

  /** Returns the value or fallback for each field of a key. Returns null if any is missing. */
  getKeyParts(row: FileRow, key: NonEmptyFields): KeyParts {
    const parts = key.map((field) => this.getValueOrFallback(row, field));
    return parts.includes(null) ? null : parts;
  }

  /**
   * Like `getKeyParts`, but also returns null if the key is uncertain. That is the case if the row has no value for a field of the key,
   * and may update a stored row: the field could then keep its stored value, which the plan does not know, instead of the fallback.
   */
  getCertainKeyParts(row: FileRow, key: NonEmptyFields): KeyParts {
    const canKeepStoredValue = (field: SpaceField) =>
      row.values[field.index] == null && this.canChange(field);
    if (!this.isAlwaysAdded(row) && key.some(canKeepStoredValue)) return null;
    return this.getKeyParts(row, key);
  }

  /** True if the row matches the condition of a key once it is imported. False if that depends on a value which the plan lacks. */
  certainlyMatches(row: FileRow, key: ConditionalKey): boolean {
    const isUnknown = (field: SpaceField): boolean => {
      if (row.pendingReferences?.includes(field)) return true;
      if (row.values[field.index] === undefined && !this.isAlwaysAdded(row)) return true;
      // The leader sets these values.
      return this.getValueOrFallback(row, field) === null && (field.defaultsToNow || field.isKey);
    };
    // An invalid cell has no value, which is not the same as null.
    if (row.problems.length > 0 || key.comparedFields.some(isUnknown)) return false;
    return matchesCondition(key, this.listValuesOrFallbacks(row));
  }

  listValuesOrFallbacks(row: FileRow): readonly StoredValue[] {
    return this.space.fields.map((field) => this.getValueOrFallback(row, field));
  }

  hasId(row: FileRow): boolean {
    return this.space.key.every((field) => this.getValueOrFallback(row, field) !== null);
  }

  /** True if the row is added without a search for a stored row. An upsert by id does that with rows that have no id. */
  isAlwaysAdded(row: FileRow): boolean {
    return this.upsertKey === null || (this.isUpsertById && !this.hasId(row));
  }

  /** True if each import of the row adds another copy, with a generated id. */
  canBeAddedTwice(row: FileRow): boolean {
    return this.isAlwaysAdded(row) && !this.hasId(row);
  }

  /** True if the file does not give all required fields of the row. Such a row can update a stored row, but cannot be added. */
  omitsRequiredField({ values }: FileRow): boolean {
    return this.requiredFields.some(({ index }) => values[index] === undefined);
  }

  /** True if an update by this import can change the field. The id, the sharding key and the upsert key never change. */
  canChange(field: SpaceField): boolean {
    return this.#changeableFields.includes(field);
  }

  /** Returns the "deferred" references: they are set only after all rows are written, because the referenced row may not exist earlier. */
  listDeferredReferences(row: FileRow): readonly SpaceField[] {
    const fields = this.#listDeferredIds(row);
    return row.pendingReferences === undefined ? fields : [...fields, ...row.pendingReferences];
  }

  #listDeferredIds(row: FileRow): readonly SpaceField[] {
    // A row without an id needs no deferral: it is written after all rows with an id, and can refer only to such rows.
    if (this.#deferrableFields.length === 0 || !this.hasId(row)) return [];
    return this.#deferrableFields.filter((field) => this.#isDeferred(row, field));
  }

  /** Returns the deferred references that a new row lacks at first. A pending reference has its value if its label is stored already. */
  listPlaceholders(row: FileRow): readonly SpaceField[] {
    const unresolvedFields = row.pendingReferences?.filter(({ index }) => row.values[index] === undefined);
    return [...this.#listDeferredIds(row), ...(unresolvedFields ?? [])];
  }

  /** Returns the values that find the row once it is written. The generated id of a row with pending references is known from its label. */
  getLookup(row: FileRow): KeyParts {
    const canUseStoredId = this.lookupKey === this.space.key && row.storedId !== undefined;
    return this.getKeyParts(row, this.lookupKey) ?? (canUseStoredId ? [row.storedId] : null);
  }

  /** True if the import itself writes the referenced row before it sets this reference. */
  writesReferencedRow(row: FileRow, reference: SpaceField): boolean {
    const referencedId = this.getValueOrFallback(row, reference);
    if (this.selfReferences.includes(reference)) return this.idIndex.findLine([referencedId]) !== null;

    const sibling = this.siblings.get(reference);
    if (sibling === undefined || !sibling.mayHaveId(referencedId)) return false;
    return !sibling.isLater || this.listDeferredReferences(row).includes(reference);
  }

  #isDeferred(row: FileRow, reference: SpaceField): boolean {
    const referencedId = row.values[reference.index] ?? null;
    if (referencedId === null) return false;

    const sibling = this.siblings.get(reference);
    if (sibling !== undefined) return sibling.mayHaveId(referencedId);

    const referencedLine = this.idIndex.findLine([referencedId]);
    if (referencedLine === null || referencedLine === row.line) return false;
    if (this.order.getRound(referencedLine) < this.order.getRound(row.line)) return false;
    return referencedLine > row.line || (this.order.isSharded && this.canChange(reference));
  }

  /** Builds the step that writes a row without its deferred references. */
  buildAddOrUpsert(row: FileRow): WriteStep<'add' | 'upsert'> {
    const { space, upsertKey } = this;
    // Errors of the database name a step by its path.
    const path = String(row.line);

    const values = space.fields.map(({ index }) => row.values[index] ?? null);
    const deferredFields = this.listDeferredReferences(row);
    const placeholders = this.listPlaceholders(row);
    for (const field of placeholders) {
      // A reference that cannot be null points to the row itself for now.
      values[field.index] = field.isNullable ? null : this.getValueOrFallback(row, space.key[0]);
    }

    const isOmitted = (field: SpaceField) =>
      row.values[field.index] === undefined && !placeholders.includes(field);
    const newRow = fillInitialValues(space, values, isOmitted);
    if (upsertKey === null || this.isAlwaysAdded(row)) return { kind: 'add', space, path, ...newRow };
    const step = {
      kind: 'upsert',
      space,
      path,
      ...newRow,
      by: upsertKey,
      changes: omitKeptFields(row, this.collectChanges(row)),
      addOnly: row.keptFields ?? [],
    } as const;
    const updateOnly = deferredFields.filter((field) => this.#isImmutable(field)).map(({ name }) => name);
    return updateOnly.length > 0 ? { ...step, updateOnly } : step;
  }

  buildUpdate(row: FileRow, id: Id, givenChanges: FieldValues): WriteStep<'update'> {
    const changes = omitKeptFields(row, givenChanges);
    return { kind: 'update', space: this.space, path: String(row.line), id, changes, expected: {} };
  }

  /** Builds an update if the row is too incomplete for an upsert, and otherwise an add or upsert. `stored` is null for a new row. */
  buildStep(row: FileRow, stored: Row | null): WriteStep {
    if (stored === null || !this.omitsRequiredField(row)) return this.buildAddOrUpsert(row);
    return this.buildUpdate(row, readRowId(this.space, stored), this.collectChanges(row));
  }

  /** Returns the values that an update sets. A field that the file does not give is left out. An empty cell clears only a nullable field. */
  collectChanges(row: FileRow, fields = this.#listUndeferredFields(row)): FieldValues {
    const changes: Record<string, StoredValue> = {};
    for (const { name, index, isNullable } of fields) {
      const value = row.values[index];
      if (value === undefined) continue;
      if (value !== null || isNullable) changes[name] = value;
    }
    return changes;
  }

  #isImmutable(field: SpaceField): boolean {
    return findOwnConstraint(this.space, field, 'immutable') !== undefined;
  }

  /**
   * An update does not defer an immutable reference. The last pass may set such a reference, so a stored row with another value must be
   * refused before that pass.
   */
  #listUndeferredFields(row: FileRow): readonly SpaceField[] {
    const deferredFields = this.listDeferredReferences(row).filter((field) => !this.#isImmutable(field));
    if (deferredFields.length === 0) return this.#changeableFields;
    return this.#changeableFields.filter((field) => !deferredFields.includes(field));
  }

  /** Returns the header of a field in the file, or its GraphQL name if the file lacks the field. */
  getColumnName(field: SpaceField): string {
    return this.file.columns.get(field) ?? field.graphqlName;
  }

  /** Creates a problem whose message is the values of the fields, and then `reason`. Without fields, it is about the whole row. */
  createProblem({ line, values }: FileRow, fields: readonly SpaceField[], reason: string): FileProblem {
    const filledFields = fields.filter(({ index }) => values[index] != null);
    const mainField = filledFields[0] ?? fields[0];
    if (mainField === undefined) return { line, column: null, message: `This row ${reason}` };

    const quotedValues = filledFields.map(({ index }) => quoteValue(values[index]));
    const subject = quotedValues.length > 0 ? quotedValues.join(' with ') : 'A value';
    return { line, column: this.getColumnName(mainField), message: `${subject} ${reason}` };
  }

  /**
   * Returns the id fields for which the row has a value, but which the upsert does not use to find the stored row. Their
   * values can be wrong.
   */
  listIdFieldsToVerify({ values }: FileRow): readonly SpaceField[] {
    const { space, upsertKey } = this;
    if (upsertKey === null) return [];
    return space.key.filter((field) => values[field.index] != null && !upsertKey.includes(field));
  }

  /** Returns a problem if the id in the file differs from the id of the stored row. Ids never change, so the file may mean another row. */
  findIdConflict(row: FileRow, stored: Row): FileProblem | null {
    for (const field of this.listIdFieldsToVerify(row)) {
      const givenPart = this.getValueOrFallback(row, field);
      const storedPart = Row.idPart(stored, field);
      if (givenPart === storedPart) continue;

      const normalize = createKeyNormalizer(field);
      if (normalize([givenPart]) === normalize([storedPart])) continue;

      const keyColumns = this.upsertKey?.map((keyField) => this.getColumnName(keyField)).join(' and ');
      const reason = `contradicts the stored row with this ${keyColumns}, which has ${quoteValue(storedPart)}`;
      return this.createProblem(row, [field], `${reason}: correct it, or leave the column out`);
    }
    return null;
  }

  /** Creates the problem for a row that can only update, but matches no stored row. */
  createNotFoundProblem(row: FileRow): FileProblem {
    const omittedFields = this.requiredFields.filter(({ index }) => row.values[index] === undefined);
    const names = omittedFields.map((field) => this.getColumnName(field));
    const advice = names.length > 0 ? `, and a new row needs ${names.join(', ')}` : '';
    return this.createProblem(row, this.lookupKey, `matches no stored row${advice}`);
  }
}

function omitKeptFields({ keptFields }: FileRow, changes: FieldValues): FieldValues {
  if (keptFields === undefined) return changes;
  const isKept = (name: string) => keptFields.some((field) => field.name === name);
  return Object.fromEntries(Object.entries(changes).filter(([name]) => !isKept(name)));
}

/** `presets` has the value from the caller's token for each field, or null. */
function listRequiredFields(space: Space, presets: readonly StoredValue[]): readonly SpaceField[] {
  return listInputFields(space).filter((field) => {
    if (isRequired(space, field)) return true;

    const tokenLacksPreset = field.preset !== null && presets[field.index] === null;
    return tokenLacksPreset && !field.isNullable && !canBeGenerated(space, field);
  });
}

/** Returns each unique key other than the primary key once, beginning with the upsert key. */
function listSecondaryKeys(space: Space, upsertKey: NonEmptyFields | null): readonly NonEmptyFields[] {
  const keys: NonEmptyFields[] = [];
  for (const key of [upsertKey, ...listSpaceUniqueKeys(space)]) {
    if (key === null || isSameKey(space.key, key)) continue;
    if (!keys.some((listedKey) => isSameKey(listedKey, key))) keys.push(key);
  }
  return keys;
}

const isSameKey = (a: NonEmptyFields, b: NonEmptyFields): boolean =>
  a.length === b.length && a.every((field) => b.includes(field));

const maxQuotedLength = 40;

function quoteValue(value: unknown): string {
  const isTooLong = typeof value === 'string' && value.length > maxQuotedLength;
  return JSON.stringify(isTooLong ? `${value.slice(0, maxQuotedLength)}…` : value);
}
