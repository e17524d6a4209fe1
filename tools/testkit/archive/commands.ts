import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { OperatorError } from '../../../src/base/errors.js';
import { type NodeProcess, startNode } from '../../../src/local/node-process.js';
import { findParentDeathWrapper } from '../../../src/local/parent-death-signal.js';
import type { TarantoolBinary } from '../../../src/node-setup/tarantool-binary.js';
import { bundledProgram } from '../bundled-program.js';
import { waitFor } from '../wait-for.js';

/* Runs the real commands `archive` and `restore` for a private cluster. */

/** A private cluster, as these commands need it. */
export interface ArchiveSite {
  readonly configPath: string;
  /** Receives the archive and the output of its command. */
  readonly directory: string;
  readonly tarantool: TarantoolBinary;
}

/** A line of output, and the time since the start of its command. */
export interface TimedLine {
  readonly afterMs: number;
  readonly text: string;
}

/** Enough to copy, or to restore, a million rows on a busy machine. */
const copyTimeoutMs = 30 * 60_000;
const catchUpTimeoutMs = 120_000;

export const getArchiveFolder = ({ directory }: ArchiveSite): string => join(directory, 'archive');

/** @throws OperatorError for Tarantool 2.6 */
export function assertCanArchive({ engine, path, version }: TarantoolBinary): void {
  if (engine === 'tarantool3') return;
  throw new OperatorError(`--archive needs Tarantool 3, but ${path} is ${version}`, [
    'name the binary of Tarantool 3 in TARANTOOL',
  ]);
}

/** Starts `employee-gateway archive`, which is killed when this process exits. All starts append their output to one file. */
export async function startArchive(site: ArchiveSite): Promise<NodeProcess> {
  const command = {
    name: 'archive',
    program: process.execPath,
    args: [bundledProgram, 'archive', getArchiveFolder(site)],
    cwd: site.directory,
    environment: getEnvironment(site),
    logPath: join(site.directory, 'archive.log'),
  };
  return startNode(command, await findParentDeathWrapper());
}

/** Resolves to the time of the first base. Rejects if the command exits before it, or at the signal. */
export async function waitForBase(archive: NodeProcess, signal: AbortSignal): Promise<number> {
  const findTime = async () => /New base of (\S+)/.exec(await readFile(archive.logPath, 'utf8'))?.[1];
  const isOver = async () => signal.aborted || archive.hasExited() || (await findTime());
  await waitFor('the archive has a base', isOver, { timeoutMs: copyTimeoutMs });
  signal.throwIfAborted();

  const time = await findTime();
  if (time === undefined) throw new OperatorError('The archive has exited', [await archive.lastLogLines()]);
  return Date.parse(time);
}

/** Waits until the nodes know that the archive has all that has happened so far. */
export async function waitUntilArchived(
  evaluateOnLeader: (chunk: string, ...args: readonly unknown[]) => Promise<unknown>,
): Promise<void> {
  const nowMicros = 1000 * (Date.now() + 1);
  const isArchived = `return require('records.storage.archive_mark').read().archived_until > ...`;
  await waitFor('the archive has caught up', () => evaluateOnLeader(isArchived, nowMicros), {
    timeoutMs: catchUpTimeoutMs,
  });
}

interface RestoreOptions {
  readonly dataDir: string;
  /** Default: all nodes. */
  readonly nodes?: readonly string[];
  readonly signal?: AbortSignal;
}

/** Runs `employee-gateway restore` for the newest state. Resolves to its output, or rejects with an error that has the output. */
export async function restoreArchive(
  site: ArchiveSite,
  { dataDir, nodes = [], signal }: RestoreOptions,
): Promise<readonly TimedLine[]> {
  const startedAt = performance.now();
  const child = spawn(process.execPath, [bundledProgram, 'restore', getArchiveFolder(site), ...nodes], {
    cwd: site.directory,
    env: { ...getEnvironment(site), DATA_DIR: dataDir },
    stdio: ['ignore', 'pipe', 'pipe'],
    timeout: copyTimeoutMs,
    signal,
  });
  const lines: TimedLine[] = [];
  const keep = (text: string) => lines.push({ afterMs: performance.now() - startedAt, text });
  for (const input of [child.stdout, child.stderr]) createInterface({ input }).on('line', keep);

  await once(child, 'close');
  if (child.exitCode === 0) return lines;
  const output = lines.map(({ text }) => text);
  throw new OperatorError(`restore has ended with ${child.signalCode ?? child.exitCode}`, output);
}

/** Default settings: the environment of this command is not inherited, except PATH. */
function getEnvironment({ configPath, directory, tarantool }: ArchiveSite): NodeJS.ProcessEnv {
  return {
    PATH: process.env['PATH'],
    CLUSTER_CONFIG: configPath,
    TARANTOOL: tarantool.path,
    TMPDIR: directory,
  };
}
