import { setTimeout as delay } from 'node:timers/promises';
import { formatQuantity } from '../../base/quantities.js';
import type { ReportProgress } from '../../base/terminal.js';
import type { NodeSteps } from '../node-steps.js';
import { ProcessedRows } from './processed-rows.js';

const pollIntervalMs = 1_000;

/** Settles as `planning` does, and meanwhile reports how many rows the leaders have read. A row counts once for each scan. */
export async function reportPlanProgress<Plan>(
  planning: Promise<Plan>,
  { nodes, onProgress }: { readonly nodes: NodeSteps; readonly onProgress: ReportProgress },
): Promise<Plan> {
  const planned = new AbortController();
  // The polls end only by rejecting, and the plan reports any failure of the nodes itself.
  pollLeaders(nodes.withSignal(planned.signal), onProgress).catch(() => {});
  try {
    return await planning;
  } finally {
    planned.abort();
  }
}

async function pollLeaders(nodes: NodeSteps, onProgress: ReportProgress): Promise<never> {
  const processedRows = new ProcessedRows();
  for (;;) {
    const readings = await Promise.all(
      nodes.shards.all.map(async (shard) => {
        const { node, result } = await nodes.runOnLeader(shard, 'release.progress');
        return { shard, leader: node, processed_rows: result.processed_rows };
      }),
    );
    const rowCount = processedRows.record(readings);
    if (rowCount > 0) onProgress(`${formatQuantity(rowCount, 'row')} read`);
    await delay(pollIntervalMs, undefined, { signal: nodes.signal });
  }
}
