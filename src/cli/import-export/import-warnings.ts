import { formatQuantity } from '../../base/quantities.js';
import type { ClusterDefinition } from '../../config/cluster-config.js';
import { formatFailure } from '../../import-export/failure.js';
import type { FileJob } from '../../import-export/file-job.js';
import { batchTimeoutMs } from '../../import-export/import/batches.js';
import type { ImportCheck } from '../../import-export/import/check.js';
import { writePasses } from '../../import-export/import/run.js';
import { quoteExcerpt } from '../../import-export/read/row-file.js';
import { readChangeLogEnd } from '../../records/protocol/changes.js';
import { waitForView } from '../../replicaset/replica-set.js';
import { findLeaderStatus } from '../../shards/observed-shards.js';
import type { OpenShards } from '../../shards/open-shards.js';
import type { NodeStatus } from '../../tarantool/node-status.js';
import { describeTasksOfImport } from '../tasks/caused-tasks.js';
import { readChangeLogLimits, type ChangeLogLimits } from './change-log-limits.js';

/** Where an import writes: the cluster, its replica sets, and the space, which is `job.space`. */
interface ImportDestination {
  readonly cluster: ClusterDefinition;
  readonly shards: OpenShards;
  readonly job: FileJob;
}

/** How much of the change log an import fills, by the limit that it reaches first. */
interface ChangeLogUsage {
  /** 1 means the whole log. */
  readonly share: number;
  readonly description: string;
  /** The setting of config.yaml that raises the limit. */
  readonly setting: string;
}

/** The share of the change log that an import must fill to get a warning. A smaller import leaves most of the history in place. */
const minShareForWarning = 1 / 2;

/** Returns what an operator should know before an import writes. `check` is the result of validating the whole file. */
export async function warnBeforeWriting(
  check: ImportCheck,
  destination: ImportDestination,
): Promise<readonly string[]> {
  const leader = await waitForLeader(destination);
  const warnings = [...warnOfFieldsSetOnUpdate(check)];
  if (leader === null) return warnings;

  warnings.push(...(await warnOfChangeLog(check, leader, destination)));
  const updated = check.counts.updated - (check.unchangedCount ?? 0) + check.rowsByPass.references;
  warnings.push(...(await describeTasksOfImport({ added: check.counts.added, updated }, destination)));
  return warnings;
}

/** Resolves to the leader of the first shard, or to null after a timeout. The first write will report the missing leader. */
async function waitForLeader({ shards, job }: ImportDestination): Promise<NodeStatus | null> {
  const [shard] = shards.all;
  if (shard === undefined) return null;

  const signal = AbortSignal.any([job.signal, AbortSignal.timeout(batchTimeoutMs)]);
  await waitForView(shard.replicaSet, (view) => findLeaderStatus(view) !== null, signal).catch(() => {});
  return findLeaderStatus(shard.replicaSet.view);
}

/** Warns of columns for fields that each update sets. The command has no token, and so no claims. */
function warnOfFieldsSetOnUpdate({ plan, counts }: ImportCheck): readonly string[] {
  if (counts.updated === 0) return [];

  const warnings: string[] = [];
  for (const [field, header] of plan.file.columns) {
    if (field.isSetOnUpdate)
      warnings.push(
        `The column ${quoteExcerpt(header)} is skipped for stored rows: their update sets it to ${field.updateClaim === null ? 'now' : 'null'}`,
      );
  }
  return warnings;
}

/** Warns if the import would make its space the largest of the change log, which a full log trims first. `undo` depends on that log. */
async function warnOfChangeLog(
  check: ImportCheck,
  leader: NodeStatus,
  destination: ImportDestination,
): Promise<readonly string[]> {
  const { cluster, shards, job } = destination;
  if (leader.memory === null || leader.name === null) return [];

  const limits = await readChangeLogLimits(cluster.path, {
    name: leader.name,
    memoryBytes: leader.memory.limit,
  });
  // The rows of a sharded space spread over the logs of all shards.
  const logCount = job.space.shardingKey === null ? 1 : shards.all.length;
  const totalLimits = { maxRows: logCount * limits.maxRows, maxBytes: logCount * limits.maxBytes };
  const { share, description, setting } = estimateLogUsage(check, totalLimits);
  if (share < minShareForWarning) return [];
  if (!(await areChangesRecorded(destination))) return [];

  const consequence =
    share >= 1
      ? 'undo can take back neither all of this import nor earlier changes of this space'
      : 'undo soon loses the oldest changes of this space, and then those of this import';
  return [`This import adds ${description}: ${consequence}. Make a backup first, or raise ${setting}`];
}

function estimateLogUsage(
  { rowsByPass, changeBytes }: ImportCheck,
  { maxRows, maxBytes }: ChangeLogLimits,
): ChangeLogUsage {
  // An import writes in several passes over the file, and each written row is one change.
  const changeCount = writePasses.reduce((sum, pass) => sum + rowsByPass[pass], 0);
  const shareOfRows = changeCount / maxRows;
  const shareOfBytes = changeBytes / maxBytes;

  if (shareOfRows > shareOfBytes) {
    const description = `${formatQuantity(changeCount, 'change')} to the change log, which holds ${maxRows.toLocaleString('en-US')}`;
    return { share: shareOfRows, description, setting: 'changes.max_rows' };
  }
  const description = `about ${formatMebibytes(changeBytes)} to the change log, which holds ${formatMebibytes(maxBytes)}`;
  return { share: shareOfBytes, description, setting: 'changes.max_bytes' };
}

const formatMebibytes = (bytes: number): string => `${(bytes / 2 ** 20).toFixed(1)} MiB`;

/** Finds out whether the space has a change log, by asking the first shard for the end of that log. */
async function areChangesRecorded({ shards, job }: ImportDestination): Promise<boolean> {
  const [shard] = shards.all;
  if (shard === undefined) return false;

  const { space, context, signal } = job;
  const isSharded = space.shardingKey !== null && shards.bucketCount !== null;
  // A request for a sharded space names the buckets to read; true means all buckets of the shard.
  const target = isSharded ? { space, buckets: true as const } : { space };
  try {
    await readChangeLogEnd(shard.replicaSet, target, {
      deadlineAt: context.clock.now() + batchTimeoutMs,
      signal,
    });
    return true;
  } catch (error) {
    // Only these codes prove that there is no log. After any other error, a log is assumed, so that the warning is not lost.
    const code = formatFailure(error).extensions?.['code'];
    return code !== 'CHANGES_NOT_RECORDED' && code !== 'NOT_AVAILABLE';
  }
}
