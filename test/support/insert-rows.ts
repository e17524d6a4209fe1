import type { TestCluster } from './cluster.js';

export interface Rows {
  readonly space: string;
  readonly first: number;
  readonly last: number;
  /** A Lua expression for the tuple, in which `id` runs from `first` to `last`. */
  readonly row: string;
  /** For large rows: their approximate size. */
  readonly rowBytes?: number;
}

/** A node sends no heartbeat while it applies a transaction, so a large transaction causes an election on a busy machine. */
const maxTransaction = { rows: 250, bytes: 2 ** 20 };

/** Inserts many rows on the leader, past the gateway. */
export async function insertRows(cluster: TestCluster, rows: Rows): Promise<void> {
  const { space, first, last, row, rowBytes = 0 } = rows;
  const rowsPerTransaction = Math.min(maxTransaction.rows, Math.ceil(maxTransaction.bytes / rowBytes));
  const leader = await cluster.waitForLeader();
  const insert = `
    local space, first, last = ...
    box.begin()
    for id = first, last do box.space[space]:insert(${row}) end
    require('replicaset.leadership').commit()`;
  for (let start = first; start <= last; start += rowsPerTransaction) {
    const end = Math.min(last, start + rowsPerTransaction - 1);
    await cluster.evaluate(leader, insert, space, start, end);
  }
}
