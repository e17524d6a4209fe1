/* The progress of Tarantool processes that load data. Such a process accepts no calls, so the counters of the kernel show its work. */

import { readFile } from 'node:fs/promises';
import { formatMebibytes } from '../base/quantities.js';
import type { ReportProgress } from '../base/terminal.js';
import type { ProcessUsage } from '../tarantool/loading-node.js';
import { scaleTimeout, type WaitMeasurement } from './waits.js';

/** The unit of progress. It is large, because an idle process also reads heartbeats and status polls. */
const unitBytes = 16 * 2 ** 20;

/** Converts the usage of processes to their common progress. `timeoutMs` is extended if they have much data. */
export function summarizeLoad(usages: readonly ProcessUsage[], timeoutMs: number): WaitMeasurement {
  const memoryBytes = usages.reduce((sum, usage) => sum + usage.memoryBytes, 0);
  const ioBytes = usages.reduce((sum, usage) => sum + usage.ioBytes, 0);
  return {
    progress: Math.floor((memoryBytes + ioBytes) / unitBytes),
    timeoutMs: scaleTimeout(timeoutMs, memoryBytes),
  };
}

/** Returns a phrase such as `120 MiB in memory, 45 MiB of I/O`. */
export const describeUsage = ({ memoryBytes, ioBytes }: ProcessUsage): string =>
  `${formatMebibytes(memoryBytes)} in memory, ${formatMebibytes(ioBytes)} of I/O`;

/** Measures processes of this machine, and reports the usage of the largest. A process that has not started has no id. */
export async function measureLocalLoad(
  pids: readonly (number | undefined)[],
  { timeoutMs, onProgress }: { timeoutMs: number; onProgress?: ReportProgress | undefined },
): Promise<WaitMeasurement> {
  const usages = await Promise.all(pids.filter((pid) => pid !== undefined).map(readProcessUsage));
  const [largest] = usages.toSorted((a, b) => b.memoryBytes - a.memoryBytes);
  if (largest !== undefined) onProgress?.(describeUsage(largest));
  return summarizeLoad(usages, timeoutMs);
}

/** Reads the same counters as replicaset/load_progress.lua: see proc(5). A counter that cannot be read is 0. */
async function readProcessUsage(pid: number): Promise<ProcessUsage> {
  const status = await readFile(`/proc/${pid}/status`, 'utf8').catch(() => '');
  const io = await readFile(`/proc/${pid}/io`, 'utf8').catch(() => '');
  return {
    memoryBytes: 1024 * parseCounter(status, 'VmHWM'),
    ioBytes: parseCounter(io, 'rchar') + parseCounter(io, 'write_bytes'),
  };
}

function parseCounter(text: string, name: string): number {
  const digits = new RegExp(`^${name}:\\s*(\\d+)`, 'm').exec(text)?.[1];
  return Number(digits ?? 0);
}
