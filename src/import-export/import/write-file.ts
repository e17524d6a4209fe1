import type { SpaceField } from '../../records/model/space.js';
import type { FileJob } from '../file-job.js';
import type { FileRow } from '../read/row-file.js';
import { BatchWriter } from './batch-writer.js';
import { readBatches } from './batches.js';
import type { BatchReport, ImportCheck } from './check.js';
import { readLastId } from './lost-writes.js';
import type { ImportCounts, ImportProgress } from './report.js';
import {
  isWrittenInPass,
  writePasses,
  createProgressTest,
  type ImportCheckpoint,
  type WritePass,
  type ImportRun,
} from './run.js';

const isUnresolved = ({ values, pendingReferences }: FileRow, field: SpaceField): boolean =>
  values[field.index] === undefined && pendingReferences?.includes(field) === true;

/**
 * Writes the valid rows of a checked file in up to three passes: rows with ids, rows without ids, and references between rows. Each
 * finished batch is a "checkpoint", and a resumed import continues after the last checkpoint. The lines that the database refuses are
 * added to `check.invalidLines`.
 *
 * Only one batch is in flight at a time. So rows can refer to earlier rows, generated ids have the order of the file, and an
 * interruption leaves at most one batch with an unknown outcome.
 */
export class FileWriter {
  readonly check: ImportCheck;
  readonly #job: FileJob;
  readonly #run: ImportRun;
  readonly #counts = { added: 0, updated: 0 };
  #finishedRows = 0;

  constructor(check: ImportCheck, { job, run }: { readonly job: FileJob; readonly run: ImportRun }) {
    this.check = check;
    this.#job = job;
    this.#run = run;
  }

  get counts(): ImportCounts {
    return { ...this.#counts, skipped: this.check.invalidLines.size };
  }

  async *writeRows(): AsyncGenerator<BatchReport, void> {
    const run = this.#run;
    if (!run.hasBegun) await run.begin();

    for (const checkpoint of run.checkpoints ?? []) {
      const message = 'The nodes refused this row before the import was interrupted';
      const problems = checkpoint.refused.map((line) => ({ line, column: null, message }));
      yield { problems, progress: this.#record(checkpoint) };
    }

    yield* this.#writePass('withIds');
    yield* this.#writePass('withoutIds');
  }

  /** Call this after `writeRows`, when the rows of the file's siblings are written too. */
  writeReferences(): AsyncGenerator<BatchReport, void> {
    return this.#writePass('references');
  }

  async *#writePass(pass: WritePass): AsyncGenerator<BatchReport, void> {
    const { plan, file, invalidLines, rowsByPass, isFullCheck } = this.check;
    const run = this.#run;
    if (rowsByPass[pass] === 0) return;

    const { order } = plan;
    const hasReached = createProgressTest(plan, run.checkpoints ?? []);
    const orderedFile = pass === 'withoutIds' ? file : { rows: () => order.read(file) };
    const batches = readBatches(orderedFile, {
      isSelected: (row) =>
        !hasReached(pass, row) && !invalidLines.has(row.line) && isWrittenInPass(pass, plan, row),
      mustWait: (row, first) => order.isSharded && order.getRound(row.line) > order.getRound(first.line),
    });

    for await (const rows of batches) {
      const to = rows.at(-1)?.line ?? 0;
      const round = pass === 'withoutIds' ? 0 : order.getRound(to);
      const batch = { pass, from: rows[0]?.line ?? 0, to, round };
      const writer = new BatchWriter(batch, { job: this.#job, plan, run, hasComparedIds: isFullCheck });
      const { added, updated, problems } = await writer.write(
        rows.map((row) => this.#keepUnchangedFields(row)),
      );

      const refusedLines = new Set(problems.map(({ line }) => line ?? 0));
      const needsLastId = run.isByOperator && pass === 'withoutIds' && added > 0;
      const lastId = needsLastId ? await readLastId(this.#job) : undefined;
      const checkpoint = { ...batch, added, updated, refused: [...refusedLines], lastId };
      run.onWritten?.(checkpoint);
      yield { problems, progress: this.#record(checkpoint) };
    }
  }

  /** Leaves the fields in which the check has found no difference out of the update of a stored row. */
  #keepUnchangedFields(row: FileRow): FileRow {
    const { plan, changes } = this.check;
    const changedFields = changes.findChangedFields(row.line);
    if (changedFields === undefined) return row;

    // An operator's last pass leaves the times of its rows alone, so an earlier pass must write such a row.
    const isChanged = (field: SpaceField) => changedFields.includes(field) || isUnresolved(row, field);
    if (this.#run.isByOperator && plan.listDeferredReferences(row).some(isChanged)) return row;

    // The import can give the label of a pending reference to another row, so only the last pass knows whether it changes.
    const isKept = (field: SpaceField) =>
      plan.canChange(field) && !changedFields.includes(field) && !row.pendingReferences?.includes(field);
    const keptFields = new Set([...(row.keptFields ?? []), ...plan.space.fields.filter(isKept)]);
    return { ...row, keptFields: [...keptFields] };
  }

  /** Adds up the outcome of a finished batch, and returns the progress. */
  #record({ pass, added, updated, refused }: ImportCheckpoint): ImportProgress {
    this.#finishedRows += added + updated + refused.length;
    // The last pass only completes rows that an earlier pass has written and counted.
    if (pass !== 'references') {
      this.#counts.added += added;
      this.#counts.updated += updated;
      for (const line of refused) this.check.invalidLines.add(line);
    }
    const total = writePasses.reduce((sum, each) => sum + this.check.rowsByPass[each], 0);
    return { phase: 'write', rows: this.#finishedRows, total };
  }
}
