import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';

interface LogErrors {
  /** Lines that must never occur, each with its node. */
  readonly lines: readonly string[];
  /** Restarts by which nodes repaired the queue of synchronous writes, which Tarantool 3 sometimes corrupts. */
  readonly repairs: number;
}

/** Diverged histories, and crashes of Tarantool itself. */
const forbidden = /split-brain|assertion .* failed|segmentation fault|panicking/i;
/**
 * An uncaught error, as replicaset/fibers.lua and Tarantool report it, or a mistake in Lua code that a warning quotes. A refused
 * configuration is neither, and vshard logs mistakes of its own when it is stopped.
 */
const luaError =
  /Fiber \S+ has failed|E> LuajitError(?!: Wrong config)|(?<!\/vshard\/[\w/]+)\.lua:\d+: (?:attempt to|bad argument|assertion failed)/;
/** How Tarantool reports the corrupted queue (replicaset/replication_recovery.lua); the data is intact. */
const corruptedQueue = /already processed range/;
const repair = /Restarting to recover the synchronous queue/;

const getLogPath = (directory: string, name: string): string => join(directory, 'data', name, 'node.log');

/** Counts the nodes whose log `findLogErrors` can read. */
export const countLogs = (directory: string, names: readonly string[]): number =>
  names.filter((name) => existsSync(getLogPath(directory, name))).length;

/** Reads the logs of a private cluster; those of an operator's cluster (null) are not known. */
export async function findLogErrors(directory: string | null, names: readonly string[]): Promise<LogErrors> {
  if (directory === null) return { lines: [], repairs: 0 };
  const found = await Promise.all(
    names.map(async (name) => {
      const path = getLogPath(directory, name);
      const { lines, repairs } = readLog(existsSync(path) ? await readFile(path, 'utf8') : '');
      return { lines: lines.map((line) => `${name}: ${line}`), repairs };
    }),
  );
  return {
    lines: found.flatMap(({ lines }) => lines),
    repairs: found.reduce((sum, { repairs }) => sum + repairs, 0),
  };
}

function readLog(log: string): LogErrors {
  let lines: string[] = [];
  let repairs = 0;
  for (const line of log.split('\n')) {
    if (repair.test(line)) {
      repairs += 1;
      lines = lines.filter((earlier) => !corruptedQueue.test(earlier));
    } else if (forbidden.test(line) || luaError.test(line)) lines.push(line);
  }
  return { lines, repairs };
}
