import { readProjectDate } from '../../base/clock.js';
import type { SpaceField } from '../../records/model/space.js';
import { findTreeViolations, treeViolation } from '../../records/model/tree.js';
import type { FileJob } from '../file-job.js';
import {
  createTooManyRowsError,
  UnreadableFileError,
  type FileRow,
  type FileProblem,
  type RowSequence,
} from '../read/row-file.js';
import { readBatches, batchTimeoutMs } from './batches.js';
import { estimateChangeBytes } from './change-bytes.js';
import { buildPreviewRow, findUpdateTargets, type UpdateTarget } from './differences.js';
import { assertCsvHasNeededColumns, assertPermitted, checkAndIndexRow } from './file-check.js';
import { maxFileRows, type ImportOptions } from './options.js';
import type { ForbiddenFields } from './permissions.js';
import type { ImportPlan } from './plan.js';
import { PlannedChanges } from './planned-changes.js';
import { askAboutReformattedKeys, askAboutReformattedValues } from './reformatted.js';
import { createPendingParentLookup, createSameCheck, assertSafePlaceholders } from './related-rows.js';
import { askAboutTwins } from './repeats/stored-twins.js';
import type { ImportPreview, ImportProgress } from './report.js';
import { isWrittenInPass, writePasses, type WritePass } from './run.js';
import { isSpaceEmpty } from './stored-rows.js';
import { StoredTreeCheck } from './stored-tree.js';
import { TrialSelection } from './trial-selection.js';
import { tryRows } from './trial.js';

const maxPreviewRows = 20;

/** What checking or writing a file reports after each batch of rows. */
export interface BatchReport {
  readonly progress: ImportProgress;
  readonly problems: readonly FileProblem[];
}

/**
 * How much a check examines:
 * - `file`: only the file. The stored rows only tell which values need no write.
 * - `questions`: also the stored rows, but only to find "questions": conflicts that the user must settle with an option.
 * - `cluster`: also which rows the database would refuse, by a trial write that stores nothing.
 */
export type CheckDepth = 'file' | 'questions' | 'cluster';

interface CheckOptions {
  /** The rows to import, which can be fewer than the file has. */
  readonly file: RowSequence;
  readonly job: FileJob;
  readonly options: ImportOptions;
  readonly forbidden: ForbiddenFields;
  /** True to ask the user before an upsert adds a row that has a twin: see repeats/repeats.ts. */
  readonly asksAboutTwins: boolean;
  /** True for an import from the command line. */
  readonly isByOperator: boolean;
  readonly hasFileOrder: boolean;
}

interface SampleRow {
  readonly row: FileRow;
  /** The stored row that the row updates. Null if the row is new or invalid. */
  readonly target: UpdateTarget | null;
}

interface BatchComparison {
  readonly problems: readonly FileProblem[];
  /** For each row of the batch, the stored row that it updates, or null. Empty if no row was looked up. */
  readonly targets: readonly (UpdateTarget | null)[];
}

/**
 * Validates a whole file before an import writes anything. The method `run` yields the problems, and fills the counts and the
 * preview. `plan` knows how each row of the file would be written: as an add, an upsert or an update.
 */
export class ImportCheck {
  readonly plan: ImportPlan;
  readonly file: RowSequence;
  readonly counts = { rows: 0, added: 0, updated: 0 };
  /** The number of rows to write in each of the import's passes over the file. */
  readonly rowsByPass: Record<WritePass, number> = { withIds: 0, withoutIds: 0, references: 0 };
  readonly invalidLines = new Set<number>();
  readonly changes: PlannedChanges;
  /** An estimate of what the import adds to the change log. */
  changeBytes = 0;
  /** True if the check runs with the depth `cluster`. */
  isFullCheck = false;
  readonly #context: CheckOptions;
  /** The first rows that equal their stored rows. The preview shows them last. */
  readonly #unchangedSamples: SampleRow[] = [];
  /** The first rows that are new, changed or invalid. The preview shows them first. */
  readonly #otherSamples: SampleRow[] = [];
  /** For the index of each field, the number of stored rows in which the import changes that field. */
  readonly #changeCounts: number[] = [];
  #unchangedCount = 0;
  /** The lines that violate `tree: true` together with other lines or stored rows. */
  #treeViolations: ReadonlySet<number> = new Set();
  readonly #expired = { count: 0, firstLine: 0 };
  /** For each nullable field with a preset, the number of new rows in which that preset fills an empty cell. */
  readonly #presetCounts = new Map<SpaceField, number>();
  /** Null unless `indexIds` has read the file. */
  #indexedRowCount: number | null = null;

