import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

/** Wraps a command so that its process is killed when this process exits. */
export type ParentDeathWrapper = (command: readonly string[]) => readonly string[];

/** Leaves a command unchanged, for systems without `setpriv`. After a SIGKILL of this process, its children continue to run. */
export const noParentDeathSignal: ParentDeathWrapper = (command) => command;

/**
 * `setpriv` (util-linux) sets PR_SET_PDEATHSIG: the kernel kills the child when the thread that started it exits, here the main
 * thread of this process. Both `setpriv` and the shell call `exec`, so the command has the process id that `spawn` returned.
 */
function wrapWithSetpriv(command: readonly string[]): readonly string[] {
  // If this process exits before `setpriv` has run, no signal is ever sent. So a shell then checks that its parent is still this
  // process, whose id it gets as $0, and only then runs the command, which it gets as $@.
  const runUnlessOrphaned = 'test "$PPID" = "$0" && exec "$@"';
  const shellCommand = ['/bin/sh', '-c', runUnlessOrphaned, String(process.pid), ...command];
  return ['setpriv', '--pdeathsig', 'KILL', '--', ...shellCommand];
}

/** Tries the wrapper that uses `setpriv`, and resolves to it if it works, else to {@link noParentDeathSignal}. */
export async function findParentDeathWrapper(): Promise<ParentDeathWrapper> {
  const noOpCommand = ['/bin/sh', '-c', ':'];
  const [program = '', ...args] = wrapWithSetpriv(noOpCommand);
  return promisify(execFile)(program, args).then(
    () => wrapWithSetpriv,
    () => noParentDeathSignal,
  );
}
