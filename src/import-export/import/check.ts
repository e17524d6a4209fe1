import { UnreadableFileError, type FileRow, type Problem, type Rows } from '../read/row-file.js';
import type { Transfer } from '../file-job.js';
import { batchesOf, batchTimeoutMs } from './batches.js';
import { estimateChangeBytes } from './change-bytes.js';
import { changedFields, findStoredRows, previewOf, targetsOf, type Target } from './differences.js';
import { assertColumns, assertIdKey, assertPermitted, checkRow } from './file-check.js';
import { maxFileRows, type ImportOptions } from './options.js';
import type { ForbiddenFields } from './permissions.js';
import type { Plan } from './plan.js';
import { askAboutKeys, askAboutValues } from './reformatted.js';
import type { ImportPreview, ImportProgress } from './report.js';
import { isIn, passes, type Pass } from './run.js';
import { StoredRows } from './stored-rows.js';
import { tryRows } from './trial.js';
import { askAboutTwins } from './repeats/stored-twins.js';

const previewRows = 20;

/** What a pass reports after each batch. */
export interface Advance {
  readonly progress: ImportProgress;
  readonly problems: readonly Problem[];
}

/**
 * How far a check looks. `file`: at no stored row. `questions`: it also compares with the stored rows, but only to ask.
 * `cluster`: it also lists the rows that the nodes would refuse.
 */
export type Depth = 'file' | 'questions' | 'cluster';

interface CheckOptions {
  /** The rows of the plan's file that the import is about. */
  readonly file: Rows;
  readonly transfer: Transfer;
  readonly options: ImportOptions;
  readonly forbidden: ForbiddenFields;
  /** False if it is settled which rows without an id are added again. */
  readonly asksAboutTwins: boolean;
}

