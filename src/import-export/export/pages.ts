import { isDerived } from '../../records/model/space.js';
import { readSortKey, type RowSortKey } from '../../records/query/order.js';
import { chooseProjection } from '../../records/query/projection.js';
import { leaderMode } from '../../records/query/read-mode.js';
import type { SharedMoment } from '../../records/query/read.js';
import type { MaskedRow } from '../../records/store/masks.js';
import type { Store } from '../../records/store/store.js';
import { formatFailure } from '../failure.js';
import type { ExportPlan } from './plans.js';

/** A page of this size is about 100 kB of text, which occupies the event loop for a few milliseconds. */
const maxPageRows = 1_000;

/**
 * Long enough for several leader elections, because a failure after the first page makes the client repeat the whole export.
 * Shorter than the 60 s after which proxies cut off a silent response, so that the last line can say why the export has failed.
 */
export const laterPageTimeoutMs = 50_000;

/** The error codes for a read that takes too many bytes, too much work or too much time. A shorter page can succeed. */
const pageTooLongCodes: readonly unknown[] = ['LIMIT_EXCEEDED', 'FILTER_TOO_EXPENSIVE', 'DEADLINE_EXCEEDED'];

const isPageTooLong = (error: unknown): boolean =>
  pageTooLongCodes.includes(formatFailure(error).extensions?.['code']);

export interface ExportPage {
  readonly rows: readonly MaskedRow[];
  /** The store that has read the rows. */
  readonly store: Store;
  /** The key after which the next page begins. Null for the last page. */
  readonly endKey: RowSortKey | null;
}

/**
 * Reads the matching rows after `startKey` from the leader, by keyset pagination, and all from one moment. The last page
 * can be empty. A page that is too long is retried with a tenth of the rows. Rejects like `Store.read`.
 */
export async function* readPages(
  { job, request, columns }: ExportPlan,
  startKey: RowSortKey | null,
  sharedMoment: SharedMoment,
): AsyncGenerator<ExportPage> {
  const { space, filter, descending, scope } = request;
  const { order } = scope;
  const query = { kind: 'page', space, filter, order, descending, mode: leaderMode, before: null } as const;
  const usedFields = [...columns.map(({ field }) => field), ...order.parts];
  const fields = usedFields.some(isDerived) ? chooseProjection(space, usedFields) : undefined;
  let after = startKey;
  let limit = maxPageRows;

  while (true) {
    // The first page has only the normal timeout of a request.
    const isFirstPage: boolean = after === null;
    const minTimeoutMs: number = isFirstPage ? 0 : laterPageTimeoutMs;
    const store: Store = await job.beginBatch(minTimeoutMs);
    let rows: readonly MaskedRow[];
    try {
      const page = await store.read({ ...query, fields, after, limit, sharedMoment });
      rows = page.rows;
    } catch (error) {
      if (limit === 1 || !isPageTooLong(error)) throw error;
      limit = Math.ceil(limit / 10);
      continue;
    }
    const lastRowOfFullPage = rows[limit - 1];
    after = lastRowOfFullPage === undefined ? null : readSortKey(lastRowOfFullPage, order);
    yield { rows, store, endKey: after };
    if (after === null) return;
  }
}
