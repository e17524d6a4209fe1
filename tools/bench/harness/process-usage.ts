import { readFile } from 'node:fs/promises';

interface ProcessUsage {
  /** User and system time of all threads, and of children that have exited. */
  readonly cpuMs: number;
  readonly residentBytes: number;
}

/** The kernel reports CPU time in units of 1/100 s (USER_HZ). */
const msPerTick = 10;

/** Usage of a process and its children, from proc(5). Rejects if there is no such process. */
export async function readUsage(pid: number): Promise<ProcessUsage> {
  const [stat, status, children] = await Promise.all([
    readFile(`/proc/${pid}/stat`, 'utf8'),
    readFile(`/proc/${pid}/status`, 'utf8'),
    readFile(`/proc/${pid}/task/${pid}/children`, 'utf8'),
  ]);
  const pids = children.split(' ').filter((child) => child !== '');
  // A child can exit meanwhile, as the workers of PostgreSQL do.
  const results = await Promise.allSettled(pids.map((child) => readUsage(Number(child))));
  const usages = results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []));
  return [parseUsage(stat, status), ...usages].reduce((sum, usage) => ({
    cpuMs: sum.cpuMs + usage.cpuMs,
    residentBytes: sum.residentBytes + usage.residentBytes,
  }));
}

/** The CPU time of the first thread of a process. In Tarantool, that thread runs all transactions. */
export async function readMainThreadCpuMs(pid: number): Promise<number> {
  return parseUsage(await readFile(`/proc/${pid}/task/${pid}/stat`, 'utf8'), '').cpuMs;
}

export function parseUsage(stat: string, status: string): ProcessUsage {
  // "pid (name) state ppid ...": the name can contain parentheses and spaces. Fields 14 to 17 are utime, stime, cutime and cstime.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  const ticks = fields.slice(11, 15).reduce((sum, field) => sum + Number(field), 0);
  const kilobytes = Number(/^VmRSS:\s*(\d+) kB$/m.exec(status)?.[1]);
  return { cpuMs: ticks * msPerTick, residentBytes: kilobytes * 1024 };
}
