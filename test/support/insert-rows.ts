import type { TestCluster } from './cluster.js';

interface Rows {
  readonly space: string;
  readonly first: number;
  readonly last: number;
  /** A Lua expression for the tuple, in which `id` runs from `first` to `last`. */
  readonly row: string;
}

/** A node sends no heartbeat while it applies a transaction, so a large transaction causes an election on a busy machine. */
const rowsPerTransaction = 250;

/** Inserts many rows on the leader, past the gateway. */
export async function insertRows(cluster: TestCluster, { space, first, last, row }: Rows): Promise<void> {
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
