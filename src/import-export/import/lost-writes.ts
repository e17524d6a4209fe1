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

/** Resolves to a sentence for each kind of row that the checkpoints record, but that is gone, or lacks the values of its update. */
export async function describeLostWrites(
  check: ImportCheck,
  checkpoints: readonly ImportCheckpoint[],
  job: FileJob,
): Promise<readonly string[]> {
  if (checkpoints.length === 0) return [];

  const losses = [await describeLostLines(check, checkpoints, job), await describeLostIds(checkpoints, job)];
  return losses.filter((loss) => loss !== null).map((loss) => `${job.space.name} ${loss}`);
}

/** @throws OperatorError, which names the ways to go on, if there are losses */
export function assertNoLosses(losses: readonly string[]): void {
  if (losses.length === 0) return;

  throw new OperatorError(
    'The import cannot continue, because rows that it has written are gone or changed',
    [
      ...losses,
      'if that was on purpose, use --force-resume. It leaves these rows as they are',
      'to start over, take back the remaining rows with `undo SPACE --operation import --since TIME`, and use --restart',
      'if all rows have ids, --restart --upsert needs no undo, but overwrites later changes to them',
    ],
  );
}

/** A row with a generated id cannot be looked up. The highest id after a batch of such rows stands for that batch. */
async function describeLostIds(
  checkpoints: readonly ImportCheckpoint[],
  job: FileJob,
): Promise<string | null> {
  let firstLostId: StoredIdParts | null = null;
  let doubtfulCount = 0;
  for (const { lastId, added } of checkpoints) {
    if (lastId === undefined || (await isIdStored(lastId, job))) continue;
    firstLostId ??= lastId;
    doubtfulCount += added;
  }

  if (firstLostId === null) return null;
  const count = doubtfulCount.toLocaleString('en-US');
  return `no longer has the row ${firstLostId.join(', ')}, and may lack up to ${count} of the rows without an id`;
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
  let firstLostRow: FileRow | undefined;
  for await (const rows of readBatches(file, isVerifiable)) {
    const store = await job.beginBatch(batchTimeoutMs);
    const lookups = rows.map((row) => written.getLookup(row));
    const storedRows = await new StoredRows(store, plan.space).find(written.key, lookups);
    const lostRows = rows.filter((row, index) => !written.isIntact(row, storedRows[index] ?? null));
    lostCount += lostRows.length;
    firstLostRow ??= lostRows[0];
  }

  if (firstLostRow === undefined) return null;
  const example = `line ${firstLostRow.line} (${written.describeKey(firstLostRow)})`;
  if (lostCount === 1) return `no longer has ${example} as it was imported`;
  return `no longer has ${lostCount.toLocaleString('en-US')} lines as they were imported, such as ${example}`;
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

  /** Returns a text such as `sku "A-1"`. */
  describeKey(row: FileRow): string {
    const parts = this.getLookup(row) ?? [];
    return this.key.map(({ name }, index) => `${name} ${JSON.stringify(String(parts[index]))}`).join(', ');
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
