import { readFile } from 'node:fs/promises';

interface ProcessUsage {
  /** User and system time of all threads. */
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
  const usages = await Promise.all(pids.map((child) => readUsage(Number(child))));
  return [parseUsage(stat, status), ...usages].reduce((sum, usage) => ({
    cpuMs: sum.cpuMs + usage.cpuMs,
    residentBytes: sum.residentBytes + usage.residentBytes,
  }));
}

export function parseUsage(stat: string, status: string): ProcessUsage {
  // "pid (name) state ppid ...": the name can contain parentheses and spaces. utime is the 14th field.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  const ticks = Number(fields[11]) + Number(fields[12]);
  const kilobytes = Number(/^VmRSS:\s*(\d+) kB$/m.exec(status)?.[1]);
  return { cpuMs: ticks * msPerTick, residentBytes: kilobytes * 1024 };
}