  constructor(plan: ImportPlan, context: CheckOptions) {
    this.plan = plan;
    this.file = context.file;
    this.changes = new PlannedChanges(plan);
    this.#context = context;
  }

  /** The number of rows that equal their stored rows. Undefined if that is unknown, or the import only adds. */
  get unchangedCount(): number | undefined {
    return this.isFullCheck && this.plan.upsertKey !== null ? this.#unchangedCount : undefined;
  }

  get warnings(): readonly string[] {
    const { file, isUpsertById } = this.plan;
    const warnings = [...file.warnings];
    const { withIds, withoutIds } = this.rowsByPass;
    if (isUpsertById && file.headerLine === null && withIds === 0 && withoutIds > 0)
      warnings.push('No line has an id, so all rows are added. To update rows, name a unique key with --by');

    const { count, firstLine } = this.#expired;
    if (count > 0)
      warnings.push(
        `${count} of the rows will expire at once, and be removed. The first is line ${firstLine}`,
      );

    for (const [field, rowCount] of this.#presetCounts)
      warnings.push(
        `${this.plan.getColumnName(field)} is empty in ${rowCount} of the new rows, and is filled with the claim ${field.preset} of your token. The command import leaves it empty`,
      );
    return warnings;
  }

  get preview(): ImportPreview {
    const columns = Array.from(this.plan.file.columns, ([field, header]) => ({
      header,
      field: field.graphqlName,
      changeCount: this.#changeCounts[field.index],
    }));
    const samples = [...this.#otherSamples, ...this.#unchangedSamples].slice(0, maxPreviewRows);
    const rows = samples.map(({ row, target }) => buildPreviewRow(this.plan, row, target));
    return { columns, rows };
  }

  /** Checks the file batch by batch. Rejects with UnreadableFileError if the check cannot go on, or with an error of the database. */
  async *run(depth: CheckDepth): AsyncGenerator<BatchReport> {
    const { plan, file } = this;
    const { job, forbidden, hasFileOrder } = this.#context;
    assertCsvHasNeededColumns(plan);
    this.isFullCheck = depth === 'cluster';
    if (this.#canReferToOwnRows()) {
      yield* this.indexIds();
      if (!hasFileOrder) await this.#orderRows();
    }
    const sameChecks = plan.space.constraints
      .filter(({ kind }) => kind === 'same' && this.isFullCheck)
      .map((constraint) => createSameCheck(plan, constraint));
    const total = this.#indexedRowCount;

    const isUpsert = plan.upsertKey !== null;
    const usesDatabase = depth === 'cluster' || (depth === 'questions' && isUpsert);
    const isEmpty = usesDatabase && (await isSpaceEmpty(job));
    const selection = new TrialSelection(plan, { isEmpty });

    for await (const rows of readBatches(file)) {
      this.counts.rows += rows.length;
      this.#assertCanContinue(this.counts.rows);
      for (const row of rows) assertPermitted(plan, row, forbidden);

      const fileProblems = rows.flatMap((row) => checkAndIndexRow(plan, row));
      fileProblems.push(...this.#listTreeProblems(rows));
      const comparison = usesDatabase
        ? await this.#compareWithDatabase(rows, { isEmpty, selection })
        : await this.#findTargets(rows);
      const problems = [...fileProblems, ...comparison.problems];

      for (const { line } of problems) this.invalidLines.add(line ?? 0);

      for (const [index, row] of rows.entries()) {
        const target = comparison.targets[index] ?? null;
        for (const checkSame of this.invalidLines.has(row.line) ? [] : sameChecks)
          problems.push(...(await checkSame(row)));
        if (problems.at(-1)?.line === row.line) this.invalidLines.add(row.line);
        if (target === null && depth !== 'file') assertSafePlaceholders(plan, row, job);
        this.#recordRow(row, target);
      }
      yield { problems, progress: { phase: 'check', rows: this.counts.rows, total } };
    }

    // The writes of an earlier attempt have changed the differences.
    if (depth !== 'file') this.#assertAsPreviewed();
    if (usesDatabase && !isEmpty && this.#mustSearchForTwins()) {
      const search = { file, job, newRowCount: this.rowsByPass.withoutIds };
      const problems = await askAboutTwins(plan, search);
      yield { problems, progress: { phase: 'check', rows: this.counts.rows, total } };
    }
  }

  #assertAsPreviewed(): void {
    const { previewed } = this.#context.options;
    if (previewed === undefined || previewed.digest === this.changes.digest) return;

    const advice = 'since the preview: check the file again';
    const problems: FileProblem[] = [];
    for (const { line, fate } of this.changes.findOutdatedLines(previewed)) {
      problems.push({ line, column: null, message: `The row of this line was ${fate} ${advice}` });
      if (problems.length === maxPreviewRows) break;
    }
    if (problems.length === 0)
      problems.push({
        line: null,
        column: null,
        message: `Rows of this file were changed, added or removed ${advice}`,
      });
    throw new UnreadableFileError(problems);
  }

  async #findTargets(rows: readonly FileRow[]): Promise<BatchComparison> {
    if (this.plan.upsertKey === null) return { problems: [], targets: [] };
    const { job } = this.#context;
    const store = await job.beginBatch(batchTimeoutMs);
    return { problems: [], targets: await findUpdateTargets(this.plan, rows, { job, store }) };
  }

  /** True if the import could add duplicates: an upsert by id adds each row without an id, even if an earlier import has added that row. */
  #mustSearchForTwins(): boolean {
    return this.#context.asksAboutTwins && this.plan.isUpsertById && this.rowsByPass.withoutIds > 0;
  }