/** Reads a whole file before anything is written. Its fields have what it has found so far. */
export class Check {
  readonly plan: Plan;
  readonly file: Rows;
  readonly counts = { rows: 0, added: 0, updated: 0 };
  /** The rows that each pass has to write. */
  readonly work: Record<Pass, number> = { withIds: 0, withoutIds: 0, references: 0 };
  readonly invalidLines = new Set<number>();
  /** An estimate of what the import adds to the change log. */
  changeBytes = 0;
  /** True if the rows were checked against the stored ones. */
  hasCompared = false;
  readonly #transfer: Transfer;
  readonly #options: ImportOptions;
  readonly #forbidden: ForbiddenFields;
  readonly #asksAboutTwins: boolean;
  readonly #firstRows: Record<'unchanged' | 'others', [FileRow, Target | null][]> = {
    unchanged: [],
    others: [],
  };
  /** By the index of a field: the stored rows in which it changes. */
  readonly #changeCounts: number[] = [];
  #unchanged = 0;

  constructor(plan: Plan, { file, transfer, options, forbidden, asksAboutTwins }: CheckOptions) {
    this.plan = plan;
    this.file = file;
    this.#transfer = transfer;
    this.#options = options;
    this.#forbidden = forbidden;
    this.#asksAboutTwins = asksAboutTwins;
  }

  /** As in `ImportSummary`. */
  get unchanged(): number | undefined {
    return this.hasCompared && this.plan.by !== null ? this.#unchanged : undefined;
  }

  get preview(): ImportPreview {
    const columns = [...this.plan.file.columns];
    return {
      columns: columns.map(([field, header]) => ({
        header,
        field: field.graphqlName,
        changeCount: this.#changeCounts[field.index],
      })),
      rows: [...this.#firstRows.others, ...this.#firstRows.unchanged]
        .slice(0, previewRows)
        .map(([row, target]) => previewOf(this.plan, row, target)),
    };
  }

  /** Rejects with UnreadableFileError, like a read, and like `tryRows`. */
  async *run(depth: Depth): AsyncGenerator<Advance> {
    const { plan, file } = this;
    const transfer = this.#transfer;
    assertColumns(plan);
    this.hasCompared = depth === 'cluster';
    const total = yield* this.#indexIds();
    const readsRows = this.hasCompared || (depth === 'questions' && plan.by !== null);
    const isEmpty = readsRows && (await new StoredRows(await transfer.nextBatch(), plan.space).isEmpty());
    for await (const rows of batchesOf(file)) {
      this.#admit((this.counts.rows += rows.length));
      for (const row of rows) assertPermitted(plan, row, this.#forbidden);
      const ofFile = rows.flatMap((row) => checkRow(plan, row));
      const compared = readsRows ? await this.#compare(rows, { isEmpty }) : { problems: [], targets: [] };
      const problems = [...ofFile, ...compared.problems];
      for (const { line } of problems) this.invalidLines.add(line ?? 0);
      for (const [at, row] of rows.entries()) this.#count(row, compared.targets[at] ?? null);
      yield { problems, progress: { phase: 'check', rows: this.counts.rows, total } };
    }
    assertIdKey(plan);
    const addsInUpsert = plan.by === plan.space.key && this.work.withoutIds > 0;
    if (!addsInUpsert || !readsRows || isEmpty || !this.#asksAboutTwins) return;
    const problems = await askAboutTwins(plan, { file, transfer, count: this.work.withoutIds });
    yield { problems, progress: { phase: 'check', rows: this.counts.rows, total } };
  }

  /** Finds the stored row of each row of a batch, and the problems that depend on stored rows. */
  async #compare(rows: readonly FileRow[], { isEmpty }: { readonly isEmpty: boolean }) {
    const { plan } = this;
    const transfer = this.#transfer;
    const store = await transfer.nextBatch(batchTimeoutMs);
    const stored = isEmpty ? [] : await findStoredRows(plan, rows, store);
    const targets = await targetsOf(stored, { transfer, store });
    const problems: Problem[] = [];
    if (!isEmpty && this.#options.reformatted !== 'write') {
      const unmatched = rows.filter((_, at) => stored[at] === null);
      problems.push(...askAboutValues(plan, rows, targets), ...(await askAboutKeys(plan, unmatched, store)));
    }
    if (this.hasCompared) problems.push(...(await tryRows(rows, stored, { plan, store, isEmpty })));
    return { problems, targets };
  }

  /** A pass of its own, if rows can refer to those of later lines. Resolves to their number then. */
  async *#indexIds(): AsyncGenerator<Advance, number | null> {
    const { plan } = this;
    const { columns, headerLine } = plan.file;
    if (!plan.links.some((field) => headerLine === null || columns.has(field))) return null;
    let count = 0;
    for await (const rows of batchesOf(this.file)) {
      this.#admit((count += rows.length));
      for (const row of rows) {
        const parts = plan.partsOf(row, plan.space.key);
        if (parts !== null) plan.ids.add(parts, row.line);
      }
      yield { problems: [], progress: { phase: 'read', rows: count, total: null } };
    }
    return count;
  }

  #admit(rowCount: number): void {
    this.#transfer.signal.throwIfAborted();
    if (rowCount <= maxFileRows) return;
    const message = `A file may have ${maxFileRows} rows at most: split it`;
    throw new UnreadableFileError([{ line: null, column: null, message }]);
  }

  #count(row: FileRow, target: Target | null): void {
    const isValid = !this.invalidLines.has(row.line);
    const changed = isValid && target !== null ? changedFields(this.plan, row, target) : null;
    for (const { index } of changed ?? []) this.#changeCounts[index] = (this.#changeCounts[index] ?? 0) + 1;
    const isEqual = changed?.length === 0;
    const first = this.#firstRows[isEqual ? 'unchanged' : 'others'];
    if (first.length < previewRows) first.push([row, isValid ? target : null]);
    if (!isValid) return;
    if (isEqual) this.#unchanged += 1;
    this.changeBytes += estimateChangeBytes(this.plan, row, target?.stored ?? null);
    this.counts[target === null ? 'added' : 'updated'] += 1;
    for (const pass of passes) if (isIn(pass, this.plan, row)) this.work[pass] += 1;
  }
}
