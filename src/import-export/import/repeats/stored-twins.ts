import { formatId } from '../../../records/model/ids.js';
import { startsAtNow } from '../../../records/model/initial-values.js';
import { readRowId, type Row } from '../../../records/model/row.js';
import type { SpaceField } from '../../../records/model/space.js';
import { everyRow } from '../../../records/query/filter.js';
import { readSortKey, type RowSortKey } from '../../../records/query/order.js';
import { leaderMode } from '../../../records/query/read-mode.js';
import { createFirstRowsRead } from '../../../records/query/read.js';
import { NotAvailableError } from '../../../replicaset/errors.js';
import type { FileProblem, RowSequence } from '../../read/row-file.js';
import type { FileJob } from '../../file-job.js';
import { batchTimeoutMs } from '../batches.js';
import { readValidValue } from '../differences.js';
import type { ImportPlan } from '../plan.js';
import { hashValues } from './row-hash.js';

/* Searches for twins: stored rows with the same values as a row without an id. repeats.ts explains when an import does so. */

/**
 * No index finds a twin, so the search is limited to the newest rows: as many as the file would add, plus this number. It allows for
 * rows that other clients have added since the previous import.
 */
const maxLaterRows = 10_000;
/** The number of rows in one read. This many rows fit into the size limit of a reply, unless they are unusually large. */
const pageRows = 500;

interface TwinSearch {
  readonly file: RowSequence;
  readonly job: FileJob;
  /** The number of rows without an id in the file. */
  readonly newRowCount: number;
}

/** Resolves to one problem for the first row that has a twin, which asks the user to confirm. The list is empty without twins. */
export async function askAboutTwins(
  plan: ImportPlan,
  { file, job, newRowCount }: TwinSearch,
): Promise<readonly FileProblem[]> {
  const fields = [...plan.file.columns.keys()].filter(isComparable);
  if (fields.length === 0) return [];

  const storedIdsByHash = new Map<number, string>();
  for await (const storedRow of readNewestRows(job, newRowCount + maxLaterRows)) {
    const hash = hashValues(fields, (field) => readValidValue(storedRow, field));
    storedIdsByHash.set(hash, formatId(readRowId(plan.space, storedRow)));
  }

  for await (const rows of file.rows()) {
    for (const row of rows) {
      if (!plan.canBeAddedTwice(row) || row.problems.length > 0) continue;

      const hash = hashValues(fields, (field) => plan.getValueOrFallback(row, field));
      const twinId = storedIdsByHash.get(hash);
      if (twinId !== undefined) return [describeTwin(row.line, twinId)];
    }
  }
  return [];
}

function describeTwin(line: number, twinId: string): FileProblem {
  const message = `This row has no id, and equals the stored row ${twinId}: give such rows their ids, remove them, or add them again with --repeated add`;
  return { line, column: null, message, question: { option: 'repeated', choices: ['add'] } };
}

function isComparable(field: SpaceField): boolean {
  const isFilledByDatabase = field.isKey || startsAtNow(field) || field.isSetOnUpdate;
  // If hidden fields were compared, the caller could guess a hidden value, and learn from a reported twin that the guess is right.
  const canBeHidden = field.permission !== null || field.readRule !== null;
  return !isFilledByDatabase && !canBeHidden;
}

/** Yields `count` stored rows, rounded up to whole pages, from the highest id down. Yields nothing if the primary index has no order. */
export async function* readNewestRows(job: FileJob, count: number): AsyncGenerator<Row> {
  const query = {
    ...createFirstRowsRead({ space: job.space, filter: everyRow, mode: leaderMode }, pageRows),
    descending: true,
  };
  let after: RowSortKey | null = null;
  let limit = Math.min(count, pageRows);
  let remainingCount = count;

  while (remainingCount > 0) {
    const store = await job.beginBatch(batchTimeoutMs);
    let rows: readonly Row[];
    try {
      const page = await store.read({ ...query, after, limit });
      rows = page.rows;
    } catch (error) {
      // A space that another program has created can have a primary index without an order.
      if (error instanceof NotAvailableError) return;
      if (limit === 1 || job.signal.aborted) throw error;

      // The page can have been too large, so it is retried with a tenth of the rows.
      limit = Math.ceil(limit / 10);
      continue;
    }
    yield* rows;

    const lastRowOfFullPage = rows[limit - 1];
    if (lastRowOfFullPage === undefined) return;
    after = readSortKey(lastRowOfFullPage, query.order);
    remainingCount -= rows.length;
  }
}
