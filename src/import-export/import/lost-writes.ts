import { OperatorError } from '../../base/errors.js';
import { Row } from '../../records/model/row.js';
import type { NonEmptyFields, SpaceField } from '../../records/model/space.js';
import type { FileJob } from '../file-job.js';
import type { FileRow } from '../read/row-file.js';
import { batchTimeoutMs, readBatches } from './batches.js';
import type { ImportCheck } from './check.js';
import { changesStoredValue } from './differences.js';
import type { ImportPlan } from './plan.js';
import { readNewestRows } from './repeats/stored-twins.js';
import type { ImportCheckpoint, StoredIdParts, WritePass } from './run.js';
import { StoredRows, type KeyParts } from './stored-rows.js';

/*
 * A resumed import skips the batches that its checkpoints record. But a restore or an undo can have taken these batches back, and the
 * nodes keep no lasting record of that. So the import first looks for what it has written.
 */

/** Resolves to the parts of the highest stored id; to undefined if the space is empty, or its ids have no order. */
export async function readLastId(job: FileJob): Promise<StoredIdParts | undefined> {
  for await (const row of readNewestRows(job, 1)) {
    const parts = job.space.key.map((field) => Row.idPart(row, field));
    if (parts.every((part) => typeof part === 'string' || typeof part === 'number')) return parts;
  }
  return undefined;
}

export async function isIdStored(id: StoredIdParts, job: FileJob): Promise<boolean> {
  const store = await job.beginBatch(batchTimeoutMs);
  const [row] = await new StoredRows(store, job.space).find(job.space.key, [id]);
  return row !== null;
}

/** Rejects with OperatorError if a row that the checkpoints record is gone, or lacks the values that the import has set. */
export async function assertNoWriteIsLost(
  check: ImportCheck,
  checkpoints: readonly ImportCheckpoint[],
  job: FileJob,
): Promise<void> {
  if (checkpoints.length === 0) return;

  const loss = (await describeLostLines(check, checkpoints, job)) ?? (await describeLostId(checkpoints, job));
  if (loss === null) return;

  throw new OperatorError(`The import cannot continue, because ${job.space.name} ${loss}`, [
    'after a restore or an undo, start over with --restart, and add --upsert if some imported rows are still stored',
    'if these rows were changed or removed on purpose, use --force-resume',
  ]);
}

/** A row with a generated id cannot be looked up. The highest id after the last batch of such rows stands for all of them. */
async function describeLostId(
  checkpoints: readonly ImportCheckpoint[],
  job: FileJob,
): Promise<string | null> {
  const lastId = checkpoints.findLast((checkpoint) => checkpoint.lastId !== undefined)?.lastId;
  if (lastId === undefined || (await isIdStored(lastId, job))) return null;
  return `no longer has the row ${lastId.join(', ')}, which was its last row when the import was interrupted`;
}

async function describeLostLines(
  { plan, file, invalidLines }: ImportCheck,
  checkpoints: readonly ImportCheckpoint[],
  job: FileJob,
): Promise<string | null> {
  const written = new WrittenRows(plan, checkpoints);
  if (!written.mayHaveKeys) return null;

  const isVerifiable = (row: FileRow) =>
    !invalidLines.has(row.line) && written.has(row) && written.getLookup(row) !== null;
  let lostCount = 0;
  let firstLostLine: number | null = null;
  for await (const rows of readBatches(file, isVerifiable)) {
    const store = await job.beginBatch(batchTimeoutMs);
    const lookups = rows.map((row) => written.getLookup(row));
    const storedRows = await new StoredRows(store, plan.space).find(written.key, lookups);
    const lostRows = rows.filter((row, index) => !written.isIntact(row, storedRows[index] ?? null));
    lostCount += lostRows.length;
    firstLostLine ??= lostRows[0]?.line ?? null;
  }

  if (firstLostLine === null) return null;
  if (lostCount === 1) return `no longer has line ${firstLostLine} as it was imported`;
  return `no longer has ${lostCount.toLocaleString('en-US')} lines as they were imported, such as line ${firstLostLine}`;
}

/** What the finished batches have stored for the rows of a file. */
class WrittenRows {
  readonly #plan: ImportPlan;
  readonly #lastLineByPass: Record<WritePass, number> = { withIds: 0, withoutIds: 0, references: 0 };
  readonly #refusedLines: ReadonlySet<number>;

  constructor(plan: ImportPlan, checkpoints: readonly ImportCheckpoint[]) {
    this.#plan = plan;
    this.#refusedLines = new Set(checkpoints.flatMap(({ refused }) => refused));
    for (const { pass, to } of checkpoints) this.#lastLineByPass[pass] = to;
  }

  /** The key by which a written row is found. */
  get key(): NonEmptyFields {
    return this.#plan.upsertKey ?? this.#plan.space.key;
  }

  /** False if reading the file is needless, because no written row can be looked up. */
  get mayHaveKeys(): boolean {
    const { withIds, references } = this.#lastLineByPass;
    return withIds > 0 || references > 0 || this.key !== this.#plan.space.key;
  }

  has(row: FileRow): boolean {
    const pass = this.#plan.hasId(row) ? 'withIds' : 'withoutIds';
    return row.line <= this.#lastLineByPass[pass] && !this.#refusedLines.has(row.line);
  }

  getLookup(row: FileRow): KeyParts {
    const parts = this.#plan.getKeyParts(row, this.key);
    if (parts !== null) return parts;

    // The generated id of a row with pending references is known from its label.
    const canUseStoredId = this.key === this.#plan.space.key;
    return canUseStoredId && row.storedId !== undefined ? [row.storedId] : null;
  }

  isIntact(row: FileRow, stored: Row | null): boolean {
    if (stored === null) return false;

    const target = { stored, hiddenFields: [] };
    return !this.#listUpdatedFields(row).some((field) => changesStoredValue(row, target, field));
  }

  /** An added row proves its write by existing. An update leaves no trace but its values. */
  #listUpdatedFields(row: FileRow): readonly SpaceField[] {
    const plan = this.#plan;
    const deferredFields = plan.listDeferredReferences(row);
    const areReferencesSet = row.line <= this.#lastLineByPass.references;
    const isUpsert = !plan.isAlwaysAdded(row);

    return plan.space.fields.filter((field) => {
      if (deferredFields.includes(field)) return areReferencesSet;
      return isUpsert && plan.canChange(field) && !field.isUpdateTime;
    });
  }
}
