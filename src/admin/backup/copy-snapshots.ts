import { randomUUID } from 'node:crypto';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { z } from 'zod';
import { OperatorError } from '../../base/errors.js';
import type { NodeSteps } from '../node-steps.js';
import { fileName, selectSnapshotFiles } from './manifest.js';

export type CopiedShard = Record<'name' | 'node', string> & z.infer<typeof snapshotReply>;

/** A tenth of the lease in records/operator/backup.lua. */
const renewalMs = 1_000;
/** Enough for a rolling restart that moves the leadership twice. */
const maxAttempts = 3;

const snapshotReply = z.object({
  time: z.number().transform((seconds) => new Date(seconds * 1000).toISOString()),
  files: z.array(z.string()).transform(selectSnapshotFiles),
  shardIndex: z.union([z.string(), z.number()]),
});

class LostLeaderError extends OperatorError {}

/** Copies a new snapshot of each leader into `folder`/SHARD. Begins again after a failover. Rejects with OperatorError. */
export async function copySnapshots(nodes: NodeSteps, folder: string): Promise<readonly CopiedShard[]> {
  const id = randomUUID();
  for (let attempt = 1; ; attempt++) {
    const leases: Lease[] = [];
    try {
      for (const shard of nodes.shards.all) {
        const { node } = await nodes.onLeader(shard, 'backup.begin', { id });
        leases.push(keepLease(nodes, { id, node, name: shard.name }));
      }
      return await copyLeased(leases, folder);
    } catch (error) {
      if (!(error instanceof LostLeaderError) || attempt === maxAttempts) throw error;
    } finally {
      await Promise.all(leases.map(({ end }) => end()));
    }
  }
}

async function copyLeased(leases: readonly Lease[], folder: string): Promise<readonly CopiedShard[]> {
  await Promise.all(leases.map(({ run }) => run('wait_for_moves')));
  const snapshots = await Promise.all(
    leases.map(async (lease) => ({ lease, ...(await takeSnapshot(lease)) })),
  );
  await Promise.all(leases.map(({ run }) => run('release_buckets')));
  for (const { lease, files } of snapshots) {
    await rm(join(folder, lease.name), { recursive: true, force: true });
    for (const name of files) {
      const path = join(folder, lease.name, name);
      await mkdir(dirname(path), { recursive: true });
      await writeFile(path, chunksOf(lease, name), { mode: 0o600, flush: true });
    }
  }
  return snapshots.map(({ lease: { name, node }, ...snapshot }) => ({ name, node, ...snapshot }));
}

async function takeSnapshot({ run, node }: Lease): Promise<z.infer<typeof snapshotReply>> {
  const snapshot = snapshotReply.parse(await run('snapshot'));
  const unknown = snapshot.files.find((name) => !fileName.safeParse(name).success);
  if (unknown === undefined) return snapshot;
  throw new OperatorError(`The snapshot of ${node} has an unknown kind of file, ${unknown}`, [
    'upgrade this package, or see "By hand" in docs/backup.md',
  ]);
}

async function* chunksOf({ run }: Lease, name: string): AsyncGenerator<Buffer> {
  for (let offset = 0; ;) {
    const chunk = Buffer.from(z.string().parse(await run('read', { name, offset })), 'base64url');
    if (chunk.length === 0) return;
    offset += chunk.length;
    yield chunk;
  }
}

type Lease = ReturnType<typeof keepLease>;

/** Renews the lease of a node until `end`. */
function keepLease(nodes: NodeSteps, { id, node, name }: Record<'id' | 'node' | 'name', string>) {
  const ended = new AbortController();
  // After a failure, the lease expires.
  const tell = (step: string) => nodes.onNode(node, `backup.${step}`, { id }).catch(() => {});
  const renewing = (async () => {
    while (await delay(renewalMs, true, { signal: ended.signal }).catch(() => false)) await tell('renew');
    await tell('finish');
  })();
  const run = async (step: string, argument = {}): Promise<unknown> => {
    const result = await nodes.onNode(node, `backup.${step}`, { id, ...argument });
    if (result != null) return result;
    throw new LostLeaderError(`${node} has failed or stopped leading`, ['run check, and repeat the backup']);
  };
  const end = (): Promise<void> => {
    ended.abort();
    return renewing;
  };
  return { name, node, run, end };
}
