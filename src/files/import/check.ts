import { UnreadableFileError, type FileRow, type Problem } from '../read/row-file.js';
import type { Transfer } from '../transfer.js';
import { batchesOf, batchTimeoutMs } from './batches.js';
import { checkInCluster } from './cluster-check.js';
import { changedFields, previewOf, targetsOf, type Target } from './differences.js';
import { assertColumns, assertPermitted, checkRow } from './file-check.js';
import { maxFileRows } from './options.js';
import type { FindForbidden } from './permissions.js';
import type { Plan } from './plan.js';
import type { ImportPreview, ImportProgress } from './report.js';
import { isIn, passes, type Pass } from './run.js';
import { StoredRows } from './stored-rows.js';

const previewRows = 20;

/** What a pass reports after each batch. */
export interface Advance {
  readonly progress: ImportProgress;
  readonly problems: readonly Problem[];
}

/** Reads a whole file before anything is written. Its fields have what it has found so far. */
export class Check {
  readonly plan: Plan;
  readonly counts = { rows: 0, added: 0, updated: 0 };
  /** The rows that each pass has to write. */
  readonly work: Record<Pass, number> = { withIds: 0, withoutIds: 0, references: 0 };
  readonly invalidLines = new Set<number>();
  /** True if the rows were compared with the stored ones. */
  hasCompared = false;
  readonly #transfer: Transfer;
  readonly #findForbidden: FindForbidden;
  readonly #firstRows: Record<'unchanged' | 'others', [FileRow, Target | null][]> = {
    unchanged: [],
    others: [],
  };
  /** By the index of a field: the stored rows in which it changes. */
  readonly #changeCounts: number[] = [];
  #unchanged = 0;

  constructor(plan: Plan, transfer: Transfer, findForbidden: FindForbidden) {
    [this.plan, this.#transfer, this.#findForbidden] = [plan, transfer, findForbidden];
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

  /** Rejects with UnreadableFileError, and like a read. */
  async *run(against: 'file' | 'cluster'): AsyncGenerator<Advance> {
    const [plan, transfer] = [this.plan, this.#transfer];
    assertColumns(plan);
    this.hasCompared = against === 'cluster';
    const total = yield* this.#indexIds();
    const isEmpty =
      against === 'cluster' && (await new StoredRows(await transfer.nextBatch(), plan.space).isEmpty());
    const scope = { plan, isEmpty, spaces: transfer.context.spaces };
    for await (const rows of batchesOf(plan.file)) {
      this.#admit((this.counts.rows += rows.length));
      for (const row of rows) assertPermitted(plan, row, this.#findForbidden);
      const ofFile = rows.flatMap((row) => checkRow(plan, row));
      const store = this.hasCompared ? await transfer.nextBatch(batchTimeoutMs) : null;
      const found = store ? await checkInCluster(rows, { ...scope, store }) : { problems: [], stored: [] };
      const targets = store ? await targetsOf(found.stored, { transfer, store }) : [];
      const problems = [...ofFile, ...found.problems];
      for (const { line } of problems) this.invalidLines.add(line ?? 0);
      for (const [at, row] of rows.entries()) this.#count(row, targets[at] ?? null);
      yield { problems, progress: { phase: 'check', rows: this.counts.rows, total } };
    }
  }

  /** A pass of its own, if rows can refer to those of later lines. Resolves to their number then. */
  async *#indexIds(): AsyncGenerator<Advance, number | null> {
    const { plan } = this;
    const { columns, headerLine } = plan.file;
    if (!plan.links.some((field) => headerLine === null || columns.has(field))) return null;
    let count = 0;
    for await (const rows of batchesOf(plan.file)) {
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
    this.counts[target === null ? 'added' : 'updated'] += 1;
    for (const pass of passes) if (isIn(pass, this.plan, row)) this.work[pass] += 1;
  }
}
