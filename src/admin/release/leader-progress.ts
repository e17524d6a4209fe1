import { setTimeout as delay } from 'node:timers/promises';
import { formatQuantity } from '../../base/quantities.js';
import type { ReportProgress } from '../../base/terminal.js';
import { describeRebuild } from '../../tarantool/rebuild-progress.js';
import type { NodeSteps } from '../node-steps.js';
import type { NodeStepResult } from '../steps/step-table.js';
import { ProcessedRows } from './processed-rows.js';

/** How far the leader of a shard has applied its declaration. */
export type LeaderProgress = NodeStepResult<'release.progress'> & {
  readonly shard: NodeSteps['shards']['all'][number];
  readonly leader: string;
};

const pollIntervalMs = 1_000;

export function readLeaderProgress(nodes: NodeSteps): Promise<readonly LeaderProgress[]> {
  return Promise.all(
    nodes.shards.all.map(async (shard) => {
      const { node, result } = await nodes.runOnLeader(shard, 'release.progress');
      return { ...result, shard, leader: node };
    }),
  );
}

/** Returns what the leaders are doing to their rows, or null if there is nothing to say. */
export function describeWork(leaders: readonly LeaderProgress[], processedRows: number): string | null {
  const rebuilds = leaders.flatMap(({ rebuild }) => rebuild ?? []);
  // Shards work in parallel, so the slowest shard decides the time that is left.
  const [slowest] = rebuilds.toSorted((a, b) => (b.seconds_left ?? 0) - (a.seconds_left ?? 0));
  if (slowest !== undefined) return describeRebuild(slowest);
  if (leaders.some(isOnlySnapshotLeft)) return 'writing a snapshot';
  return processedRows > 0 ? `${formatQuantity(processedRows, 'row')} processed` : null;
}

const isOnlySnapshotLeft = (progress: LeaderProgress) => progress.is_snapshot_due && !progress.is_changing;

export const hasFailedStep = ({ remaining }: LeaderProgress): boolean =>
  remaining.some((step) => step.has_failed);

function hasEnded(progress: LeaderProgress): boolean {
  if (!progress.is_ensured) return false;
  return progress.remaining.length === 0 || hasFailedStep(progress);
}

/** Resolves when each leader has made the changes of its declaration, or has failed to. Reports their work meanwhile. */
export async function waitForChanges(nodes: NodeSteps, onProgress: ReportProgress): Promise<void> {
  const processedRows = new ProcessedRows();
  for (;;) {
    const leaders = await readLeaderProgress(nodes);
    if (leaders.every(hasEnded)) return;

    const work = describeWork(leaders, processedRows.record(leaders));
    if (work !== null) onProgress(work);
    await delay(pollIntervalMs, undefined, { signal: nodes.signal });
  }
}

/** Settles as `planning` does, and meanwhile reports how many rows the leaders have read. A row counts once for each scan. */
export async function reportPlanProgress<Plan>(
  planning: Promise<Plan>,
  { nodes, onProgress }: { readonly nodes: NodeSteps; readonly onProgress: ReportProgress },
): Promise<Plan> {
  const planned = new AbortController();
  // The polls end only by rejecting, and the plan reports any failure of the nodes itself.
  reportReadRows(nodes.withSignal(planned.signal), onProgress).catch(() => {});
  try {
    return await planning;
  } finally {
    planned.abort();
  }
}

async function reportReadRows(nodes: NodeSteps, onProgress: ReportProgress): Promise<never> {
  const processedRows = new ProcessedRows();
  for (;;) {
    const rowCount = processedRows.record(await readLeaderProgress(nodes));
    if (rowCount > 0) onProgress(`${formatQuantity(rowCount, 'row')} read`);
    await delay(pollIntervalMs, undefined, { signal: nodes.signal });
  }
}
