import type { PageRequest } from '../../records/api/page.js';
import { keyOf, type Key } from '../../records/query/order.js';
import { leaderMode } from '../../records/query/read-mode.js';
import type { MaskedRow } from '../../records/store/masks.js';
import type { Store } from '../../records/store/store.js';
import { formatFailure } from '../failure.js';
import type { Transfer } from '../file-job.js';

// About 100 kB of text, which takes the event loop a few milliseconds.
const maxPageRows = 1_000;

// Several elections. A client can send a request again, but it would have to begin an export again.
const laterPageTimeoutMs = 60_000;

/** The limits on the bytes, the work and the time of one read, which a shorter page can keep. */
const codesOfLongPages: readonly unknown[] = ['LIMIT_EXCEEDED', 'FILTER_TOO_EXPENSIVE', 'DEADLINE_EXCEEDED'];

/** Reads a list from the leader, each page after the last key of the previous one. The last page can be empty. Rejects like `Store.read`. */
export async function* readPages(
  transfer: Transfer,
  { space, filter, descending, scope: { order } }: PageRequest,
): AsyncGenerator<{ readonly rows: readonly MaskedRow[]; readonly store: Store }> {
  const list = { kind: 'page', space, filter, order, descending, mode: leaderMode, before: null } as const;
  let after: Key | null = null;
  let limit = maxPageRows;
  while (true) {
    const store: Store = await transfer.nextBatch(after === null ? 0 : laterPageTimeoutMs);
    let rows: readonly MaskedRow[];
    try {
      ({ rows } = await store.read({ ...list, after, limit }));
    } catch (error) {
      if (limit === 1 || !codesOfLongPages.includes(formatFailure(error).extensions?.['code'])) throw error;
      limit = Math.ceil(limit / 10);
      continue;
    }
    yield { rows, store };
    const last = rows[limit - 1];
    if (last === undefined) return;
    after = keyOf(last, order);
  }
}
