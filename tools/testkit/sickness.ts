import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdir, readFile } from 'node:fs/promises';
import { OperatorError } from '../../src/base/errors.js';
import { waitFor } from './wait-for.js';

/* Faults with which the process of a node lives on. */

/** Ends a fault, and resolves when the node is free of it. Idempotent. */
export type Cure = () => Promise<void>;

/** Longer than any test. */
export const hungDiskMs = 600_000;

/**
 * Delays each write of a node to its log; a cure also ends the delay in progress. Rejects with OperatorError if `strace` is
 * missing, or may not attach to the process.
 */
export async function delayLogWrites(pid: number, delayMs: number): Promise<Cure> {
  const thread = await findLogThread(pid);
  const injection = `inject=writev:delay_enter=${delayMs}ms`;
  const options = ['-p', thread, '-o', '/dev/null', '-e', 'trace=writev', '-e', injection];
  const tracer = spawn('strace', options, { stdio: ['ignore', 'ignore', 'pipe'] });
  let output = '';
  tracer.stderr.on('data', (chunk) => (output += String(chunk)));
  tracer.once('error', (error) => (output += error.message));
  const cure = () => terminate(tracer);
  await waitFor('strace has attached or failed', () => output.includes('attached') || hasEnded(tracer));
  if (hasEnded(tracer))
    throw new OperatorError('A disk cannot be slowed down', [
      output.trim(),
      'install strace, and run as root or with kernel.yama.ptrace_scope=0',
    ]);
  return cure;
}

async function findLogThread(pid: number): Promise<string> {
  for (const thread of await readdir(`/proc/${pid}/task`)) {
    // A thread can end meanwhile.
    const name = await readFile(`/proc/${pid}/task/${thread}/comm`, 'utf8').catch(() => '');
    if (name.trim() === 'wal') return thread;
  }
  throw new Error(`Process ${pid} has no thread that writes a log`);
}

export interface DutyCycle {
  readonly stoppedMs: number;
  readonly runningMs: number;
}

export const aTenthOfTheTime: DutyCycle = { stoppedMs: 250, runningMs: 25 };
export const halfOfTheTime: DutyCycle = { stoppedMs: 700, runningMs: 700 };

/** Runs in a process of its own, because the timers of a busy one are late. Ends if its parent is killed. */
const throttler = `
  const { parent, pids, stoppedMs, runningMs } = JSON.parse(process.argv[1]);
  const sleep = (ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
  console.log('started');
  while (process.ppid === parent) {
    for (const pid of pids) process.kill(pid, 'SIGSTOP');
    sleep(stoppedMs);
    for (const pid of pids) process.kill(pid, 'SIGCONT');
    sleep(runningMs);
  }`;

/** Stops and continues processes in turn. Resolves when the first stop begins. */
export async function throttle(pids: readonly number[], cycle: DutyCycle): Promise<Cure> {
  const plan = JSON.stringify({ parent: process.pid, pids, ...cycle });
  const child = spawn(process.execPath, ['--eval', throttler, plan], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  await once(child.stdout, 'data', { signal: AbortSignal.timeout(10_000) });
  return async () => {
    await terminate(child);
    for (const pid of pids) continueUnlessGone(pid);
  };
}

function continueUnlessGone(pid: number): void {
  try {
    process.kill(pid, 'SIGCONT');
  } catch {
    // The process has exited.
  }
}

const hasEnded = (child: ChildProcess): boolean => child.exitCode !== null || child.signalCode !== null;

async function terminate(child: ChildProcess): Promise<void> {
  if (hasEnded(child)) return;
  const exited = once(child, 'exit');
  child.kill('SIGTERM');
  await exited;
}
