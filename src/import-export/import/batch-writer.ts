import { createHash } from 'node:crypto';
import { readRowId, type Row } from '../../records/model/row.js';
import type { SpaceField } from '../../records/model/space.js';
import type { FieldValues, Write, WriteStep } from '../../records/query/write.js';
import { sendDespiteBacklog } from '../../tasks/backlog-wait.js';
import type { FileJob } from '../file-job.js';
import type { FileRow, FileProblem } from '../read/row-file.js';
import { batchTimeoutMs } from './batches.js';
import { changesStoredValue, listHiddenFields } from './differences.js';
import { sendInParts, type RowStep } from './parts.js';
import type { ImportPlan } from './plan.js';
import type { ImportBatch, ImportRun } from './run.js';
import { StoredRows } from './stored-rows.js';

interface BatchWriterOptions {
  readonly job: FileJob;
  readonly plan: ImportPlan;
  readonly run: ImportRun;
  /** True if the check before the import has compared the ids in the file with the ids of the stored rows. */
  readonly hasComparedIds: boolean;
}

interface BatchResult {
  added: number;
  updated: number;
  readonly problems: FileProblem[];
}

/** What to do with a row: send its step (an add, update or upsert), report a problem, or nothing. */
type RowDecision = RowStep | { readonly problem: FileProblem } | 'nothingToChange';

/**
 * Writes one batch of an imported file, normally as one transaction. If the nodes refuse the transaction, the batch is sent again in
 * smaller transactions ("parts"), and without the refused rows.
 *
 * The nodes store their reply to each part under its idempotency key, even if the reply is a refusal. So an import that is resumed
 * after an interruption gets the same replies, sends the same parts under the same keys, and writes only the parts that are missing.
 */
export class BatchWriter {
  readonly #job: FileJob;
  readonly #plan: ImportPlan;
  readonly #run: ImportRun;
  readonly #batch: ImportBatch;
  readonly #hasComparedIds: boolean;
  /** True in the last pass over the file, which only sets the references between rows that earlier passes have written. */
  readonly #isReferencePass: boolean;
  /** The fields with a claim in `on_update`, if the import has no token. A change of a row clears them. */
  readonly #clearedAuthors: readonly SpaceField[];
  #sentPartCount = 0;

  constructor(batch: ImportBatch, { job, plan, run, hasComparedIds }: BatchWriterOptions) {
    this.#batch = batch;
    this.#job = job;
    this.#plan = plan;
    this.#run = run;
    this.#hasComparedIds = hasComparedIds;
    this.#isReferencePass = batch.pass === 'references';
    this.#clearedAuthors = run.isByOperator
      ? plan.space.fields.filter(({ updateClaim }) => updateClaim !== null)
      : [];
  }

