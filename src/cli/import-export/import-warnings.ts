import type { ClusterDefinition } from '../../config/cluster-config.js';
import { formatFailure } from '../../import-export/failure.js';
import { batchTimeoutMs } from '../../import-export/import/batches.js';
import type { Check } from '../../import-export/import/check.js';
import { passes } from '../../import-export/import/run.js';
import { quote } from '../../import-export/read/row-file.js';
import type { Transfer } from '../../import-export/file-job.js';
import { hasSerialIds } from '../../records/model/space.js';
import { getEnd } from '../../records/protocol/changes.js';
import { waitForView } from '../../replicaset/replica-set.js';
import { statusOfLeader } from '../../shards/observed-shards.js';
import type { OpenShards } from '../../shards/open-shards.js';
import type { NodeStatus } from '../../tarantool/node-status.js';
import { readChangeLogLimits } from './change-log-limits.js';
import { counted } from './import-text.js';

interface Scope {
  readonly cluster: ClusterDefinition;
  readonly shards: OpenShards;
  readonly transfer: Transfer;
}

/** What an operator should know before the rows of a checked file are written. Rejects like a read. */
export async function warnBeforeWriting(check: Check, scope: Scope): Promise<readonly string[]> {
  const leader = await findLeader(scope);
  const aboutNodes =
    leader === null
      ? []
      : [...warnOfOlderNode(check, leader), ...(await warnOfChangeLog(check, leader, scope))];
  return [...warnOfUpdateTimes(check), ...aboutNodes];
}

/** The leader of the first shard. Null if it has none in time, which the first write reports. */
async function findLeader({ shards, transfer }: Scope): Promise<NodeStatus | null> {
  const [shard] = shards.all;
  if (shard === undefined) return null;
  const signal = AbortSignal.any([transfer.signal, AbortSignal.timeout(batchTimeoutMs)]);
  await waitForView(shard.replicaSet, (view) => statusOfLeader(view) !== null, signal).catch(() => {});
  return statusOfLeader(shard.replicaSet.view);
}

function warnOfUpdateTimes({ plan, counts }: Check): readonly string[] {
  if (counts.updated === 0) return [];
  return [...plan.file.columns]
    .filter(([field]) => field.isUpdateTime)
    .map(
      ([, header]) => `The column ${quote(header)} is skipped for stored rows: their update sets it to now`,
    );
}

function warnOfOlderNode(
  { plan: { space }, work }: Check,
  { packageVersion = '0.0.0' }: NodeStatus,
): readonly string[] {
  const hasSequence = hasSerialIds(space) && space.shardingKey === null;
  if (!hasSequence || work.withIds === 0 || !/^0\.[0-5]\./.test(packageVersion)) return [];
  return [
    'The leader is older than version 0.6.0, so later generated ids can be lower than those of this file',
  ];
}

/** An import that takes less of the log leaves most of the history. */
const notableShare = 1 / 2;

async function warnOfChangeLog(check: Check, leader: NodeStatus, scope: Scope): Promise<readonly string[]> {
  const { cluster, shards, transfer } = scope;
  if (leader.memory === null || leader.name === null) return [];
  const limits = await readChangeLogLimits(cluster.path, {
    name: leader.name,
    memoryBytes: leader.memory.limit,
  });
  const logCount = transfer.space.shardingKey === null ? 1 : shards.all.length;
  const entries = passes.reduce((sum, pass) => sum + check.work[pass], 0);
  const byRows = entries / (logCount * limits.maxRows);
  const byBytes = check.changeBytes / (logCount * limits.maxBytes);
  const share = Math.max(byRows, byBytes);
  if (share < notableShare || !(await isRecorded(scope))) return [];
  const size =
    byRows > byBytes
      ? `${counted(entries, 'change')} to the change log, which holds ${(logCount * limits.maxRows).toLocaleString('en-US')}`
      : `about ${formatMebibytes(check.changeBytes)} to the change log, which holds ${formatMebibytes(logCount * limits.maxBytes)}`;
  const effect =
    share >= 1
      ? 'undo can take back neither all of this import nor earlier changes of any space'
      : 'undo loses the oldest changes of all spaces, and soon those of this import';
  const setting = byRows > byBytes ? 'changes.max_rows' : 'changes.max_bytes';
  return [`This import adds ${size}: ${effect}. Make a backup first, or raise ${setting}`];
}

const formatMebibytes = (bytes: number): string => `${(bytes / 2 ** 20).toFixed(1)} MiB`;

async function isRecorded({ shards, transfer: { space, context, signal } }: Scope): Promise<boolean> {
  const [shard] = shards.all;
  if (shard === undefined) return false;
  try {
    const target = {
      space,
      ...(space.shardingKey !== null && shards.bucketCount !== null && { buckets: true as const }),
    };
    await getEnd(shard.replicaSet, target, { deadlineAt: context.clock.now() + batchTimeoutMs, signal });
    return true;
  } catch (error) {
    // After any other error, a needless warning is better than none.
    const code = formatFailure(error).extensions?.['code'];
    return code !== 'CHANGES_NOT_RECORDED' && code !== 'NOT_AVAILABLE';
  }
}
