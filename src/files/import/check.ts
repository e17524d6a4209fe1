import { toNormal } from '../../records/model/values.js';
import { UnreadableFileError, type FileRow, type Problem } from '../read/row-file.js';
import type { Transfer } from '../transfer.js';
import { batchesOf, batchTimeoutMs } from './batches.js';
import { checkInCluster } from './cluster-check.js';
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
  readonly #firstRows: FileRow[] = [];

  constructor(plan: Plan, transfer: Transfer, findForbidden: FindForbidden) {
    [this.plan, this.#transfer, this.#findForbidden] = [plan, transfer, findForbidden];
  }

  get preview(): ImportPreview {
    const columns = [...this.plan.file.columns];
    return {
      columns: columns.map(([field, header]) => ({ header, field: field.graphqlName })),
      rows: this.#firstRows.map(({ line, values }) => ({
        line,
        values: columns.map(([field]) => toNormal(values[field.index] ?? null, field)?.toString() ?? null),
      })),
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
      this.#firstRows.push(...rows.slice(0, previewRows - this.#firstRows.length));
      for (const row of rows) assertPermitted(plan, row, this.#findForbidden);
      const ofFile = rows.flatMap((row) => checkRow(plan, row));
      const found =
        against === 'cluster'
          ? await checkInCluster(rows, { ...scope, store: await transfer.nextBatch(batchTimeoutMs) })
          : { problems: [], stored: [] };
      const problems = [...ofFile, ...found.problems];
      for (const { line } of problems) this.invalidLines.add(line ?? 0);
      for (const [at, row] of rows.entries()) this.#count(row, found.stored[at] ? 'updated' : 'added');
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

  #count(row: FileRow, effect: 'added' | 'updated'): void {
    if (this.invalidLines.has(row.line)) return;
    this.counts[effect] += 1;
    for (const pass of passes) if (isIn(pass, this.plan, row)) this.work[pass] += 1;
  }
}
