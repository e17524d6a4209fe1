import { formatId } from '../../../records/model/ids.js';
import { idOf, type Row } from '../../../records/model/row.js';
import type { SpaceField } from '../../../records/model/space.js';
import { everyRow } from '../../../records/query/filter.js';
import { keyOf, type Key } from '../../../records/query/order.js';
import { leaderMode } from '../../../records/query/read-mode.js';
import { firstRows } from '../../../records/query/read.js';
import { NotAvailableError } from '../../../replicaset/errors.js';
import type { Problem, Rows } from '../../read/row-file.js';
import type { Transfer } from '../../file-job.js';
import { batchTimeoutMs } from '../batches.js';
import { readStored } from '../differences.js';
import type { Plan } from '../plan.js';
import { hashValues } from './row-hash.js';

/* An upsert by id adds the rows without one, so its repetition would double them. A twin is a stored row with the same values. */

/** How many rows other clients may have added since the twins. No index finds a twin, so the search must end somewhere. */
const maxLaterRows = 10_000;
/** Fits the limit of a reply unless the rows are unusually large. */
const pageRows = 500;

interface Search {
  readonly file: Rows;
  readonly transfer: Transfer;
  /** The number of rows without an id. */
  readonly count: number;
}

/** A question if a row without an id equals one of the stored rows with the highest ids. Rejects like a read. */
export async function askAboutTwins(
  plan: Plan,
  { file, transfer, count }: Search,
): Promise<readonly Problem[]> {
  const fields = [...plan.file.columns.keys()].filter(isComparable);
  if (fields.length === 0) return [];
  const ids = new Map<number, string>();
  for await (const row of readNewest(transfer, count + maxLaterRows))
    ids.set(
      hashValues(fields, (field) => readStored(row, field)),
      formatId(idOf(plan.space, row)),
    );
  for await (const rows of file.rows())
    for (const row of rows) {
      if (!plan.canDouble(row) || row.problems.length > 0) continue;
      const id = ids.get(hashValues(fields, (field) => plan.valueOf(row, field)));
      if (id === undefined) continue;
      const message = `This row has no id, and equals the stored row ${id}: give such rows their ids, remove them, or add them again with --repeated add`;
      return [{ line: row.line, column: null, message, question: { option: 'repeated', choices: ['add'] } }];
    }
  return [];
}

/** False for what the node fills in, and for a field that can be hidden, whose value the question would confirm. */
const isComparable = (field: SpaceField): boolean =>
  !field.isKey &&
  !field.defaultsToNow &&
  !field.isUpdateTime &&
  field.permission === null &&
  field.readRule === null;

/** Yields about `count` rows, from the highest id down; none if the primary index has no order. */
export async function* readNewest(transfer: Transfer, count: number): AsyncGenerator<Row> {
  const page = {
    ...firstRows({ space: transfer.space, filter: everyRow, mode: leaderMode }, pageRows),
    descending: true,
  };
  let after: Key | null = null;
  let limit = Math.min(count, pageRows);
  for (let left = count; left > 0;) {
    const store = await transfer.nextBatch(batchTimeoutMs);
    let rows: readonly Row[];
    try {
      ({ rows } = await store.read({ ...page, after, limit }));
    } catch (error) {
      // An existing space can have a primary index without an order.
      if (error instanceof NotAvailableError) return;
      if (limit === 1 || transfer.signal.aborted) throw error;
      limit = Math.ceil(limit / 10);
      continue;
    }
    yield* rows;
    const last = rows[limit - 1];
    if (last === undefined) return;
    after = keyOf(last, page.order);
    left -= rows.length;
  }
}
