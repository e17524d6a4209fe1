import { readFile, readdir } from 'node:fs/promises';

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

/** The CPU time of several processes and their children. Rejects like `readUsage`. */
export async function readTotalCpuMs(pids: readonly number[]): Promise<number> {
  const usages = await Promise.all(pids.map(readUsage));
  return usages.reduce((sum, { cpuMs }) => sum + cpuMs, 0);
}

/** The CPU time of the first thread of a process. In Tarantool, that thread runs all transactions. */
export async function readMainThreadCpuMs(pid: number): Promise<number> {
  return readThreadCpuMs(`/proc/${pid}/task/${pid}`);
}

async function readThreadCpuMs(folder: string): Promise<number> {
  const [nanoseconds] = (await readFile(`${folder}/schedstat`, 'utf8')).split(' ');
  return Number(nanoseconds) / 1e6;
}

export function parseUsage(stat: string, status: string): ProcessUsage {
  // "pid (name) state ppid ...": the name can contain parentheses and spaces. Fields 14 to 17 are utime, stime, cutime and cstime.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  const ticks = fields.slice(11, 15).reduce((sum, field) => sum + Number(field), 0);
  const kilobytes = Number(/^VmRSS:\s*(\d+) kB$/m.exec(status)?.[1]);
  return { cpuMs: ticks * msPerTick, residentBytes: kilobytes * 1024 };
}

/**
 * The CPU time of a process and its descendants, in steps of nanoseconds instead of 10 ms. A thread or a child that has exited counts
 * with its time at the last reading, so read often.
 */
export class ExactCpuTime {
  readonly #pid: number;
  readonly #msByThread = new Map<string, number>();

  constructor(pid: number) {
    this.#pid = pid;
  }

  /** Rejects if the process has exited. */
  async readMs(): Promise<number> {
    await this.#readProcess(String(this.#pid));
    return [...this.#msByThread.values()].reduce((sum, ms) => sum + ms, 0);
  }

  async #readProcess(pid: string): Promise<void> {
    const threads = await readdir(`/proc/${pid}/task`);
    // A thread or a child can exit meanwhile, but the first thread lasts as long as its process.
    const others = threads.filter((thread) => thread !== pid);
    await Promise.allSettled(others.map((thread) => this.#readThread(pid, thread)));
    await this.#readThread(pid, pid);
  }

  async #readThread(pid: string, thread: string): Promise<void> {
    const folder = `/proc/${pid}/task/${thread}`;
    this.#msByThread.set(thread, await readThreadCpuMs(folder));
    const children = (await readFile(`${folder}/children`, 'utf8')).match(/\d+/g) ?? [];
    await Promise.allSettled(children.map((child) => this.#readProcess(child)));
  }
}
