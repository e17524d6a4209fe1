import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { z } from 'zod';
import { type ArchiveSite, restoreArchive } from '../../testkit/archive/commands.js';
import type { PrivateCluster } from '../../testkit/private-cluster.js';
import { waitFor } from '../../testkit/wait-for.js';
import type { StoredLedger } from '../checks/check-restores.js';
import { ledgerExpression, storedLedgerSchema } from '../clients/ledger.js';
import { shopSpaces } from '../clients/shop.js';

/** The data of the leader. */
export interface ClusterData {
  readonly ledger: StoredLedger;
  /** The number of rows and their checksum, for each space of the other workloads. */
  readonly digests: Readonly<Record<string, string>>;
}

const otherSpaces = ['employees', 'departments', ...Object.keys(shopSpaces)];
const readDigests = `local digests = {}
  for _, name in ipairs(...) do
    local checksum, count = require('digest').crc32.new(), 0
    for _, row in box.space[name]:pairs() do
      checksum:update(require('msgpack').encode(row))
      count = count + 1
    end
    digests[name] = ('%d rows with the checksum %d'):format(count, checksum:result())
  end
  return digests`;
const startTimeoutMs = 60_000;

export async function readClusterData(cluster: PrivateCluster): Promise<ClusterData> {
  const leader = await cluster.waitForLeader();
  const ledger = await cluster.evaluate(leader, `return ${ledgerExpression}`);
  const digests = await cluster.evaluate(leader, readDigests, otherSpaces);
  return {
    ledger: storedLedgerSchema.parse(ledger),
    digests: z.record(z.string(), z.string()).parse(digests),
  };
}

/** Kills all nodes at once, and removes their data. Keeps their logs as evidence. */
export async function destroyNodes(cluster: PrivateCluster): Promise<void> {
  await cluster.killAll();
  for (const name of cluster.names) {
    const { logPath } = cluster.process(name);
    const log = await readFile(logPath);
    await cluster.wipe(name);
    await writeFile(logPath, log);
  }
}

/** Restores the newest state on all nodes, and starts them. Resolves when they have a leader. */
export async function restoreNodes(cluster: PrivateCluster, site: ArchiveSite): Promise<void> {
  await restoreArchive(site, { dataDir: join(cluster.directory, 'data') });
  await cluster.restart(...cluster.names);
  const areRunning = async () => (await cluster.truth()).length === cluster.names.length;
  await waitFor('all restored nodes respond', areRunning, { timeoutMs: startTimeoutMs });
  await cluster.waitForLeader();
}