  /** Writes the rows. A refused row becomes a problem in the result. Any other failure rejects. */
  async write(rows: readonly FileRow[]): Promise<BatchResult> {
    const result: BatchResult = { added: 0, updated: 0, problems: [] };

    const rowSteps: RowStep[] = [];
    for (const decision of await this.#decideRows(rows)) {
      if (decision === 'nothingToChange') result.updated += 1;
      else if ('problem' in decision) result.problems.push(decision.problem);
      else rowSteps.push(decision);
    }

    const refusals = await sendInParts(rowSteps, async (write, part) => {
      const addedCount = await this.#commitPart(write, part);
      result.added += addedCount;
      result.updated += part.length - addedCount;
    });
    const suffix = this.#isReferencePass ? ': the row was written without its references to other lines' : '';
    for (const { row, fields, reason } of refusals)
      result.problems.push(this.#plan.createProblem(row, fields, reason + suffix));
    return result;
  }

  /**
   * Looks up the stored rows that are needed, and decides what to do with each row. The import's own writes do not change these
   * decisions, so a resumed import leaves out the same rows as the interrupted attempt.
   */
  async #decideRows(rows: readonly FileRow[]): Promise<readonly RowDecision[]> {
    const plan = this.#plan;
    const lookups = rows.map((row) => (this.#needsStoredRow(row) ? plan.getLookup(row) : null));

    let storedRows: readonly (Row | null)[] = [];
    if (lookups.some((lookup) => lookup !== null)) {
      const store = await this.#job.beginBatch(batchTimeoutMs);
      storedRows = await new StoredRows(store, plan.space).find(plan.lookupKey, lookups);
    }

    return rows.map((row, index) => {
      if (lookups[index] === null && !this.#isReferencePass)
        return { row, step: this.#buildAddOrUpsert(row, null) };
      return this.#decideAfterLookup(row, storedRows[index] ?? null);
    });
  }

  #needsStoredRow(row: FileRow): boolean {
    // An update needs the id of the stored row.
    if (this.#canOnlyUpdate(row)) return true;
    if (this.#canReferencesClearAuthors(row)) return true;
    // If an upsert finds its row by a key other than the id, the nodes ignore the id that the file gives. So a wrong id must be
    // noticed here, unless the check before the import has already compared the ids.
    return !this.#hasComparedIds && this.#plan.listIdFieldsToVerify(row).length > 0;
  }

  #canOnlyUpdate(row: FileRow): boolean {
    return this.#isReferencePass || this.#plan.omitsRequiredField(row);
  }

  /** `stored` is null if no stored row has the key of the row. */
  #decideAfterLookup(row: FileRow, stored: Row | null): RowDecision {
    const plan = this.#plan;
    const idConflict = stored === null ? null : plan.findIdConflict(row, stored);
    if (idConflict !== null) return { problem: idConflict };

    if (!this.#canOnlyUpdate(row)) return { row, step: this.#buildAddOrUpsert(row, stored) };
    if (stored === null) return { problem: plan.createNotFoundProblem(row) };

    const unresolvedFields =
      row.pendingReferences?.filter(({ index }) => row.values[index] === undefined) ?? [];
    if (this.#isReferencePass && unresolvedFields.length > 0) {
      const reason =
        'refers to a line that was skipped: the row was written without its references to other lines';
      return { problem: plan.createProblem(row, unresolvedFields, reason) };
    }

    const changes = this.#isReferencePass
      ? plan.collectChanges(row, plan.listDeferredReferences(row))
      : { ...plan.collectChanges(row), ...this.#anticipateReferences(row, stored) };
    const hasStep = Object.keys(changes).length > 0 || this.#canReferencesClearAuthors(row);
    if (!hasStep) return 'nothingToChange';

    const writtenRow = this.#isReferencePass ? this.#keepUnchangedReferences(row, stored) : row;
    const step = plan.buildUpdate(writtenRow, readRowId(plan.space, stored), changes);
    return { row, step };
  }

  /** A hidden reference counts as changed. */
  #keepUnchangedReferences(row: FileRow, stored: Row): FileRow {
    const target = { stored, hiddenFields: listHiddenFields(this.#job, stored) };
    const unchanged = row.pendingReferences?.filter((field) => !changesStoredValue(row, target, field)) ?? [];
    return { ...row, keptFields: [...(row.keptFields ?? []), ...unchanged] };
  }

  #buildAddOrUpsert(row: FileRow, stored: Row | null): WriteStep {
    const step = this.#plan.buildAddOrUpsert(row);
    if (step.kind === 'add' || !this.#canReferencesClearAuthors(row)) return step;

    return { ...step, changes: { ...step.changes, ...this.#anticipateReferences(row, stored) } };
  }

  /** True if the row can lose its authors through a reference that only the last pass sets. */
  #canReferencesClearAuthors(row: FileRow): boolean {
    const plan = this.#plan;
    return (
      this.#clearedAuthors.length > 0 &&
      !plan.isAlwaysAdded(row) &&
      plan.listDeferredReferences(row).length > 0
    );
  }

  /**
   * Returns the changes that stand in for the deferred references of a stored row, because an operator's last pass leaves the fields
   * with `on_update` unchanged. A changed reference clears the authors.
   */
  #anticipateReferences(row: FileRow, stored: Row | null): FieldValues {
    if (!this.#canReferencesClearAuthors(row)) return {};

    const references = this.#plan.listDeferredReferences(row);
    const isUnchanged = (field: SpaceField) =>
      stored !== null &&
      row.values[field.index] !== undefined &&
      !changesStoredValue(row, { stored, hiddenFields: [] }, field);
    if (references.every(isUnchanged)) return {};
    return Object.fromEntries(this.#clearedAuthors.map(({ name }) => [name, null]));
  }

  /** Sends one transaction. Resolves to the number of rows that it has added; it has updated the other rows. */
  async #commitPart(write: Write, part: readonly RowStep[]): Promise<number> {
    const run = this.#run;
    const batch = this.#batch;
    const idempotencyKey = `${run.id}:${batch.pass}:${batch.from}:${this.#sentPartCount}`;
    this.#sentPartCount += 1;

    // A batch is split by shard. So after rows have moved between shards, a resumed import can send different rows under a used key.
    // The digest lets the nodes notice that and refuse the part. Without it they would return the stored reply, and write nothing.
    const lines = part.map(({ row }) => row.line).join();
    const digest = createHash('sha1').update(`${run.digest} ${lines}`).digest('base64');

    // Only an import from the command line (`isByOperator`) may move the id sequence past the ids in the file.
    const advancesIds = run.isByOperator && batch.pass === 'withIds';
    // Such an import also takes the fields with `on_update` from the file, and setting the references must not overwrite their values.
    const keepsTimes = run.isByOperator && this.#isReferencePass;
    const keepsUnchangedAuthors = this.#clearedAuthors.length > 0;

    const exemptions = { skipsTransitions: run.isByOperator, completesReferences: this.#isReferencePass };

    const send = async () => {
      const store = await this.#job.beginBatch(batchTimeoutMs);
      run.onSending?.(batch);
      return store.write(
        { ...write, ...exemptions, mode: 'import', digest, advancesIds, keepsTimes, keepsUnchangedAuthors },
        idempotencyKey,
        'import',
      );
    };
    const { context, signal } = this.#job;
    const outcome = await sendDespiteBacklog(send, { clock: context.clock, signal });

    // `outcome.added` lists only the upserts that found no stored row.
    const addedByUpserts = outcome.added.length;
    const addedDirectly = part.filter(({ step }) => step.kind === 'add').length;
    return addedByUpserts + addedDirectly;
  }
}
