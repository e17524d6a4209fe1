import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { type FileHandle, mkdir, open } from 'node:fs/promises';
import { dirname } from 'node:path';
import { OperatorError } from '../base/errors.js';
import type { ParentDeathWrapper } from './parent-death-signal.js';
import type { NodeCommand } from '../node-setup/node-command.js';

/** How a process has ended: with an exit code, or by a signal. The other field is null. */
export interface NodeExit {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

/** A process of a Tarantool node, running or not. */
export interface NodeProcess {
  readonly name: string;
  readonly pid: number;
  readonly logPath: string;
  /** Resolves when the process has exited; never rejects. */
  readonly exited: Promise<NodeExit>;
  readonly hasExited: () => boolean;
  /** Sends a signal. Does nothing after the process has exited. */
  readonly signal: (signal: NodeJS.Signals) => void;
  /** Reads the last lines that this process has logged, without passwords. */
  readonly lastLogLines: () => Promise<string>;
}

/** A larger log is truncated at the next start. */
const maxLogBytes = 10 * 1024 * 1024;
/** How much of the end of a log an error message quotes. */
const maxTailBytes = 8_192;
const maxTailLines = 8;

/**
 * Starts a node in its own session, so that Ctrl-C reaches only this process. Rejects with OperatorError if the program cannot
 * be started.
 */
export async function startNode(command: NodeCommand, wrapCommand: ParentDeathWrapper): Promise<NodeProcess> {
  // The directory can be missing: an operator moves it away to make the node copy its data from a peer again.
  await mkdir(dirname(command.logPath), { recursive: true });
  const log = await open(command.logPath, 'a');
  try {
    const logStartOffset = await truncateIfTooLarge(log);

    const [program = '', ...args] = wrapCommand([command.program, ...command.args]);
    const child = spawn(program, args, {
      cwd: command.cwd,
      env: command.environment,
      detached: true,
      stdio: ['ignore', log.fd, log.fd],
    });

    let hasExited = false;
    const exited = new Promise<NodeExit>((resolve) => {
      child.once('exit', (code, signal) => {
        hasExited = true;
        resolve({ code, signal });
      });
    });
    await once(child, 'spawn');

    return {
      name: command.name,
      pid: child.pid ?? 0,
      logPath: command.logPath,
      exited,
      hasExited: () => hasExited,
      signal: (signal) => {
        if (!hasExited) child.kill(signal);
      },
      lastLogLines: () => readLastLines(command.logPath, logStartOffset),
    };
  } catch (error) {
    throw new OperatorError(`Cannot start ${command.name}`, [String(error)], { cause: error });
  } finally {
    await log.close();
  }
}

/** Empties a log that exceeds its limit. Resolves to the size that the log has afterwards. */
async function truncateIfTooLarge(log: FileHandle): Promise<number> {
  const { size } = await log.stat();
  if (size <= maxLogBytes) return size;
  await log.truncate();
  return 0;
}

/** Reads the end of a log. The bytes before `minOffset` are from earlier processes, and are left out. */
async function readLastLines(path: string, minOffset: number): Promise<string> {
  const file = await open(path);
  try {
    const { size } = await file.stat();
    const position = Math.max(minOffset, size - maxTailBytes);
    const buffer = Buffer.alloc(Math.max(0, size - position));
    const { bytesRead } = await file.read({ buffer, position });

    const tail = buffer.toString('utf8', 0, bytesRead).trimEnd();
    const lastLines = tail.split('\n').slice(-maxTailLines);
    return maskPasswords(lastLines.join('\n'));
  } finally {
    await file.close();
  }
}

/** Matches `:secret@` in the addresses of peers that nodes log, such as `replicator:secret@127.0.0.1:3301`. */
const passwordInUri = /:[^\s:@"'/]+@/g;
/** Matches `password=secret` or `"password": "secret"`. The first group is everything before the value, which may be quoted. */
const passwordOption = /("?password"?\s*[:=]\s*)("[^"]*"|'[^']*'|[^\s,}]+)/gi;

function maskPasswords(text: string): string {
  return text.replace(passwordInUri, ':***@').replace(passwordOption, '$1***');
}
