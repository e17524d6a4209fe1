import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, open } from 'node:fs/promises';
import { dirname } from 'node:path';
import { OperatorError } from '../base/errors.js';
import type { ParentDeathWrapper } from './parent-death-signal.js';
import type { NodeCommand } from '../node-setup/node-command.js';

/** One of the two is null. */
export interface NodeExit {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

/** A process of a node, running or not. */
export interface NodeProcess {
  readonly name: string;
  readonly pid: number;
  readonly logPath: string;
  /** Resolves when the process has exited; never rejects. */
  readonly exited: Promise<NodeExit>;
  readonly hasExited: () => boolean;
  /** Does nothing after the process has exited. */
  readonly signal: (signal: NodeJS.Signals) => void;
  /** The last lines of output, without passwords. */
  readonly lastLogLines: () => Promise<string>;
}

/** A larger log is truncated at the next start. */
const maxLogBytes = 10 * 1024 * 1024;

/**
 * Starts a node in its own session, so that Ctrl-C reaches only this process. Rejects with OperatorError if the program cannot
 * be started.
 */
export async function startNode(command: NodeCommand, wrapper: ParentDeathWrapper): Promise<NodeProcess> {
  // An operator can have moved the data away, so that the node copies it again.
  await mkdir(dirname(command.logPath), { recursive: true });
  const log = await open(command.logPath, 'a');
  try {
    const { size } = await log.stat();
    if (size > maxLogBytes) await log.truncate();
    const logStart = size > maxLogBytes ? 0 : size;
    const [program = '', ...args] = wrapper([command.program, ...command.args]);
    const child = spawn(program, args, {
      cwd: command.cwd,
      env: command.environment,
      detached: true,
      stdio: ['ignore', log.fd, log.fd],
    });
    let ended = false;
    const exited = new Promise<NodeExit>((resolve) => {
      child.once('exit', (code, signal) => {
        ended = true;
        resolve({ code, signal });
      });
    });
    await once(child, 'spawn');
    return {
      name: command.name,
      pid: child.pid ?? 0,
      logPath: command.logPath,
      exited,
      hasExited: () => ended,
      signal: (signal) => void (ended || child.kill(signal)),
      lastLogLines: () => readLastLines(command.logPath, logStart),
    };
  } catch (error) {
    throw new OperatorError(`Cannot start ${command.name}`, [String(error)], { cause: error });
  } finally {
    await log.close();
  }
}

async function readLastLines(path: string, from: number): Promise<string> {
  const file = await open(path);
  try {
    const { size } = await file.stat();
    const start = Math.max(from, size - 8_192);
    const { buffer, bytesRead } = await file.read(Buffer.alloc(Math.max(0, size - start)), 0, null, start);
    const lines = buffer.subarray(0, bytesRead).toString().trimEnd().split('\n').slice(-8);
    return withoutPasswords(lines.join('\n'));
  } finally {
    await file.close();
  }
}

/** Nodes log the addresses of their peers: `replicator:secret@127.0.0.1:3301`. */
function withoutPasswords(text: string): string {
  return text
    .replace(/:[^\s:@"'/]+@/g, ':***@')
    .replace(/("?password"?\s*[:=]\s*)("[^"]*"|'[^']*'|[^\s,}]+)/gi, '$1***');
}
