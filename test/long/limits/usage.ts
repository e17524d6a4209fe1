import { readFile, writeFile } from 'node:fs/promises';
import { readUsage } from '../../../tools/bench/harness/process-usage.js';
import { mebibyte } from './story.js';

/** What a process has used since a moment. Other load on the machine changes neither number much. */
export interface Usage {
  readonly cpuMs: number;
  /** By how much the resident memory has exceeded that of the start, at its peak. */
  readonly growthMiB: number;
}

/** Resolves to a function that reads the usage since this call. */
export async function startMeter(pid: number): Promise<() => Promise<Usage>> {
  // Resets the peak of the resident memory: proc(5).
  await writeFile(`/proc/${pid}/clear_refs`, '5');
  const start = await readUsage(pid);
  return async () => {
    const { cpuMs } = await readUsage(pid);
    const status = await readFile(`/proc/${pid}/status`, 'utf8');
    const peakBytes = 1024 * Number(/^VmHWM:\s*(\d+) kB$/m.exec(status)?.[1]);
    return {
      cpuMs: cpuMs - start.cpuMs,
      growthMiB: Math.round((peakBytes - start.residentBytes) / mebibyte),
    };
  };
}
