import { spawn } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import type { Terminal } from '../base/terminal.js';
import { createTimeoutSignal } from '../base/clock.js';

/** The time limit for one command: enough for a slow mirror. */
const timeoutMs = 300_000;
/** Only the end of a command's output is kept, because a failure prints only the last lines. */
const keptOutputLength = 4_000;
const printedLineCount = 5;

interface DebianPackage {
  readonly name: string;
  /** The name of the program in messages. */
  readonly title: string;
}

interface CommandResult {
  readonly hasSucceeded: boolean;
  /** The last lines of stdout and stderr. */
  readonly lastLines: string;
}

/** Installs Tarantool with {@link installDebianPackage}. */
export function installTarantoolPackage(terminal: Terminal, stopping: AbortSignal): Promise<boolean> {
  return installDebianPackage({ name: 'tarantool', title: 'Tarantool' }, { terminal, stopping });
}

/**
 * Installs a package on Debian or Ubuntu, as root or with passwordless sudo, and prints the progress. Resolves to false if
 * the package could not be installed. If `stopping` aborts the installation, rejects with the reason of that signal.
 */
export async function installDebianPackage(
  { name, title }: DebianPackage,
  { terminal, stopping }: { readonly terminal: Terminal; readonly stopping: AbortSignal },
): Promise<boolean> {
  const aptGet = await findAptGetCommand(stopping);
  if (aptGet === null) return false;

  const install = () => runCommand([...aptGet, 'install', '-y', '--no-install-recommends', name], stopping);
  const startedAt = performance.now();
  terminal.say(`${title} is missing: installing the package "${name}" with apt-get`);
  let result = await terminal.showProgress('Installing', install());
  stopping.throwIfAborted();

  if (!result.hasSucceeded) {
    // The package lists can be missing or outdated.
    await terminal.showProgress('Updating the package lists', runCommand([...aptGet, 'update'], stopping));
    result = await terminal.showProgress('Installing', install());
    stopping.throwIfAborted();
  }

  if (!result.hasSucceeded) {
    terminal.say(`apt-get failed:\n${result.lastLines}`);
    return false;
  }
  const elapsedSeconds = (performance.now() - startedAt) / 1000;
  terminal.say(`Installed in ${elapsedSeconds.toFixed(1)} s`);
  return true;
}

/** Matches a line `ID=` or `ID_LIKE=` of /etc/os-release that names Debian or Ubuntu. */
const debianReleasePattern = /^ID(_LIKE)?=.*\b(debian|ubuntu)\b/m;

/** Resolves to the command that runs apt-get as root without any prompt. Null if this system or this user cannot do that. */
async function findAptGetCommand(stopping: AbortSignal): Promise<readonly string[] | null> {
  const osRelease = await readFile('/etc/os-release', 'utf8').catch(() => '');
  if (!debianReleasePattern.test(osRelease)) return null;

  const aptGet = ['env', 'DEBIAN_FRONTEND=noninteractive', 'apt-get', '-o', 'DPkg::Lock::Timeout=60'];
  const isRoot = process.getuid?.() === 0;
  if (isRoot) return aptGet;

  // With `-n`, sudo fails instead of asking for a password.
  const sudoProbe = await runCommand(['sudo', '-n', 'true'], stopping);
  return sudoProbe.hasSucceeded ? ['sudo', '-n', ...aptGet] : null;
}

/** Runs a command until it exits, times out or is aborted. Never rejects. */
function runCommand(command: readonly string[], stopping: AbortSignal): Promise<CommandResult> {
  const [program = '', ...args] = command;
  return new Promise((resolve) => {
    const signal = createTimeoutSignal(timeoutMs, stopping);
    const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'pipe'], signal });

    let output = '';
    const appendOutput = (chunk: Buffer) => {
      output = (output + chunk.toString()).slice(-keptOutputLength);
    };
    child.stdout.on('data', appendOutput);
    child.stderr.on('data', appendOutput);

    // Errors need no handling, because `close` follows, also for a missing program and after an abort.
    child.on('error', () => {});
    child.on('close', (exitCode) => {
      const lines = output.trimEnd().split('\n');
      resolve({ hasSucceeded: exitCode === 0, lastLines: lines.slice(-printedLineCount).join('\n') });
    });
  });
}
