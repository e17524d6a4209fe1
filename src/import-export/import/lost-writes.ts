import { OperatorError } from '../../base/errors.js';
import { Row } from '../../records/model/row.js';
import type { FileJob } from '../file-job.js';
import type { FileRow } from '../read/row-file.js';
import { batchTimeoutMs, readBatches } from './batches.js';
import type { ImportCheck } from './check.js';
import { changesStoredValue } from './differences.js';
import { readNewestRows } from './repeats/stored-twins.js';
import { createProgressTest, type ImportCheckpoint, type StoredIdParts } from './run.js';
import { StoredRows } from './stored-rows.js';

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
  const hasOnlyGeneratedKeys =
    plan.lookupKey === plan.space.key && checkpoints.every(({ pass }) => pass === 'withoutIds');
  if (hasOnlyGeneratedKeys) return null;

  const hasReached = createProgressTest(plan, checkpoints);
  const skippedLines = new Set([...invalidLines, ...checkpoints.flatMap(({ refused }) => refused)]);
  const isSelected = (row: FileRow) =>
    hasReached(plan.hasId(row) ? 'withIds' : 'withoutIds', row) &&
    !skippedLines.has(row.line) &&
    plan.getLookup(row) !== null;

  /** An added row proves its write by existing. An update leaves no trace but its values. */
  function isIntact(row: FileRow, stored: Row | null): boolean {
    if (stored === null) return false;
    const deferredFields = plan.listDeferredReferences(row);
    const updatedFields = plan.space.fields.filter((field) => {
      if (deferredFields.includes(field)) return hasReached('references', row);
      return !plan.isAlwaysAdded(row) && plan.canChange(field) && !field.isSetOnUpdate;
    });
    return !updatedFields.some((field) => changesStoredValue(row, { stored, hiddenFields: [] }, field));
  }
  let lostCount = 0;
  let firstLostRow: FileRow | undefined;
  for await (const rows of readBatches(file, { isSelected })) {
    const store = await job.beginBatch(batchTimeoutMs);
    const lookups = rows.map((row) => plan.getLookup(row));
    const storedRows = await new StoredRows(store, plan.space).find(plan.lookupKey, lookups);
    const lostRows = rows.filter((row, index) => !isIntact(row, storedRows[index] ?? null));
    lostCount += lostRows.length;
    firstLostRow ??= lostRows[0];
  }

  if (firstLostRow === undefined) return null;
  const parts = plan.getLookup(firstLostRow) ?? [];
  const key = plan.lookupKey.map(({ name }, index) => `${name} ${JSON.stringify(String(parts[index]))}`);
  const example = `line ${firstLostRow.line} (${key.join(', ')})`;
  if (lostCount === 1) return `no longer has ${example} as it was imported`;
  return `no longer has ${lostCount.toLocaleString('en-US')} lines as they were imported, such as ${example}`;
}
