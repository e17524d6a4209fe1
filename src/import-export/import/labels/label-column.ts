import { StoreError } from '../../../records/model/errors.js';
import { listChangeableFields } from '../../../records/model/space.js';
import type { StoredValue } from '../../../records/values/stored-value.js';
import type { FileJob } from '../../file-job.js';
import {
  quoteExcerpt,
  type FileProblem,
  type FileRow,
  type LabelTarget,
  type RowFile,
} from '../../read/row-file.js';
import { indexFileBy, type FileLookup } from '../file-lookup.js';
import { isSelfLabel } from './label-targets.js';
import { StoredLabels, type IdsByLabel, type LabelFallback } from './stored-labels.js';
import type { UnresolvedLines } from './unresolved-lines.js';

export interface LabelContext {
  readonly job: FileJob;
  readonly file: RowFile;
  readonly fallback: LabelFallback | undefined;
  readonly unresolvedLines: UnresolvedLines;
}

const findLabelValue = ({ labels }: FileRow, target: LabelTarget): StoredValue | undefined =>
  labels?.find((label) => label.target === target)?.value;

/**
 * Turns one column of labels into ids, chunk by chunk, in each pass over a file.
 *
 * A row of the file wins over a stored row with the same label. If that row of the file has no id, the reference is "pending": the
 * import sets it in its last pass, when the id has been generated. Only the file decides what is pending, so a resumed import has the
 * same batches.
 */
export class LabelColumn {
  readonly #target: LabelTarget;
  readonly #context: LabelContext;
  readonly #stored: StoredLabels;
  #fileLabels: Promise<FileLookup<StoredValue>> | undefined;
  /** The last line that any pass has reached, and the lines up to it whose labels were not found. */
  #lastSeenLine: number;
  readonly #unresolvedLines: Set<number>;

  constructor(target: LabelTarget, context: LabelContext) {
    this.#target = target;
    this.#context = context;
    this.#stored = new StoredLabels(context.job, target, context.fallback);
    this.#unresolvedLines = context.unresolvedLines.of(target.name);
    this.#lastSeenLine = context.unresolvedLines.isFinal ? Infinity : 0;
  }

  /** Resolves to the rows with an id or a problem for each label. Rejects like `Store.read`, or if a row is gone that an earlier pass has found. */
  async resolve(rows: readonly FileRow[]): Promise<readonly FileRow[]> {
    const target = this.#target;
    const findInFile = await this.#getFileLabels();

    const storedValues = new Set<StoredValue>();
    const pendingValues = new Set<StoredValue>();
    for (const row of rows) {
      const value = findLabelValue(row, target);
      if (value === undefined) continue;

      const idInFile = findInFile(value);
      if (idInFile === undefined) storedValues.add(value);
      if (idInFile !== null) continue;
      pendingValues.add(value);
      const ownValue = this.#getOwnValue(row);
      if (ownValue !== null) pendingValues.add(ownValue);
    }
    const storedIds = await this.#stored.find(storedValues);
    // The import itself adds these rows, so an earlier answer is of no use.
    const pendingIds = await this.#stored.findNow(pendingValues);

    const resolvedRows = rows.map((row) => {
      const value = findLabelValue(row, target);
      if (value === undefined) return row;

      const idInFile = findInFile(value);
      if (idInFile === null) return this.#withPendingReference(row, value, pendingIds);
      const id = idInFile ?? storedIds.get(value) ?? null;
      if (id === null) return this.#withUnknownLabel(row, value);
      if (!this.#unresolvedLines.has(row.line)) return this.#withId(row, id);

      const reason = `was missing in ${target.space.name} when the import began: import this line again afterwards`;
      return this.#withProblem(row, value, reason);
    });
    this.#lastSeenLine = Math.max(this.#lastSeenLine, rows.at(-1)?.line ?? 0);
    return resolvedRows;
  }

  /** The lookup returns the id that the file gives to the row with a label, or null if that row has no id. */
  async #getFileLabels(): Promise<FileLookup<StoredValue>> {
    const { job, file } = this.#context;
    if (!isSelfLabel(this.#target, job.space)) return () => undefined;
    this.#fileLabels ??= indexFileBy(this.#target.field, file.rows(), ({ values }) => {
      job.signal.throwIfAborted();
      return values[job.space.key[0].index] ?? null;
    });
    return this.#fileLabels;
  }

  /** For a reference to the same space, returns the value that the referring row itself has in the unique field. */
  #getOwnValue({ values }: FileRow): StoredValue {
    return values[this.#target.field.index] ?? null;
  }

  #withId(row: FileRow, id: StoredValue): FileRow {
    const values = [...row.values];
    values[this.#target.reference.index] = id;
    return { ...row, values };
  }

  #withPendingReference(row: FileRow, value: StoredValue, ids: IdsByLabel): FileRow {
    const { reference, field, space } = this.#target;
    const canBeSetLater =
      reference.isNullable && listChangeableFields(this.#context.job.space).includes(reference);
    if (!canBeSetLater)
      return this.#withProblem(
        row,
        value,
        'is a row without an id, and this reference cannot be set later: give that row an id',
      );

    const ownValue = this.#getOwnValue(row);
    const canBeFoundAgain = ownValue !== null || row.values[space.key[0].index] != null;
    if (!canBeFoundAgain)
      return this.#withProblem(
        row,
        value,
        `is a row without an id: give that row an id, or give this row a value for ${field.graphqlName}`,
      );

    const id = ids.get(value) ?? null;
    return {
      ...(id === null ? row : this.#withId(row, id)),
      pendingReferences: [...(row.pendingReferences ?? []), reference],
      storedId: ids.get(ownValue) ?? row.storedId,
    };
  }

  #withUnknownLabel(row: FileRow, value: StoredValue): FileRow {
    const { space, field } = this.#target;
    if (row.line > this.#lastSeenLine) this.#unresolvedLines.add(row.line);
    // The check has accepted this line, so the import would write the row without its reference.
    if (!this.#unresolvedLines.has(row.line)) {
      const message = `The row of ${space.name} that line ${row.line} refers to was changed or removed during the import: put it back to continue`;
      throw new StoreError('CONFLICT', message, {});
    }

    const place = isSelfLabel(this.#target, this.#context.job.space)
      ? `${space.name} or in this file`
      : space.name;
    return this.#withProblem(row, value, `is the ${field.graphqlName} of no row in ${place}`, {
      missingIn: space.name,
    });
  }

  #withProblem(
    row: FileRow,
    value: StoredValue,
    reason: string,
    details: Partial<FileProblem> = {},
  ): FileRow {
    const { reference, name } = this.#target;
    const column = this.#context.file.columns.get(reference) ?? name;
    const quotedValue = typeof value === 'string' ? quoteExcerpt(value) : JSON.stringify(value);
    const problem = { line: row.line, column, message: `${quotedValue} ${reason}`, ...details };
    return { ...row, problems: [...row.problems, problem] };
  }
}