  /** Finds the stored row for each row of a batch, and the problems that depend on stored rows. */
  async #compareWithDatabase(
    rows: readonly FileRow[],
    { isEmpty, selection }: { readonly isEmpty: boolean; readonly selection: TrialSelection },
  ): Promise<BatchComparison> {
    const { plan } = this;
    const { job, options, isByOperator } = this.#context;
    const store = await job.beginBatch(batchTimeoutMs);
    const targets = isEmpty ? [] : await findUpdateTargets(plan, rows, { job, store });
    const storedRows = targets.map((target) => target?.stored ?? null);

    const problems: FileProblem[] = [];
    // A spreadsheet can have reformatted strings, such as `01581` to `1581`.
    if (!isEmpty && options.reformatted !== 'write') {
      const unmatchedRows = rows.filter((_, index) => storedRows[index] === null);
      const valueQuestions = askAboutReformattedValues(plan, rows, targets);
      const keyQuestions = await askAboutReformattedKeys(plan, unmatchedRows, store);
      problems.push(...valueQuestions, ...keyQuestions);
    }
    if (this.isFullCheck) {
      const refusals = await tryRows(rows, storedRows, { plan, store, selection, isByOperator });
      problems.push(...refusals.filter(({ line }) => !this.#treeViolations.has(line ?? 0)));
    }
    return { problems, targets };
  }

  #canReferToOwnRows(): boolean {
    const { columns, headerLine } = this.plan.file;
    // JSON Lines has no header, so any field can appear in a later line.
    const isJsonLines = headerLine === null;
    return this.plan.selfReferences.some((field) => isJsonLines || columns.has(field));
  }

  /** Reads the file once in advance to record the line of each id, because rows that are checked earlier can refer to its rows. */
  async *indexIds(): AsyncGenerator<BatchReport, void> {
    if (this.#indexedRowCount !== null) return;

    const { plan } = this;
    let rowCount = 0;
    for await (const rows of readBatches(this.file)) {
      rowCount += rows.length;
      this.#assertCanContinue(rowCount);

      for (const row of rows) {
        const idParts = plan.getKeyParts(row, plan.space.key);
        if (idParts !== null) plan.idIndex.add(idParts, row.line);
      }
      yield { problems: [], progress: { phase: 'read', rows: rowCount, total: null } };
    }
    this.#indexedRowCount = rowCount;
  }

  async #orderRows(): Promise<void> {
    const { plan } = this;
    const lines: number[] = [];
    const parentLines = new Map<SpaceField, (number | undefined)[]>(
      plan.selfReferences.map((field) => [field, []]),
    );
    // Rows without an id are written after all rows that an id can refer to. But in a tree, their pending references need the
    // order too: a row can move below its former descendant only after that descendant has moved away.
    const isSelected = (row: FileRow) => plan.hasId(row) || hasPendingParent(row);
    const findPendingParent = createPendingParentLookup(plan);
    const [reference, treeParents = []] = [...parentLines].find(([field]) => field.isTree) ?? [];
    for await (const rows of readBatches(this.file, { isSelected })) {
      for (const row of rows.filter(hasPendingParent)) treeParents[row.line] = await findPendingParent(row);
      this.#assertCanContinue(lines.length);
      for (const { line, values, pendingReferences } of rows) {
        lines.push(line);
        for (const [field, parents] of parentLines) {
          const id = values[field.index] ?? null;
          if (id !== null && !pendingReferences?.includes(field))
            parents[line] = plan.idIndex.findLine([id]) ?? undefined;
        }
      }
    }
    plan.order.putParentsFirst(lines, [...parentLines.values()]);
    this.#treeViolations = findTreeViolations(treeParents);

    // Only the move of a stored row can close a cycle through other stored rows.
    if (reference === undefined || plan.upsertKey === null || !this.isFullCheck) return;
    const check = new StoredTreeCheck(plan, { job: this.#context.job, reference, parentLines: treeParents });
    this.#treeViolations = new Set([...this.#treeViolations, ...(await check.findViolations(this.file))]);
  }

  #listTreeProblems(rows: readonly FileRow[]): readonly FileProblem[] {
    const fields = this.plan.selfReferences.filter(({ isTree }) => isTree);
    return rows
      .filter(({ line }) => this.#treeViolations.has(line))
      .map((row) => this.plan.createProblem(row, fields, treeViolation));
  }

  #assertCanContinue(rowCount: number): void {
    this.#context.job.signal.throwIfAborted();
    // The count before the check leaves out the blank lines that turn out to be rows: read/row-limit.ts.
    if (rowCount > maxFileRows) throw createTooManyRowsError(maxFileRows);
  }

  /** Adds a row to the preview and, if it is valid, to the counts. `target` is the stored row that it updates, or null. */
  #recordRow(row: FileRow, target: UpdateTarget | null): void {
    // Also for an invalid row: a check with another depth can find it valid.
    const changedFields = target === null ? [] : this.changes.add(row, target);
    if (this.invalidLines.has(row.line)) {
      addSample(this.#otherSamples, row, null);
      return;
    }

    if (target === null) {
      this.counts.added += 1;
      this.#countPresets(row);
      addSample(this.#otherSamples, row, null);
    } else {
      this.#recordUpdate(row, target, changedFields);
    }

    this.#countIfExpired(row);
    if (target === null || changedFields.length > 0)
      this.changeBytes += estimateChangeBytes(this.plan, row, target?.stored ?? null);
    for (const pass of writePasses) {
      if (isWrittenInPass(pass, this.plan, row)) this.rowsByPass[pass] += 1;
    }
  }

  #countPresets({ values }: FileRow): void {
    for (const field of this.plan.space.fields) {
      const isFilled =
        field.preset !== null &&
        field.isNullable &&
        values[field.index] === null &&
        this.plan.getFallback(field) !== null;
      if (isFilled) this.#presetCounts.set(field, (this.#presetCounts.get(field) ?? 0) + 1);
    }
  }

  #countIfExpired({ line, values }: FileRow): void {
    const { space, context } = this.#context.job;
    const time = space.expires === null ? null : values[space.expires.index];
    if (typeof time !== 'string' || !(Date.parse(time) <= readProjectDate(context.clock).getTime())) return;
    this.#expired.count += 1;
    this.#expired.firstLine ||= line;
  }

  #recordUpdate(row: FileRow, target: UpdateTarget, fields: readonly SpaceField[]): void {
    for (const { index } of fields) this.#changeCounts[index] = (this.#changeCounts[index] ?? 0) + 1;
    this.counts.updated += 1;

    const isUnchanged = fields.length === 0;
    if (isUnchanged) this.#unchangedCount += 1;
    addSample(isUnchanged ? this.#unchangedSamples : this.#otherSamples, row, target);
  }
}

const hasPendingParent = (row: FileRow) => row.pendingReferences?.some(({ isTree }) => isTree) === true;

function addSample(samples: SampleRow[], row: FileRow, target: UpdateTarget | null): void {
  if (samples.length < maxPreviewRows) samples.push({ row, target });
}
